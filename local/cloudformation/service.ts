import { awsQuery, queryService } from '../aws/query-protocol.ts';
import { AwsError, type CloudContext, type RawService, type RegisteredResource } from '../aws/service.ts';
import type { Xml } from '../aws/xml.ts';
import type { StackTemplate } from './assembly.ts';
import type { Outputs } from './provision.ts';
import type { ResourceRegistry } from './registry.ts';
import type { Stack } from './stack-state.ts';

const namespace = 'http://cloudformation.amazonaws.com/doc/2010-05-15/';

export interface CloudFormationDeps {
  readonly context: Pick<CloudContext, 'accountId' | 'region' | 'rewriteHosts'>;
  /** The cloud's own stacks. */
  readonly templates: () => readonly StackTemplate[];
  readonly outputs: Outputs['outputs'];
  readonly registry: Pick<ResourceRegistry, 'ofStack'>;
  /** Stacks that were deployed to it. */
  readonly deployed: () => readonly Stack[];
  readonly standsSince: Date;
}

interface Known {
  readonly name: string;
  readonly status: string;
  readonly isProtected: boolean;
  readonly outputs: readonly (readonly [string, unknown])[];
  readonly resources: readonly Pick<RegisteredResource, 'logicalId' | 'type' | 'ref'>[];
  /** Undefined if this cloud does not keep it. */
  readonly template?: unknown;
}

/** The read-only part of CloudFormation: stacks, their resources and templates. `nanny local deploy` changes stacks. */
export function cloudFormationService(deps: CloudFormationDeps): RawService {
  const { context, templates, outputs, registry, standsSince } = deps;
  const known = (): Known[] => [
    ...templates().map(({ name, template, isProtected = false }) => ({
      name,
      status: 'CREATE_COMPLETE',
      isProtected,
      outputs: [...(outputs.get(name) ?? [])],
      resources: registry.ofStack(name),
      template,
    })),
    ...deps
      .deployed()
      .filter(({ status }) => status !== 'DELETE_COMPLETE')
      .map((stack) => ({ ...stack, isProtected: false, outputs: Object.entries(stack.outputs) })),
  ];
  const arn = (name: string): string =>
    name.startsWith('arn:')
      ? name
      : `arn:aws:cloudformation:${context.region}:${context.accountId}:stack/${name}/local`;
  /** @throws AwsError ValidationError, with AWS's message */
  const find = (name = ''): Known => {
    const found = known().find((stack) => stack.name === name || arn(stack.name) === name);
    if (found === undefined) throw new AwsError('ValidationError', `Stack with id ${name} does not exist`);
    return found;
  };
  const since = standsSince.toISOString();
  const view = ({ name, status, isProtected, outputs }: Known): Xml => ({
    StackId: arn(name),
    StackName: name,
    CreationTime: since,
    StackStatus: status,
    EnableTerminationProtection: isProtected,
    Outputs: {
      member: outputs.map(([OutputKey, value]) => ({
        OutputKey,
        OutputValue: context.rewriteHosts(String(value)),
      })),
    },
  });
  const reading = (operation: string) => ({
    authorize: ({ StackName }: Readonly<Record<string, string>>) => [
      { action: `cloudformation:${operation}`, resource: StackName === undefined ? '*' : arn(StackName) },
    ],
  });
  return queryService({
    name: 'cloudformation',
    operations: {
      DescribeStacks: {
        ...reading('DescribeStacks'),
        run: ({ StackName }) => ({
          Stacks: { member: (StackName === undefined ? known() : [find(StackName)]).map(view) },
        }),
      },
      ListStackResources: {
        ...reading('ListStackResources'),
        run: ({ StackName }) => ({
          StackResourceSummaries: {
            member: find(StackName).resources.map(({ logicalId, type, ref }) => ({
              LogicalResourceId: logicalId,
              PhysicalResourceId: ref,
              ResourceType: type,
              LastUpdatedTimestamp: since,
              ResourceStatus: 'CREATE_COMPLETE',
            })),
          },
        }),
      },
      GetTemplate: {
        ...reading('GetTemplate'),
        run: ({ StackName }) => ({ TemplateBody: JSON.stringify(find(StackName).template ?? {}) }),
      },
    },
    ...awsQuery(namespace),
  });
}
