import { beforeAll, describe, expect, it } from 'vitest';
import { flat, type Json, localContext, type Synthesized, synthesize } from '../synth.ts';

let app: Synthesized;
beforeAll(async () => {
  app = await synthesize(localContext);
});

/** All statements of the policies on a role, by the start of the role's logical id. */
function statementsOf(role: string): Json[] {
  const found = app
    .of('AWS::IAM::Policy')
    .filter(({ Properties }) => Properties.Roles[0].Ref.startsWith(role));
  expect(found).toHaveLength(1);
  // CDK moves statements into managed policies when it estimates that the inline policy is full.
  const overflow = app
    .of('AWS::IAM::ManagedPolicy')
    .filter(({ Properties }) => Properties.Roles?.[0].Ref.startsWith(role));
  return [found[0], ...overflow].flatMap((policy) => flat(policy?.Properties.PolicyDocument.Statement));
}
const list = (value: string | string[]) => (Array.isArray(value) ? value : [value]);
const rights = (role: string) =>
  statementsOf(role)
    .flatMap((statement) => list(statement.Action))
    .sort();

const logs = ['logs:CreateLogStream', 'logs:PutLogEvents'];
const network = [
  'ec2:AssignPrivateIpAddresses',
  'ec2:CreateNetworkInterface',
  'ec2:DeleteNetworkInterface',
  'ec2:DescribeNetworkInterfaces',
  'ec2:DescribeSubnets',
  'ec2:UnassignPrivateIpAddresses',
];
/** The calls that Lambda's queue poller makes on behalf of the function. */
const poll = [
  'sqs:ChangeMessageVisibility',
  'sqs:DeleteMessage',
  'sqs:GetQueueAttributes',
  'sqs:GetQueueUrl',
  'sqs:ReceiveMessage',
];
/** The token buckets of the API budgets. */
const lanes = ['dynamodb:UpdateItem'];
const dns = [
  ...['route53:ChangeResourceRecordSets', 'route53:GetHostedZone', 'route53:ListHostedZonesByName'],
  ...['Create', 'Delete', 'Get', 'Update'].map((verb) => `route53:${verb}HealthCheck`),
];

const tasks = [
  'ecs:DescribeTasks',
  'ecs:ListTasks',
  'ecs:RunTask',
  'ecs:StopTask',
  'ecs:TagResource',
  'iam:PassRole',
  'iam:PassRole',
];
/** Permissions to add members to a formed cluster and to remove them. */
const members = [
  ...logs,
  ...network,
  ...poll,
  ...dns,
  ...tasks,
  'dynamodb:GetItem',
  'dynamodb:PutItem',
  'dynamodb:Query',
  'dynamodb:Query',
  ...lanes,
  'kms:Decrypt',
  'servicediscovery:DeregisterInstance',
  'servicediscovery:DeregisterInstance',
  'servicediscovery:GetOperation',
  'servicediscovery:ListInstances',
  'servicediscovery:RegisterInstance',
  'servicediscovery:RegisterInstance',
  'sqs:SendMessage',
];

/** Disks that members have left. */
const listDisks = ['ec2:DescribeSnapshots', 'ec2:DescribeVolumes'];
const copyDisks = ['ec2:CreateSnapshot', 'ec2:CreateSnapshot', 'ec2:CreateTags'];
const claims = ['kms:GenerateDataKey', 's3:GetObject', 's3:PutObject'];
const removeDisks = ['ec2:DeleteSnapshot', 'ec2:DeleteVolume'];

const readDescriptors = ['kms:Decrypt', 's3:GetObject'];

/** Lists backups, descriptors and claims. */
const handovers = [
  ...members,
  ...readDescriptors,
  ...claims,
  ...listDisks,
  ...copyDisks,
  's3:ListBucket',
  's3:ListBucket',
  's3:ListBucket',
];

const allowed: Record<string, string[]> = {
  CheckRole: ['execute-api:Invoke'],
  ApiRole: [
    ...logs,
    ...lanes,
    'dynamodb:GetItem',
    'dynamodb:PutItem',
    'dynamodb:Query',
    'dynamodb:Query',
    'dynamodb:Query',
    'dynamodb:UpdateItem',
    'kms:Decrypt',
    'kms:Encrypt',
    'lambda:InvokeFunction',
    'logs:DescribeLogStreams',
    'logs:FilterLogEvents',
    ...readDescriptors,
    's3:ListBucket',
    'sts:AssumeRole',
    'sts:AssumeRole',
    'sqs:SendMessage',
  ],
  CellC1JoinRole: [
    ...logs,
    ...lanes,
    'dynamodb:GetItem',
    'dynamodb:PutItem',
    'ecs:DescribeTasks',
    'kms:Decrypt',
    'kms:Decrypt',
    's3:GetObject',
    's3:ListBucket',
    'sqs:SendMessage',
    'sts:AssumeRole',
  ],
  CellC1CreateRole: [
    ...logs,
    ...lanes,
    ...network,
    ...poll,
    ...dns,
    ...tasks,
    'dynamodb:GetItem',
    'dynamodb:PutItem',
    'dynamodb:Query',
    'kms:Decrypt',
    'kms:Decrypt',
    'kms:Encrypt',
    's3:GetObject',
    's3:ListBucket',
    's3:ListBucket',
    'servicediscovery:CreateService',
    'servicediscovery:GetOperation',
    'servicediscovery:ListInstances',
    'servicediscovery:RegisterInstance',
    'servicediscovery:RegisterInstance',
    'sqs:SendMessage',
  ],
  CellC1DeleteRole: [
    ...logs,
    ...lanes,
    ...network,
    ...poll,
    ...dns,
    'dynamodb:DeleteItem',
    'dynamodb:GetItem',
    'dynamodb:PutItem',
    'dynamodb:Query',
    'dynamodb:UpdateItem',
    ...listDisks,
    ...removeDisks,
    'ecs:DescribeTasks',
    'ecs:ListTasks',
    'ecs:StopTask',
    ...readDescriptors,
    's3:ListBucket',
    'servicediscovery:DeleteService',
    'servicediscovery:DeregisterInstance',
    'servicediscovery:DeregisterInstance',
    'servicediscovery:GetOperation',
    'servicediscovery:ListInstances',
    'sqs:SendMessage',
  ],
  CellC1BackupRole: [
    ...logs,
    ...lanes,
    ...network,
    ...poll,
    ...tasks,
    'dynamodb:DeleteItem',
    'dynamodb:GetItem',
    'dynamodb:PutItem',
    'dynamodb:Query',
    'kms:Decrypt',
    's3:DeleteObject',
    's3:ListBucket',
    ...readDescriptors,
    ...['kms:GenerateDataKey', 's3:DeleteObject', 's3:ListBucket', 's3:PutObject'],
    // Claims.
    ...['s3:DeleteObject', 's3:ListBucket'],
    'sqs:SendMessage',
  ],
  CellC1SweepRole: [
    ...logs,
    ...lanes,
    ...network,
    ...poll,
    'dynamodb:GetItem',
    'dynamodb:PutItem',
    // Three queries: unhealthy tenants, due tenants, and all names (for a fleet upgrade).
    'dynamodb:Query',
    'dynamodb:Query',
    'dynamodb:Query',
    ...listDisks,
    ...removeDisks,
    'ecs:DescribeTasks',
    'ecs:ListTasks',
    'dynamodb:UpdateItem',
    'kms:Decrypt',
    'sqs:SendMessage',
  ],
  CellC1AlarmsRole: [
    ...logs,
    ...lanes,
    ...poll,
    'cloudwatch:DeleteAlarms',
    'cloudwatch:DescribeAlarms',
    'cloudwatch:GetMetricData',
    'cloudwatch:PutCompositeAlarm',
    'cloudwatch:PutMetricAlarm',
    'dynamodb:GetItem',
    'dynamodb:PutItem',
    'dynamodb:Query',
    'dynamodb:Query',
    'dynamodb:UpdateItem',
    'events:PutEvents',
  ],
  CellC1ScaleRole: members,
  CellC1PatchRole: [...members, 'kms:Encrypt'],
  CellC1RemediateRole: handovers,
  CellC1RestoreRole: handovers,
  CellC1BackupAccessRole: [
    'kms:Decrypt',
    'kms:GenerateDataKey',
    's3:AbortMultipartUpload',
    's3:GetObject',
    's3:GetObject',
    's3:ListBucket',
    's3:PutObject',
  ],
  UploadAccessRole: [
    'kms:Decrypt',
    'kms:GenerateDataKey',
    's3:AbortMultipartUpload',
    's3:GetObject',
    's3:PutObject',
  ],
  DownloadAccessRole: ['kms:Decrypt', 's3:GetObject', 's3:ListBucket'],
  RolesTask: ['execute-api:Invoke'],
  TenantGuardRole: [...logs, 'dynamodb:Query', 'dynamodb:Query', 'dynamodb:Query'],
  RegistrationRegisterRole: [...logs, 'dynamodb:Query', 'dynamodb:UpdateItem'],
};

describe('least privilege', () => {
  it.each(Object.keys(allowed))('%s may do this and nothing else', (role) => {
    expect(rights(role)).toEqual([...(allowed[role] ?? [])].sort());
  });

  it('gives every permission its own Sid, so that each can be removed separately', () => {
    for (const role of Object.keys(allowed)) {
      const own = statementsOf(role).filter(
        (statement) => !list(statement.Action).includes('sqs:ReceiveMessage'),
      );
      const sids = own.map((statement) => statement.Sid);
      expect(sids).not.toContain(undefined);
      expect(new Set(sids).size).toBe(sids.length);
    }
  });

  it('has no wildcard in any action', () => {
    for (const { Properties } of app.of('AWS::IAM::Policy'))
      for (const statement of Properties.PolicyDocument.Statement)
        for (const action of list(statement.Action)) expect(action).not.toContain('*');
  });

  /**
   * Permissions that AWS cannot restrict to a resource: reading addresses and zones, and Lambda's own network
   * interfaces.
   */
  const unbound = [
    ...['ReadMetrics', 'ListDisks', 'NetworkInterfaces', 'ListAddresses', 'FindZone'],
    // CloudWatch requires a permission on all alarms to describe or create composite alarms.
    ...['ListAlarms', 'WritePages', 'HealthChecks'],
  ];
  it('restricts every permission on all resources with a condition', () => {
    for (const role of Object.keys(allowed))
      for (const statement of statementsOf(role))
        if (list(statement.Resource).some((resource) => resource === '*' || resource.endsWith(':task/*')))
          expect([statement.Sid, statement.Condition ?? unbound.includes(statement.Sid)]).not.toEqual([
            statement.Sid,
            false,
          ]);
  });

  it('lets only the functions join and api decrypt CA keys', () => {
    const purposes = (role: string) =>
      statementsOf(role).find((statement) => statement.Action === 'kms:Decrypt')?.Condition.StringEquals[
        'kms:EncryptionContext:purpose'
      ];
    expect(purposes('ApiRole')).toBe('ca');
    expect(purposes('CellC1JoinRole')).toBe('ca');
    expect(purposes('CellC1CreateRole')).toBe('control-plane');
    for (const role of ['CellC1SweepRole', 'CellC1ScaleRole', 'CellC1PatchRole', 'CellC1RemediateRole'])
      expect(purposes(role)).toBe('control-plane');
  });

  it('runs tasks of this cell in its cluster only, and passes three roles to ECS only', () => {
    const statements = statementsOf('CellC1CreateRole');
    const bySid = (sid: string) => statements.find((statement) => statement.Sid === sid);
    expect(bySid('RunTasks').Condition).toEqual({
      ArnEquals: { 'ecs:cluster': expect.stringMatching(/^<Cluster/) },
    });
    expect(bySid('RunTasks').Resource).toEqual([
      expect.stringMatching(/:task-definition\/\w*EbsTask\w*:\*$/),
      expect.stringMatching(/:task-definition\/\w*EphemeralTask\w*:\*$/),
    ]);
    expect(bySid('TagNewTasks').Condition).toEqual({ StringEquals: { 'ecs:CreateAction': 'RunTask' } });
    expect(bySid('PassTaskRoles')).toMatchObject({
      Resource: [expect.stringMatching(/^<RolesExecution/), expect.stringMatching(/^<RolesTask/)],
      Condition: { StringEquals: { 'iam:PassedToService': 'ecs-tasks.amazonaws.com' } },
    });
    expect(bySid('PassInfrastructureRole')).toMatchObject({
      Resource: expect.stringMatching(/^<RolesInfrastructure/),
      Condition: { StringEquals: { 'iam:PassedToService': 'ecs.amazonaws.com' } },
    });
  });

  it('lets a task call the join routes and nothing else', () => {
    const statement = statementsOf('RolesTask').find(({ Sid }) => Sid === 'CallJoin');
    expect(statement.Resource.map((arn: string) => arn.split('>/').at(-1))).toEqual([
      'v1/POST/join',
      'v1/POST/renew',
      'v1/POST/report',
      'v1/POST/stop',
      'v1/POST/storage',
      'v1/POST/work',
    ]);
  });

  it('touches only disks that are tagged as the cell’s', () => {
    const bySid = (sid: string, role = 'CellC1RemediateRole') =>
      statementsOf(role).find((statement) => statement.Sid === sid);
    const ofCell = { StringEquals: { 'aws:ResourceTag/etcd-nanny:cell': 'etcd-nanny/c1' } };
    expect(bySid('CopyDisks').Condition).toEqual(ofCell);
    for (const role of ['CellC1DeleteRole', 'CellC1SweepRole']) {
      expect(bySid('RemoveDisks', role).Condition).toEqual(ofCell);
      expect(bySid('RemoveCopies', role).Condition).toEqual(ofCell);
    }
    expect(bySid('NewCopies').Condition).toEqual({
      StringEquals: { 'aws:RequestTag/etcd-nanny:cell': 'etcd-nanny/c1' },
    });
    expect(bySid('TagNewCopies').Condition).toEqual({
      StringEquals: { 'ec2:CreateAction': 'CreateSnapshot' },
    });
  });

  it('lets only the api function issue scoped credentials for uploads, which cannot access backups', () => {
    const role = app.of('AWS::IAM::Role').find(({ logicalId }) => logicalId.startsWith('UploadAccessRole'));
    expect(flat(role?.Properties.AssumeRolePolicyDocument.Statement)).toEqual([
      {
        Action: 'sts:AssumeRole',
        Effect: 'Allow',
        Principal: { AWS: expect.stringMatching(/^<ApiRole\w+\.Arn>$/) },
      },
    ]);
    const lend = statementsOf('ApiRole').find(({ Sid }) => Sid === 'LendUploads');
    expect(lend.Resource).toBe(`<${role?.logicalId}.Arn>`);
    const uploads = statementsOf('UploadAccessRole').find(({ Sid }) => Sid === 'Uploads');
    expect(uploads.Resource).toBe('<BackupBucketArn>/uploads/*');
    const read = statementsOf('CellC1BackupAccessRole').find(({ Sid }) => Sid === 'ReadUploads');
    expect(read.Resource).toBe('<BackupBucketArn>/uploads/c1/*');
  });

  it('lets only the api function assume the role for downloads', () => {
    const role = app.of('AWS::IAM::Role').find(({ logicalId }) => logicalId.startsWith('DownloadAccessRole'));
    expect(flat(role?.Properties.AssumeRolePolicyDocument.Statement)).toEqual([
      {
        Action: 'sts:AssumeRole',
        Effect: 'Allow',
        Principal: { AWS: expect.stringMatching(/^<ApiRole\w+\.Arn>$/) },
      },
    ]);
    const read = statementsOf('DownloadAccessRole').find(({ Sid }) => Sid === 'Downloads');
    expect(read.Resource).toEqual(['<BackupBucketArn>/c?/*', '<BackupBucketArn>/c??/*']);
  });

  it('limits metric alarms to those of tenants; CloudWatch allows no such limit for composite alarms', () => {
    const wide = statementsOf('CellC1AlarmsRole').filter(({ Resource }) => Resource === '*');
    expect(wide.flatMap(({ Action }) => Action)).toEqual([
      'cloudwatch:DescribeAlarms',
      'cloudwatch:PutCompositeAlarm',
      'cloudwatch:GetMetricData',
    ]);
    const written = statementsOf('CellC1AlarmsRole').find(({ Sid }) => Sid === 'WriteTenantAlarms');
    expect(written.Resource).toMatch(/:alarm:etcd-nanny\/\*$/);
    const fleet = app.of('AWS::CloudWatch::Alarm').map(({ Properties }) => Properties.AlarmName);
    for (const name of fleet) expect(name).toMatch(/^etcd-nanny-/);
  });

  it('lets only the join function issue scoped credentials for backups of the cell, without permission to delete them', () => {
    const role = app
      .of('AWS::IAM::Role')
      .find(({ logicalId }) => logicalId.startsWith('CellC1BackupAccessRole'));
    expect(flat(role?.Properties.AssumeRolePolicyDocument.Statement)).toEqual([
      {
        Action: 'sts:AssumeRole',
        Effect: 'Allow',
        Principal: { AWS: expect.stringMatching(/^<CellC1JoinRole\w+\.Arn>$/) },
      },
    ]);
    const lend = statementsOf('CellC1JoinRole').find(({ Sid }) => Sid === 'LendBackups');
    expect(lend.Resource).toBe(`<${role?.logicalId}.Arn>`);
    const bySid = (sid: string) =>
      statementsOf('CellC1BackupAccessRole').find((statement) => statement.Sid === sid);
    expect(bySid('Backups').Resource).toBe('<BackupBucketArn>/c1/*');
    expect(bySid('ListBackups')).toMatchObject({
      Resource: '<BackupBucketArn>',
      Condition: { StringLike: { 's3:prefix': 'c1/*' } },
    });
    expect(bySid('BackupKey')).toMatchObject({
      Resource: expect.stringMatching(/^<Key\w*Arn>$/),
      Condition: { StringEquals: { 'kms:EncryptionContext:aws:s3:arn': '<BackupBucketArn>' } },
    });
  });
});

describe('concurrency', () => {
  const reservedIn = (synthesized: Synthesized) =>
    synthesized
      .of('AWS::Lambda::Function')
      .flatMap(({ Properties }) => Properties.ReservedConcurrentExecutions ?? []);

  it('limits every queue, and gives recoveries a queue of their own', () => {
    const mappings = app.of('AWS::Lambda::EventSourceMapping').map(({ Properties }) => Properties);
    for (const { ScalingConfig } of mappings)
      expect(ScalingConfig.MaximumConcurrency).toBeGreaterThanOrEqual(2);
    expect(
      mappings.filter(({ FunctionName }) => JSON.stringify(FunctionName).includes('Remediate')),
    ).toHaveLength(2);
  });

  it("gives a queue more than a new account's ten executions only with reserveConcurrency", async () => {
    const highestIn = (synthesized: Synthesized) =>
      Math.max(
        ...synthesized
          .of('AWS::Lambda::EventSourceMapping')
          .map(({ Properties }) => Properties.ScalingConfig.MaximumConcurrency),
      );
    expect(highestIn(app)).toBe(10);
    expect(highestIn(await synthesize({ ...localContext, reserveConcurrency: true }))).toBe(20);
  });

  it('reserves nothing by default, and with reserveConcurrency enough for join and both queues of repairs', async () => {
    expect(reservedIn(app)).toEqual([]);
    expect(reservedIn(await synthesize({ ...localContext, reserveConcurrency: true })).sort()).toEqual([
      10, 25,
    ]);
  });
});
