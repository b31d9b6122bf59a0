import { CloudWatchClient, paginateDescribeAlarms } from '@aws-sdk/client-cloudwatch';
import { DescribeSnapshotsCommand, DescribeVolumesCommand, EC2Client } from '@aws-sdk/client-ec2';
import {
  DescribeTasksCommand,
  ECSClient,
  type ListTasksCommandInput,
  paginateListTasks,
  StopTaskCommand,
} from '@aws-sdk/client-ecs';
import {
  DeleteObjectCommand,
  ListObjectVersionsCommand,
  type ListObjectVersionsCommandOutput,
  S3Client,
} from '@aws-sdk/client-s3';
import { paginateListServices, ServiceDiscoveryClient } from '@aws-sdk/client-servicediscovery';
import { alarmName } from '../../../contracts/api/monitoring/alarm-names.ts';
import { memberOfFinalKey } from '../../../contracts/backup/final-snapshot.ts';
import { tenantPrefix } from '../../../contracts/backup/keys.ts';
import { tenantTag } from '../../../lambdas/without-api/check.ts';
import { type AwsAccess, clientOf } from '../../system/aws-access.ts';
import { ask } from '../aws/ask.ts';

/** Where a deployment keeps its tenants. */
export interface CellReservations {
  readonly deploymentName: string;
  readonly bucket: string;
  readonly cells: readonly { readonly id: string; readonly cluster: string }[];
}

export interface StoppedTask {
  /** From StopTask until it was STOPPED. */
  readonly stopMs?: number | undefined;
}

export interface VolumeView {
  readonly volumeId: string;
  readonly sizeGiB: number;
  readonly snapshotId: string | undefined;
  /** MiB/s, if it was provisioned. */
  readonly initializationRate: number | undefined;
}

/** A tenant's AWS resources, read directly with the caller's permissions. */
export interface Inventory {
  tasks(tenantId: string): Promise<string[]>;
  volumes(tenantId: string): Promise<string[]>;
  describeVolumes(tenantId: string): Promise<VolumeView[]>;
  /** EBS snapshots of its volumes. */
  snapshots(tenantId: string): Promise<string[]>;
  names(tenantId: string): Promise<string[]>;
  alarms(tenantId: string): Promise<string[]>;
  /** Keys of its backups, one for each version of an object. */
  objects(tenantId: string): Promise<string[]>;
  stopTask(taskArn: string): Promise<void>;
  /** What ECS still shows of a stopped task; undefined as long as the task has not stopped. */
  stopped(taskArn: string): Promise<StoppedTask | undefined>;
  deleteObjects(tenantId: string): Promise<void>;
  /** Deletes the snapshots that its members uploaded when they stopped. @returns how many members had uploaded one */
  deleteFinalSnapshots(tenantId: string): Promise<number>;
}

export function inventory(access: AwsAccess, { deploymentName, bucket, cells }: CellReservations): Inventory {
  const config = clientOf(access);
  const ecs = new ECSClient(config);
  const s3 = new S3Client(config);
  const ec2 = new EC2Client(config);
  const listTasks = async (input: ListTasksCommandInput) => {
    const found: string[] = [];
    for await (const { taskArns = [] } of paginateListTasks({ client: ecs }, input)) found.push(...taskArns);
    return found;
  };
  const describe = (cluster: string, tasks: string[]) =>
    ask('ecs:DescribeTasks', async () => {
      const answer = await ecs.send(new DescribeTasksCommand({ cluster, tasks }));
      return answer.tasks ?? [];
    });
  const describeVolumes = (tenantId: string) =>
    ask('ec2:DescribeVolumes', async () => {
      const { Volumes = [] } = await ec2.send(new DescribeVolumesCommand({ Filters: ofTenant(tenantId) }));
      return Volumes.map((volume) => ({
        volumeId: volume.VolumeId ?? '',
        sizeGiB: volume.Size ?? 0,
        // EC2 gives an empty ID for a volume that began empty.
        snapshotId: volume.SnapshotId || undefined,
        initializationRate: volume.VolumeInitializationRate,
      }));
    });
  const versionsOf = (tenantId: string) =>
    // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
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
    // Without the filter `startedBy`, so that it also finds a task that the control plane's listing has missed.
    async tasks(tenantId) {
      const found: string[] = [];
      for (const { cluster } of cells) {
        // ECS lists a task that is still stopping among the stopped ones.
        const arns = await ask('ecs:ListTasks', async () => [
          ...new Set([
            ...(await listTasks({ cluster })),
            ...(await listTasks({ cluster, desiredStatus: 'STOPPED' })),
          ]),
        ]);
        for (let from = 0; from < arns.length; from += describeBatch)
          for (const { taskArn = '', startedBy, lastStatus } of await describe(
            cluster,
            arns.slice(from, from + describeBatch),
          ))
            if (startedBy === starterOf(tenantId) && lastStatus !== 'STOPPED') found.push(taskArn);
      }
      return found;
    },
    describeVolumes,
    volumes: async (tenantId) => (await describeVolumes(tenantId)).map(({ volumeId }) => volumeId),
    snapshots: (tenantId) =>
      ask('ec2:DescribeSnapshots', async () => {
        const command = new DescribeSnapshotsCommand({ OwnerIds: ['self'], Filters: ofTenant(tenantId) });
        return ((await ec2.send(command)).Snapshots ?? []).map(({ SnapshotId = '' }) => SnapshotId);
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
      const [task] = await describe(clusterOf(taskArn), [taskArn]);
      if (task?.lastStatus !== 'STOPPED') return undefined;
      return {
        stopMs: task.stoppedAt && task.stoppingAt && task.stoppedAt.getTime() - task.stoppingAt.getTime(),
      };
    },
    async deleteObjects(tenantId) {
      for (const { Key, VersionId } of await versionsOf(tenantId))
        await ask('s3:DeleteObjectVersion', () =>
          s3.send(new DeleteObjectCommand({ Bucket: bucket, Key, VersionId })),
        );
    },
    // Without a version, because Object Lock allows only a delete marker (S3 user guide, "Object Lock considerations").
    async deleteFinalSnapshots(tenantId) {
      const keys = (await versionsOf(tenantId)).map(({ Key }) => Key).filter(memberOfFinalKey);
      for (const Key of keys)
        await ask('s3:DeleteObject', () => s3.send(new DeleteObjectCommand({ Bucket: bucket, Key })));
      return new Set(keys.map(memberOfFinalKey)).size;
    },
  };
}

const describeBatch = 100;
const starterOf = (tenantId: string): string => `etcd-nanny/${tenantId}`;
const ofTenant = (tenantId: string) => [{ Name: `tag:${tenantTag}`, Values: [tenantId] }];

/** `arn:aws:ecs:<region>:<account>:task/<cluster>/<id>` */
const clusterOf = (taskArn: string): string => taskArn.split('/')[1] ?? '';
