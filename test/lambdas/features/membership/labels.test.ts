import { expect, test } from 'vitest';
import { nothingSeen } from '../../../../lambdas/engine/observe/observation.ts';
import type { LaunchRequest } from '../../../../lambdas/engine/ports/tasks.ts';
import { workHandlers } from '../../../../lambdas/features/1-cluster/worker/steps.ts';
import { launchHandlers } from '../../../../lambdas/features/3-maintenance/membership/steps/launch.ts';
import type { Member } from '../../../../lambdas/model/record/member.ts';
import type { WorkerTask } from '../../../../lambdas/model/record/worker.ts';
import { testCell } from '../../../contracts/cell.ts';
import { tenantRecord } from '../../../contracts/tenant-record.ts';

test('members and workers are launched with the labels of their tenant', async () => {
  const asked: LaunchRequest[] = [];
  const runtime = {
    launch: async (request: LaunchRequest) => {
      asked.push(request);
      return { taskArn: 'task/1' };
    },
    stop: async () => {},
  };
  const deps = { cell: testCell(), runtime, ids: { memberName: () => 'mcccccccc', ulid: () => '01J' } };
  const now = new Date('2026-11-22T10:00:00.000Z');
  const requestedAt = now.toISOString();
  const member: Member = { state: 'requested', name: 'maaaaaaaa', zone: 'us-east-1a', requestedAt };
  const work = { name: 'mbbbbbbbb', zone: 'us-east-1a' } as WorkerTask;
  const { spec } = tenantRecord('acme');
  const labels = { team: 'payments' };
  const tenant = tenantRecord('acme', {
    spec: { ...spec, labels },
    members: { [member.name]: member },
    work,
  });
  const context = { tenant, observation: nothingSeen, now };
  await launchHandlers(deps)['launch-members']!({ kind: 'launch-members', members: [member.name] }, context);
  await workHandlers(deps)['launch-work']!({ kind: 'launch-work' }, context);
  expect(asked.map((request) => [request.memberName, request.labels])).toEqual([
    ['maaaaaaaa', labels],
    ['mbbbbbbbb', labels],
  ]);
});
