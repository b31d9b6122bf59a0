import { Annotations, type Duration, RemovalPolicy, Token } from 'aws-cdk-lib';
import type { Construct } from 'constructs';
import * as z from 'zod';
import { problemsOf } from '../../contracts/api/requests/issues.ts';
import { newSpecProblems, type SpecInput } from '../../contracts/api/requests/spec-input.ts';
import { newNameProblem } from '../../contracts/api/requests/tenant-name.ts';
import { readFields } from '../../contracts/api/values/fields.ts';
import { deprecationOf, deprecationText } from '../../contracts/etcd/versions.ts';
import { tenantIdSchema } from '../../contracts/spec/names.ts';
import { fieldsOfSpec } from '../../contracts/spec/spec.ts';
import { clientUserSchema } from '../../contracts/spec/users.ts';
import type { EtcdTenantInput, EtcdTenantProps } from './etcd-tenant-input.ts';
import { privateApiProblems } from './etcd-tenant-network.ts';

/** Takes a Duration of any copy of aws-cdk-lib, because only its methods are used. */
const durationSchema = z.custom<Duration>(
  (value) => typeof (value as Duration | undefined)?.toMinutes === 'function',
  'must be a Duration, such as Duration.days(90)',
);
const removalPolicies = [RemovalPolicy.SNAPSHOT, RemovalPolicy.DESTROY, RemovalPolicy.RETAIN] as const;

/**
 * The fields of a spec as the API takes them, and the construct's own. Null is not allowed: leaving a field out unsets
 * it.
 */
const propsSchema = z.strictObject({
  ...Object.fromEntries(fieldsOfSpec.map(([name, { schema, input = schema }]) => [name, input.optional()])),
  tenantName: tenantIdSchema.optional(),
  user: clientUserSchema.optional(),
  commonName: z.boolean().optional(),
  credentialsLife: durationSchema.optional(),
  encryptionKey: z.unknown().optional(),
  removalPolicy: z
    .enum(removalPolicies, { error: 'must be RemovalPolicy.SNAPSHOT, DESTROY or RETAIN' })
    .optional(),
  adopt: z.boolean().optional(),
  timeout: durationSchema.optional(),
  deploymentName: z.string().min(1).optional(),
  apiUrl: z.string().min(1).optional(),
});

export interface ReadTenantProps {
  readonly tenantName: string;
  /** As the API takes it: stated fields only. */
  readonly spec: Readonly<Record<string, unknown>>;
  readonly user: string | undefined;
  readonly credentialsDays: number;
  readonly timeoutMinutes: number;
  readonly removalPolicy: (typeof removalPolicies)[number];
}

/** Properties that may be tokens. All others must have their values at synth, because they are checked then. */
const mayBeTokens = ['apiUrl', 'encryptionKey', 'deploymentName'];

/** @throws Error that lists every problem, with the path of the construct */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
export function readTenantProps(construct: Construct, id: string, given: EtcdTenantInput): ReadTenantProps {
  // It holds constructs, which are not to be read as fields.
  const { privateApi: _constructs, ...fields } = given;
  const typed = readFields(fields);
  // A template cannot hold null, so a word that clears a field, such as `off`, is left for the API to read.
  const cleared = typed.readings.filter(({ value }) => value === null);
  const props = {
    ...(typed.value as object),
    ...Object.fromEntries(cleared.map(({ field }) => [field, undefined])),
  } as EtcdTenantProps;
  const problems = typed.problems.map(({ field, message }) => `${field} ${message}`);
  for (const [name, value] of Object.entries(props))
    if (!mayBeTokens.includes(name) && Token.isUnresolved(value))
      problems.push(`${name} must be known when the app is synthesized: give the value itself, not a token`);
  const parsed = propsSchema.safeParse(props);
  if (!parsed.success)
    problems.push(...problemsOf(parsed.error).map(({ field, message }) => `${field} ${message}`));
  problems.push(...privateApiProblems(given));
  const tenantName = props.tenantName ?? id;
  if (props.tenantName === undefined && !tenantIdSchema.safeParse(id).success)
    problems.push(
      `tenantName is needed: the id "${id}" cannot be the tenant's name, which has 2 to 39 lower-case letters, digits or hyphens`,
    );
  const nameProblem = typeof tenantName === 'string' ? newNameProblem(tenantName) : undefined;
  if (nameProblem !== undefined) problems.push(`tenantName "${tenantName}" ${nameProblem}`);
  if (problems.length === 0) problems.push(...specProblems(props as SpecInput), ...durationProblems(props));
  if (problems.length > 0)
    throw new Error(
      `EtcdTenant ${construct.node.path}:\n${problems.map((problem) => `  - ${problem}`).join('\n')}`,
    );
  for (const { field, text, value } of typed.readings)
    Annotations.of(construct).addInfo(`${field} "${text}" is read as ${JSON.stringify(value)}`);
  const deprecation = props.version === undefined ? undefined : deprecationOf(props.version);
  if (deprecation)
    Annotations.of(construct).addWarningV2(
      'etcd-nanny:etcd-version',
      `${deprecationText(deprecation)} Set version to "${deprecation.successor}".`,
    );
  const stated = Object.entries(props).filter(
    ([name, value]) => fieldsOfSpec.some(([field]) => field === name) && value !== undefined,
  );
  return {
    tenantName,
    spec: Object.fromEntries([...stated, ...cleared.map(({ field, text }) => [field, text])]),
    user: props.user,
    credentialsDays: props.credentialsLife?.toDays() ?? 90,
    timeoutMinutes: props.timeout?.toMinutes() ?? 50,
    removalPolicy: props.removalPolicy ?? RemovalPolicy.SNAPSHOT,
  };
}

/** The tenant is not known at synth, so the rules for a new one apply. */
const specProblems = (spec: SpecInput): string[] =>
  newSpecProblems(spec).map(({ field, message }) => `${field.replace('spec.', '')} ${message}`);

function durationProblems({ credentialsLife, timeout }: EtcdTenantProps): string[] {
  const days = credentialsLife?.toDays({ integral: false }) ?? 90;
  const minutes = timeout?.toMinutes({ integral: false }) ?? 50;
  return [
    // The function checks the certificate once a day and renews it at two thirds of its lifetime. With a shorter
    // lifetime, clients would have less than a day to pick up the new one.
    ...(Number.isInteger(days) && days >= 3 && days <= 365
      ? []
      : ['credentialsLife must be from 3 to 365 whole days']),
    ...(Number.isInteger(minutes) && minutes >= 1 && minutes <= 55
      ? []
      : ['timeout must be from 1 to 55 whole minutes: CloudFormation waits for an hour at most']),
  ];
}
