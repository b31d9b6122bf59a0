import {
  CloudFormationClient,
  GetTemplateCommand,
  paginateListStackResources,
} from '@aws-sdk/client-cloudformation';
import { CloudWatchClient, paginateDescribeAlarms } from '@aws-sdk/client-cloudwatch';
import { GetObjectCommand, ListObjectVersionsCommand, S3Client } from '@aws-sdk/client-s3';
import { paginateListSubscriptionsByTopic, SNSClient } from '@aws-sdk/client-sns';
import { GetQueueAttributesCommand, SQSClient } from '@aws-sdk/client-sqs';
import { parseTemplate } from '../../../contracts/api/stack-template.ts';
import { hourMs } from '../../../contracts/lib/time-units.ts';
import { type AwsAccess, clientOf } from '../../system/aws-access.ts';
import { answered, ask } from '../aws/ask.ts';
import { readMetricData } from '../aws/metric-data.ts';
import { readStacks, type StackView } from '../aws/stacks.ts';

export interface ResourceView {
  readonly stack: string;
  readonly logicalId: string;
  /** Such as `AWS::Lambda::Function`. */
  readonly type: string;
  readonly physicalId: string;
  /** CloudFormation leaves it when its stack is deleted. */
  readonly isKept: boolean;
}

export interface AlarmView {
  readonly name: string;
  readonly description: string;
}

export interface SubscriptionView {
  readonly protocol: string;
  readonly endpoint: string;
  readonly isConfirmed: boolean;
}

/** Reads a deployment's resources from AWS. */
export interface Parts {
  stacks(): Promise<StackView[]>;
  resources(stack: string): Promise<ResourceView[]>;
  /** Errors of the last hour, by function. */
  errors(functionNames: readonly string[]): Promise<ReadonlyMap<string, number>>;
  messages(queueUrl: string): Promise<number>;
  /** Alarms that are firing and whose names begin with `prefix`. */
  alarms(prefix: string): Promise<AlarmView[]>;
  subscriptions(topicArn: string): Promise<SubscriptionView[]>;
  isEmpty(bucket: string): Promise<boolean>;
  /** A small object of a bucket in any Region; undefined if it does not exist. */
  document(region: string, bucket: string, key: string): Promise<string | undefined>;
}

export function readParts(access: AwsAccess, now: () => Date): Parts {
  const config = clientOf(access);
  const cloudformation = new CloudFormationClient(config);
  const cloudwatch = new CloudWatchClient(config);
  const sqs = new SQSClient(config);
  let stacks: Promise<StackView[]> | undefined;
  const resources = new Map<string, Promise<ResourceView[]>>();

  async function readResources(stack: string): Promise<ResourceView[]> {
    const { TemplateBody = '{}' } = await ask('cloudformation:GetTemplate', () =>
      cloudformation.send(new GetTemplateCommand({ StackName: stack, TemplateStage: 'Processed' })),
    );
    const template = parseTemplate(TemplateBody) as {
      Resources?: Record<string, { DeletionPolicy?: string }>;
    };
    return ask('cloudformation:ListStackResources', async () => {
      const found: ResourceView[] = [];
      const pages = paginateListStackResources({ client: cloudformation }, { StackName: stack });
      for await (const { StackResourceSummaries = [] } of pages)
        for (const {
          LogicalResourceId: logicalId = '',
          ResourceType: type = '',
          PhysicalResourceId,
        } of StackResourceSummaries)
          found.push({
            stack,
            logicalId,
            type,
            physicalId: PhysicalResourceId ?? '',
            isKept: /^Retain/.test(template.Resources?.[logicalId]?.DeletionPolicy ?? ''),
          });
      return found;
    });
  }

  return {
    stacks() {
      stacks ??= readStacks(access);
      return stacks;
    },
    resources(stack) {
      const known = resources.get(stack) ?? readResources(stack);
      resources.set(stack, known);
      return known;
    },
    errors: (functionNames) =>
      ask('cloudwatch:GetMetricData', async () => {
        const errors = await readMetricData(cloudwatch, {
          StartTime: new Date(now().getTime() - hourMs),
          EndTime: now(),
          MetricDataQueries: functionNames.map((name, index) => ({
            Id: `f${index}`,
            MetricStat: {
              Metric: {
                Namespace: 'AWS/Lambda',
                MetricName: 'Errors',
                Dimensions: [{ Name: 'FunctionName', Value: name }],
              },
              Period: 300,
              Stat: 'Sum',
            },
          })),
        });
        return new Map(
          [...errors].map(([id, { values }]) => [
            functionNames[Number(id.slice(1))] ?? '',
            values.reduce((sum, value) => sum + value, 0),
          ]),
        );
      }),
    messages: (QueueUrl) =>
      ask('sqs:GetQueueAttributes', async () => {
        const { Attributes = {} } = await sqs.send(
          new GetQueueAttributesCommand({ QueueUrl, AttributeNames: ['ApproximateNumberOfMessages'] }),
        );
        return Number(Attributes.ApproximateNumberOfMessages ?? 0);
      }),
    alarms: (AlarmNamePrefix) =>
      ask('cloudwatch:DescribeAlarms', async () => {
        const found: AlarmView[] = [];
        const pages = paginateDescribeAlarms(
          { client: cloudwatch },
          { AlarmNamePrefix, AlarmTypes: ['MetricAlarm'], StateValue: 'ALARM' },
        );
        for await (const { MetricAlarms = [] } of pages)
          found.push(
            ...MetricAlarms.map(({ AlarmName: name = '', AlarmDescription: description = '' }) => ({
              name,
              description,
            })),
          );
        return found;
      }),
    subscriptions: (TopicArn) =>
      ask('sns:ListSubscriptionsByTopic', async () => {
        const found: SubscriptionView[] = [];
        const pages = paginateListSubscriptionsByTopic({ client: new SNSClient(config) }, { TopicArn });
        // Until it is confirmed, a subscription has "PendingConfirmation" in place of its ARN (SNS developer guide,
        // "Confirm the subscription").
        for await (const { Subscriptions = [] } of pages)
          for (const { Protocol: protocol = '', Endpoint: endpoint = '', SubscriptionArn } of Subscriptions)
            found.push({ protocol, endpoint, isConfirmed: SubscriptionArn?.startsWith('arn:') ?? false });
        return found;
      }),
    document: (region, Bucket, Key) =>
      ask('s3:GetObject', () =>
        new S3Client({ ...config, region }).send(new GetObjectCommand({ Bucket, Key })).then(
          ({ Body }) => Body?.transformToString(),
          (error: unknown) => (answered(error, 'NoSuchKey') ? undefined : Promise.reject(error)),
        ),
      ),
    isEmpty: (Bucket) =>
      ask('s3:ListBucketVersions', async () => {
        const { Versions = [], DeleteMarkers = [] } = await new S3Client(config).send(
          new ListObjectVersionsCommand({ Bucket, MaxKeys: 1 }),
        );
        return Versions.length + DeleteMarkers.length === 0;
      }),
  };
}
