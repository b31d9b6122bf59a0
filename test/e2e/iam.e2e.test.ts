import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { Operation, TimelineEvent } from '../../lambdas/model/operation.ts';
import type { StackTemplate } from '../../local/cloudformation/assembly.ts';
import { testCloud } from './support/cloud/cloud.ts';
import { until } from './support/cloud/until.ts';

/**
 * Removes the create function's permissions one at a time. The call that needs the permission is denied, and the
 * operation reports the call and its resource. Once the permission is restored, the cluster is created. The cloud first
 * starts with the complete templates, so that the statements can be read from them.
 */
const cloud = await testCloud();
const whole = join(cloud.stateDir, 'cdk.out');
afterAll(() => cloud.dispose());

interface Statement {
  readonly Sid?: string;
  readonly Action: string | readonly string[];
}

/** Permissions that AWS itself uses on behalf of the role. Without them none of the function's own calls fails here. */
const usedByAws: Readonly<Record<string, string>> = {
  FindZone: 'Cloud Map looks for the hosted zone by itself',
  HealthChecks: 'Cloud Map may make health checks of instances with the rights of its caller',
  NetworkInterfaces: 'Lambda puts the function into its VPC',
  WriteLogs: "Lambda writes the function's output",
};

/**
 * For the check of the descriptor, which is skipped if the bucket does not answer, and for a clone that waits for the
 * backups of its source (the suite `restore-behind`). A plain create needs none of them.
 */
const ofBackups = ['ListDescriptors', 'ReadDescriptors', 'BackupKey', 'ListItems', 'ListBackups'];

const statements = statementsOf(whole);
/** Two statements that grant the same in two ways, `X` and `XByCondition`, are one permission (lib/policies/dns.ts). */
const permissionOf = (sid: string | undefined) => sid?.replace(/ByCondition$/, '');
const named = statements.filter(
  ({ Sid }) =>
    Sid !== undefined && Sid === permissionOf(Sid) && !(Sid in usedByAws) && !ofBackups.includes(Sid),
);

/** Without these two permissions the function cannot write to the operation, so the denial appears only in its log. */
const onlyInLog = ['ReadItems', 'WriteItems'];

/** Permissions that are needed only when launches fail: how and where they have to fail, and for how many members. */
const provoke: Readonly<Record<string, { members: number; kind: 'refuse' | 'start'; zones: string[] }>> = {
  // Without a fault one reconcile may be enough for a small cluster.
  SendLooks: { members: 1, kind: 'refuse', zones: ['a', 'b', 'c'] },
  ListTasks: { members: 1, kind: 'start', zones: ['a', 'b', 'c'] },
  // The tasks in the other two zones have to be stopped.
  StopTasks: { members: 3, kind: 'start', zones: ['a'] },
};

test('every statement has a name and is tried, or is one that AWS itself uses', () => {
  const sids = statements.map(({ Sid }) => Sid);
  expect(new Set(sids).size).toBe(sids.length);
  for (const sid of [...Object.keys(usedByAws), ...Object.keys(provoke), ...onlyInLog, ...ofBackups])
    expect(sids).toContain(sid);
  expect(sids.filter((sid) => sid === undefined)).toHaveLength(1);
  expect(named.length + Object.keys(usedByAws).length + ofBackups.length).toBe(
    new Set(sids.filter(Boolean).map(permissionOf)).size,
  );
  expect(named.length).toBeGreaterThanOrEqual(15);
});

describe.each(named.map((statement) => ({ sid: statement.Sid!, actions: [statement.Action].flat() })))(
  'without $sid',
  ({ sid, actions }) => {
    const tenantId = `no-${sid.toLowerCase()}`;

    test('the call is denied, and the error names the action and the resource', async () => {
      await cloud.restart({ edit: without(sid) });
      // Failed reconciles are retried after 2 s instead of six minutes, but not so fast that they end as dead letters.
      cloud.cloud.faults.messages = { ...cloud.cloud.faults.messages, retryAfterSeconds: 2 };
      failLaunches(sid);
      const { operation } = await cloud.api.call<{ operation: Operation }>({
        method: 'PUT',
        path: `/v1/tenants/${tenantId}`,
        body: { spec: { members: provoke[sid]?.members ?? 1 } },
      });
      const denied = await until(`the denial of ${actions.join(' or ')} to be told`, async () =>
        denialIn(onlyInLog.includes(sid) ? functionLog() : await storyOf(operation), actions),
      );
      // These two calls have no resource. The cluster of ListTasks is a condition.
      const hasResource = !['ListTasks', 'ListAddresses'].includes(sid);
      expect(denied.resource).toMatch(hasResource ? /^arn:aws:[a-z0-9-]+:/ : /^\*$/);
      expect(usedByCreate(sid, denied)).toBe(false);
      expect((await operationOf(operation)).state).not.toBe('succeeded');

      await cloud.restart();
      cloud.cloud.faults.messages = { ...cloud.cloud.faults.messages, retryAfterSeconds: 2 };
      // Members told to leave may be gone before a function has to stop them.
      if (sid !== 'StopTasks') {
        // The rest of the create may no longer need the permission. Failed launches make it necessary again.
        failLaunches(sid);
        await until(`${denied.action} to be used`, async () => usedByCreate(sid, denied), {
          deadlineMs: 180_000,
        });
        healLaunches(sid);
      }
      await cloud.ended(operation, 180_000);
      // The restart of the cloud restarted the member's etcd, which may still be starting.
      await until('the tenant to be available with all members healthy', async () => {
        const { phase, members } = await cloud.tenant(tenantId);
        return phase === 'available' && members.every((member) => member.healthy);
      });
      await cloud.api.call({
        method: 'DELETE',
        path: `/v1/tenants/${tenantId}`,
        query: { finalBackup: 'false' },
      });
    });
  },
);

test('without access to the backups, a create succeeds', async () => {
  await cloud.restart({ edit: without(...ofBackups) });
  expect((await cloud.create('no-bucket', { members: 1 })).phase).toBe('available');
  expect(cloud.cloud.iam.book.denials()).toContainEqual(
    expect.objectContaining({ principal: expect.stringMatching(/create/i), action: 's3:GetObject' }),
  );
});

test('Lambda does not connect a function to a queue that its role may not read', async () => {
  // The one statement that CDK writes itself, without a Sid.
  const lacking = cloud.restart({ edit: without(undefined) });
  await expect(lacking).rejects.toThrow(/has no permission to call ReceiveMessage on arn:aws:sqs:/);
});

const operationOf = ({ tenantId, operationId }: Operation): Promise<Operation> =>
  cloud.api.call<Operation>({ method: 'GET', path: `/v1/tenants/${tenantId}/operations/${operationId}` });

/** The output of `nanny operations` and `nanny timeline`; both must report the denial. */
async function storyOf(operation: Operation): Promise<string> {
  const events = await cloud.api.all<TimelineEvent>(`/v1/tenants/${operation.tenantId}/timeline`);
  const { message, steps } = await operationOf(operation);
  const told = JSON.stringify({ message, steps });
  const timeline = JSON.stringify(events);
  return /not authorized/.test(told) && /not authorized/.test(timeline) ? told : '';
}

function functionLog(): string {
  const folder = join(cloud.stateDir, 'logs');
  const files = readdirSync(folder).filter((file) => /create/i.test(file));
  return files.map((file) => readFileSync(join(folder, file), 'utf8')).join('');
}

interface Denied {
  readonly action: string;
  readonly resource: string;
}

function denialIn(text: string, actions: readonly string[]): Denied | undefined {
  const found = [...text.matchAll(/not authorized to perform: (\S+) on resource: (\S+) because/g)].map(
    ([, action, resource]) => ({ action: action!, resource: resource! }),
  );
  return found.find(({ action }) => actions.includes(action));
}

/** By statement, because two of them grant kms:Decrypt on the same key, for different encryption contexts. */
const usedByCreate = (sid: string, { action }: Denied): boolean =>
  cloud.cloud.iam.book
    .permissions()
    .some((used) => /create/i.test(used.role) && permissionOf(used.sid) === sid && used.action === action);

/** Lets launches fail until `healLaunches`, or until the cloud restarts. */
const failLaunches = (sid: string): void => setLaunches(sid, 'no room in this zone');
const healLaunches = (sid: string): void => setLaunches(sid, undefined);

function setLaunches(sid: string, reason: string | undefined): void {
  const { kind, zones } = provoke[sid] ?? { kind: 'start', zones: [] };
  for (const zone of zones)
    cloud.cloud.chaos.failLaunchesInZone(`${cloud.cloud.region}${zone}`, kind, reason);
}

/** The policy of the create function's role in these templates. */
// biome-ignore lint/suspicious/noExplicitAny: CloudFormation as it is
function policyOf(template: any): { Statement: Statement[] } | undefined {
  const resources: { Type: string; Properties: { Roles?: { Ref?: string }[]; PolicyDocument: never } }[] =
    Object.values(template.Resources ?? {});
  return resources.find(
    ({ Type, Properties }) =>
      Type === 'AWS::IAM::Policy' && /CreateRole/.test(Properties.Roles?.[0]?.Ref ?? ''),
  )?.Properties.PolicyDocument;
}

function statementsOf(folder: string): Statement[] {
  return readdirSync(folder)
    .filter((file) => file.endsWith('.template.json'))
    .flatMap((file) => policyOf(JSON.parse(readFileSync(join(folder, file), 'utf8')))?.Statement ?? []);
}

/** Removes permissions from the policy of the create function. */
const without =
  (...sids: (string | undefined)[]) =>
  ({ template }: StackTemplate): void => {
    const policy = policyOf(template);
    if (policy !== undefined)
      policy.Statement = policy.Statement.filter(({ Sid }) => !sids.includes(permissionOf(Sid)));
  };
