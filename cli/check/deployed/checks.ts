import pMap from 'p-map';
import { alarmNamePrefix } from '../../../contracts/api/monitoring/alarm-names.ts';
import { trialOutput } from '../../../lib/trial.ts';
import type { TenantList } from '../../deployment/list-tenants.ts';
import { CannotCheck } from '../cannot-check.ts';
import { type Check, note, ok, problem, warning } from '../finding.ts';
import { trialCheck } from '../trial.ts';
import { judgeAccess, type RootCertificates } from './access.ts';
import { checkCopy } from './copy.ts';
import { findDeployment, taskDefinitions } from './deployment.ts';
import {
  alertTopicsOf,
  describeRemoval,
  judgeAlarms,
  judgeDeadLetters,
  judgeFunctions,
  judgePages,
} from './parts.ts';
import type { Parts, ResourceView } from './reader.ts';
import { judgeBackups, judgeCertificates, judgeImages, judgeTenants, judgeVersions } from './tenants.ts';

/** The data sources of `nanny check`. */
export interface DeployedView {
  /** Base URL of the API. */
  readonly url: string;
  readonly parts: Parts;
  /** @throws CannotCheck when the API does not answer */
  tenants(): Promise<TenantList>;
  /** The valid certificates of root. @throws CannotCheck */
  rootCertificates(tenantId: string): Promise<RootCertificates>;
  /** A line about the data of deleted tenants, unless there is none. */
  deletedData(): Promise<string | undefined>;
  now(): Date;
}

/** Resources of the control-plane stack and of each cell's functions and alarms stacks. */
async function resourcesOf(view: DeployedView, type: string): Promise<ResourceView[]> {
  const { stacks } = await findDeployment(view);
  const names = stacks
    .map(({ name }) => name)
    .filter((name) => /-(control-plane|functions|alarms)$/.test(name));
  const resources = await pMap(names, (name) => view.parts.resources(name), { concurrency: stacksAtOnce });
  return resources.flat().filter((resource) => resource.type === type);
}

/** A deployment of 20 cells has 83 stacks, and CloudFormation throttles calls. */
const stacksAtOnce = 4;
/** The most that one call takes (CloudWatch API reference, GetMetricData). */
const metricsAtOnce = 500;

/** The checks for the deployment. If it cannot be found, the check of its stacks says why. */
export async function deployedChecksFor(view: DeployedView): Promise<readonly Check<DeployedView>[]> {
  const deployment = await findDeployment(view).catch((error: unknown) => {
    if (error instanceof CannotCheck) return undefined;
    throw error;
  });
  if (deployment?.controlPlane.outputs[trialOutput] === undefined) return deployedChecks;
  return [...deployedChecks, trialCheck];
}

export const deployedChecks: readonly Check<DeployedView>[] = [
  {
    id: 'api',
    title: 'API',
    page: 'docs/reference/cli.md#selecting-a-deployment',
    async run({ url, tenants }) {
      await tenants();
      return ok(url);
    },
  },
  {
    id: 'stacks',
    title: 'Stacks',
    page: 'docs/guides/upgrade.md',
    async run(view) {
      const { stacks } = await findDeployment(view);
      const failed = stacks.find(({ status }) => /FAILED|ROLLBACK/.test(status));
      if (failed !== undefined)
        return problem(
          `${failed.name} is ${failed.status}: its last update failed`,
          "Find the cause in the stack's events (CloudFormation console), fix it and deploy again.",
        );
      const busy = stacks.find(({ status }) => status.endsWith('_IN_PROGRESS'));
      if (busy !== undefined)
        return warning(`${busy.name} is ${busy.status}`, 'Check again when it has finished.');
      return ok(`${stacks.length}, none failed or in progress`);
    },
  },
  {
    id: 'functions',
    title: 'Functions',
    page: 'docs/runbooks/function-errors.md',
    async run(view) {
      const functions = await resourcesOf(view, 'AWS::Lambda::Function');
      const names = functions.map(({ physicalId }) => physicalId);
      const errors: [string, number][] = [];
      for (let from = 0; from < names.length; from += metricsAtOnce)
        errors.push(...(await view.parts.errors(names.slice(from, from + metricsAtOnce))));
      return judgeFunctions(new Map(errors));
    },
  },
  {
    id: 'dead-letters',
    title: 'Dead letters',
    page: 'docs/runbooks/dead-letters.md',
    async run(view) {
      const queues = await resourcesOf(view, 'AWS::SQS::Queue');
      const dead = queues.filter(({ logicalId }) => /Dead[0-9A-F]{8}$/.test(logicalId));
      const counts = dead.map(
        async ({ physicalId }) =>
          [physicalId.slice(physicalId.lastIndexOf('/') + 1), await view.parts.messages(physicalId)] as const,
      );
      return judgeDeadLetters(new Map(await Promise.all(counts)));
    },
  },
  {
    id: 'alarms',
    title: 'Alarms',
    page: 'docs/runbooks/README.md',
    async run(view) {
      const { deploymentName } = await findDeployment(view);
      const fleet = (await resourcesOf(view, 'AWS::CloudWatch::Alarm')).map(({ physicalId }) => physicalId);
      const ofFleet = await view.parts.alarms(`${deploymentName}-`);
      const ofTenants = await view.parts.alarms(alarmNamePrefix(deploymentName));
      // Another deployment's name may have the same prefix.
      return judgeAlarms([...ofFleet.filter(({ name }) => fleet.includes(name)), ...ofTenants]);
    },
  },
  {
    id: 'pages',
    title: 'Alerting',
    page: 'docs/guides/monitoring.md#receive-alerts',
    async run(view) {
      const { controlPlane: stack } = await findDeployment(view);
      const topicArn = stack.outputs.PagesTopicArn ?? '';
      const [ofAll = [], critical] = await Promise.all(
        alertTopicsOf(stack.outputs).map((arn) => view.parts.subscriptions(arn)),
      );
      return judgePages(ofAll, topicArn, critical);
    },
  },
  {
    id: 'tenants',
    title: 'Tenants',
    page: 'docs/guides/operations.md',
    run: async ({ tenants }) => judgeTenants(await tenants()),
  },
  {
    id: 'etcd-versions',
    title: 'etcd versions',
    page: 'docs/guides/etcd-patches.md',
    run: async ({ tenants }) => judgeVersions((await tenants()).items),
  },
  {
    id: 'members-image',
    title: "Members' image",
    page: 'docs/guides/upgrade.md',
    run: async (view) =>
      judgeImages(
        (await view.tenants()).items,
        await taskDefinitions(await findDeployment(view), view.parts),
      ),
  },
  {
    id: 'backups',
    title: 'Backups',
    page: 'docs/guides/backups.md',
    run: async ({ tenants }) => judgeBackups((await tenants()).items),
  },
  {
    id: 'backup-copy',
    title: 'Second site',
    page: 'docs/guides/disaster-recovery.md#a-copy-in-a-second-region-or-account',
    async run(view) {
      const { stacks } = await findDeployment(view);
      const outputs = stacks.find(({ name }) => name.endsWith('-state'))?.outputs ?? {};
      const { CopyRegion: region, CopyBucketName: bucket } = outputs;
      if (region === undefined || bucket === undefined)
        return note('none: the backups exist only in this Region');
      return checkCopy(
        `${bucket} in ${region}`,
        (key) => view.parts.document(region, bucket, key),
        (await view.tenants()).items.filter(
          ({ phase }) => !['creating', 'deleting', 'failed'].includes(phase),
        ),
        view.now(),
      );
    },
  },
  {
    id: 'deleted-tenants',
    title: 'Deleted tenants',
    page: 'docs/guides/backups.md#erase-a-deleted-tenants-data',
    run: async ({ deletedData }) => note((await deletedData()) ?? 'none has backups'),
  },
  {
    id: 'certificates',
    title: 'Certificates',
    page: 'docs/guides/certificates.md',
    run: async ({ tenants, now }) => judgeCertificates((await tenants()).items, now()),
  },
  {
    id: 'authentication',
    title: 'Authentication',
    page: 'docs/guides/access-control.md#turn-authentication-on',
    run: async ({ tenants, rootCertificates }) => judgeAccess((await tenants()).items, rootCertificates),
  },
  {
    id: 'removal',
    title: 'Removal',
    page: 'docs/getting-started/deploy.md#8-remove-the-deployment',
    async run(view) {
      const { stacks } = await findDeployment(view);
      const resources = (
        await pMap(stacks, ({ name }) => view.parts.resources(name), { concurrency: stacksAtOnce })
      ).flat();
      const emptied = resources
        .filter(({ type }) => type === 'Custom::S3AutoDeleteObjects')
        .map(({ stack }) => stack);
      const buckets = resources.filter(
        ({ type, isKept, stack }) => type === 'AWS::S3::Bucket' && !isKept && !emptied.includes(stack),
      );
      const full = await Promise.all(
        buckets.map(async ({ physicalId }) => ((await view.parts.isEmpty(physicalId)) ? [] : [physicalId])),
      );
      const tenants = await view.tenants().catch(() => undefined);
      return describeRemoval({
        tenants: tenants && tenants.items.length + tenants.unreadable.length,
        protectedStacks: stacks.filter(({ isProtected }) => isProtected).map(({ name }) => name),
        resources,
        fullBuckets: full.flat(),
      });
    },
  },
];
