import type { AwsCall } from '../../lambdas/adapters/aws-errors.ts';
import type { Clock } from '../../lambdas/engine/ports/clock.ts';
import type { NameRegistry } from '../../lambdas/engine/ports/dns.ts';
import type { TaskRuntime, Volumes } from '../../lambdas/engine/ports/tasks.ts';
import type { Account } from './account.ts';

const latencyMs = 60;
/** DescribeTasks takes, and ListTasks returns, at most this many tasks. */
const page = 100;

/** Makes one request: within the function's budget, against the account's limits, and with a delay. */
export type Request = (action: string) => Promise<void>;

export const requestsOf =
  (call: AwsCall, account: () => Account, clock: Clock): Request =>
  (action) =>
    call(action, async () => {
      account().request(action);
      await clock.sleep(latencyMs);
    });

async function repeat(request: Request, action: string, times: number): Promise<void> {
  for (let done = 0; done < times; done++) await request(action);
}

/** Each port makes the same requests as its adapter (test/bench/fleet.test.ts compares them). */
export function limitedRuntime(ecs: TaskRuntime, request: Request): TaskRuntime {
  const list = (tasks: number) => repeat(request, 'ecs:ListTasks', Math.max(1, Math.ceil(tasks / page)));
  const describe = (tasks: number) => repeat(request, 'ecs:DescribeTasks', Math.ceil(tasks / page));
  return {
    launch: (launch) => request('ecs:RunTask').then(() => ecs.launch(launch)),
    stop: (cell, taskArn, reason) => request('ecs:StopTask').then(() => ecs.stop(cell, taskArn, reason)),
    describe: (cell, taskArns) => describe(taskArns.length).then(() => ecs.describe(cell, taskArns)),
    async list(cell, tenantId) {
      await list(1);
      await list(1);
      // The adapter describes the tenant's recently stopped tasks. Whenever it lists, there usually are some.
      await describe(1);
      return ecs.list(cell, tenantId);
    },
    async listRunning(cell) {
      const taskArns = await ecs.listRunning(cell);
      await list(taskArns.length);
      return taskArns;
    },
    async listStopped(cell) {
      const tasks = await ecs.listStopped(cell);
      await list(tasks.length);
      await describe(tasks.length);
      return tasks;
    },
  };
}

export function limitedVolumes(volumes: Volumes, request: Request): Volumes {
  const describe = () => Promise.all([request('ec2:DescribeVolumes'), request('ec2:DescribeSnapshots')]);
  const copies = new Set<string>();
  return {
    list: (cell, tenantId) => describe().then(() => volumes.list(cell, tenantId)),
    listKept: (cell) => describe().then(() => volumes.listKept(cell)),
    async copy(cell, disk, purpose) {
      await request('ec2:DescribeSnapshots');
      if (!copies.has(`${disk.volumeId} ${purpose}`)) {
        await request('ec2:DescribeVolumes');
        await request('ec2:CreateSnapshot');
        copies.add(`${disk.volumeId} ${purpose}`);
      }
      return volumes.copy(cell, disk, purpose);
    },
    async remove(cell, volumeId) {
      await describe();
      await request('ec2:DeleteVolume');
      return volumes.remove(cell, volumeId);
    },
  };
}

export function limitedNames(names: NameRegistry, request: Request): NameRegistry {
  const call = (action: string) => request(`servicediscovery:${action}`);
  return {
    ensureService: (cell, tenantId) => call('CreateService').then(() => names.ensureService(cell, tenantId)),
    register: (service, member, ip) =>
      call('RegisterInstance').then(() => names.register(service, member, ip)),
    deregister: (service, member) => call('DeregisterInstance').then(() => names.deregister(service, member)),
    result: (operationId) => call('GetOperation').then(() => names.result(operationId)),
    listInstances: (service) => call('ListInstances').then(() => names.listInstances(service)),
    deleteService: (service) => call('DeleteService').then(() => names.deleteService(service)),
  };
}
