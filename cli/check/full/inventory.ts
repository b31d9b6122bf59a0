import { CloudWatchClient, paginateDescribeAlarms } from '@aws-sdk/client-cloudwatch';
import { DescribeVolumesCommand, EC2Client } from '@aws-sdk/client-ec2';
import { DescribeTasksCommand, ECSClient, paginateListTasks, StopTaskCommand } from '@aws-sdk/client-ecs';
import {
  DeleteObjectCommand,
  ListObjectVersionsCommand,
  type ListObjectVersionsCommandOutput,
  S3Client,
} from '@aws-sdk/client-s3';
import { paginateListServices, ServiceDiscoveryClient } from '@aws-sdk/client-servicediscovery';
import { tenantPrefix } from '../../../contracts/backup/keys.ts';
import { tenantTag } from '../../../lambdas/adapters/tags.ts';
import { alarmName } from '../../../lambdas/core/status/alarms.ts';
import { type AwsAccess, clientOf } from '../aws/access.ts';
import { ask } from '../aws/ask.ts';

/** Where a deployment keeps its tenants. */
export interface CellReservations {
  readonly deploymentName: string;
  readonly bucket: string;
  readonly cells: readonly { readonly id: string; readonly cluster: string }[];
}

export interface StoppedTask {
  readonly hasTags: boolean;
  readonly hasOverrides: boolean;
}

/** A tenant's AWS resources, read directly with the caller's permissions. */
export interface Inventory {
  tasks(tenantId: string): Promise<string[]>;
  volumes(tenantId: string): Promise<string[]>;
  names(tenantId: string): Promise<string[]>;
  alarms(tenantId: string): Promise<string[]>;
  /** Keys of its backups, one for each version of an object. */
  objects(tenantId: string): Promise<string[]>;
  stopTask(taskArn: string): Promise<void>;
  /** What ECS still shows of a stopped task; undefined as long as the task has not stopped. */
  stopped(taskArn: string): Promise<StoppedTask | undefined>;
  /** Whether ListTasks takes `startedBy` and `desiredStatus` together. @throws CannotCheck */
  listsStoppedTasks(tenantId: string): Promise<void>;
  deleteObjects(tenantId: string): Promise<void>;
}

export function inventory(access: AwsAccess, { deploymentName, bucket, cells }: CellReservations): Inventory {
  const config = clientOf(access);
  const ecs = new ECSClient(config);
  const s3 = new S3Client(config);
  const listTasks = (tenantId: string, desiredStatus: 'RUNNING' | 'STOPPED') =>
    ask('ecs:ListTasks', async () => {
      const found: string[] = [];
      const startedBy = `etcd-nanny/${tenantId}`;
      for (const { cluster } of cells)
        for await (const { taskArns = [] } of paginateListTasks(
          { client: ecs },
          { cluster, startedBy, desiredStatus },
        ))
          found.push(...taskArns);
      return found;
    });
  const describe = (taskArn: string) =>
    ask('ecs:DescribeTasks', async () => {
      const command = new DescribeTasksCommand({
        cluster: clusterOf(taskArn),
        tasks: [taskArn],
        include: ['TAGS'],
      });
      return (await ecs.send(command)).tasks?.[0];
    });
  const versionsOf = (tenantId: string) =>
    ask('s3:ListBucketVersions', async () => {
      const found: { Key: string; VersionId: string }[] = [];
      for (const { id } of cells) {
        const below = { Bucket: bucket, Prefix: tenantPrefix(id, tenantId) };
        let from: { KeyMarker?: string; VersionIdMarker?: string } | undefined = {};
        while (from !== undefined) {
          const page: ListObjectVersionsCommandOutput = await s3.send(
            new ListObjectVersionsCommand({ ...below, ...from }),
          );
          for (const { Key = '', VersionId = '' } of [
            ...(page.Versions ?? []),
            ...(page.DeleteMarkers ?? []),
          ])
            found.push({ Key, VersionId });
          const { IsTruncated, NextKeyMarker: KeyMarker, NextVersionIdMarker: VersionIdMarker } = page;
          from = IsTruncated ? { KeyMarker, VersionIdMarker } : undefined;
        }
      }
      return found;
    });
  return {
    async tasks(tenantId) {
      const running = await listTasks(tenantId, 'RUNNING');
      // ECS lists a task that is still stopping among the stopped ones.
      const ending = await listTasks(tenantId, 'STOPPED');
      const seen = await Promise.all(ending.map(async (arn) => ({ arn, task: await describe(arn) })));
      const alive = seen.filter(({ task }) => task !== undefined && task.lastStatus !== 'STOPPED');
      return [...new Set([...running, ...alive.map(({ arn }) => arn)])];
    },
    volumes: (tenantId) =>
      ask('ec2:DescribeVolumes', async () => {
        const { Volumes = [] } = await new EC2Client(config).send(
          new DescribeVolumesCommand({ Filters: [{ Name: `tag:${tenantTag}`, Values: [tenantId] }] }),
        );
        return Volumes.map(({ VolumeId = '' }) => VolumeId);
      }),
    names: (tenantId) =>
      ask('servicediscovery:ListServices', async () => {
        const found: string[] = [];
        const client = new ServiceDiscoveryClient(config);
        for await (const { Services = [] } of paginateListServices({ client }, {}))
          found.push(...Services.filter(({ Name }) => Name === tenantId).map(({ Id = '' }) => Id));
        return found;
      }),
    alarms: (tenantId) =>
      ask('cloudwatch:DescribeAlarms', async () => {
        const found: string[] = [];
        const AlarmNamePrefix = alarmName(deploymentName, tenantId, 'page').replace(/page$/, '');
        const pages = paginateDescribeAlarms(
          { client: new CloudWatchClient(config) },
          { AlarmNamePrefix, AlarmTypes: ['MetricAlarm', 'CompositeAlarm'] },
        );
        for await (const { MetricAlarms = [], CompositeAlarms = [] } of pages)
          found.push(...[...MetricAlarms, ...CompositeAlarms].map(({ AlarmName = '' }) => AlarmName));
        return found;
      }),
    objects: async (tenantId) => (await versionsOf(tenantId)).map(({ Key }) => Key),
    async stopTask(task) {
      await ask('ecs:StopTask', () =>
        ecs.send(
          new StopTaskCommand({
            cluster: clusterOf(task),
            task,
            reason: 'nanny check --full: repair test',
          }),
        ),
      );
    },
    async stopped(taskArn) {
      const task = await describe(taskArn);
      if (task?.lastStatus !== 'STOPPED') return undefined;
      return {
        hasTags: (task.tags ?? []).length > 0,
        hasOverrides: (task.overrides?.containerOverrides ?? []).some(
          ({ environment = [] }) => environment.length > 0,
        ),
      };
    },
    async listsStoppedTasks(tenantId) {
      await listTasks(tenantId, 'STOPPED');
    },
    async deleteObjects(tenantId) {
      for (const { Key, VersionId } of await versionsOf(tenantId))
        await ask('s3:DeleteObjectVersion', () =>
          s3.send(new DeleteObjectCommand({ Bucket: bucket, Key, VersionId })),
        );
    },
  };
}

/** `arn:aws:ecs:<region>:<account>:task/<cluster>/<id>` */
const clusterOf = (taskArn: string): string => taskArn.split('/')[1] ?? '';
