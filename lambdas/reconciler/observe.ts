import { ask, askNannies, silent } from '../engine/observe/ask-nannies.ts';
import type { NannySeen, Observation } from '../engine/observe/observation.ts';
import { createSources } from '../engine/observe/sources.ts';
import type { Clock } from '../engine/ports/clock.ts';
import type { NannyClient } from '../engine/ports/nanny.ts';
import type { TaskRuntime } from '../engine/ports/tasks.ts';
import { createDnsObserver, type NameReader } from '../features/1-cluster/dns/observe.ts';
import { stoppedTasksOf } from '../features/3-maintenance/membership/stopped-tasks.ts';
import type { Cell } from '../model/cell.ts';
import { membersIn, taskArnsOf } from '../model/members.ts';
import { turnOf } from '../model/record/repair.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { TaskView } from '../model/task.ts';
import { mayPresume, presumedTasks } from './presumed-tasks.ts';

export interface ObserveOptions {
  /** Also ask ECS for all tasks of the tenant, not only for those on record. `last`: what was seen before. */
  readonly listTasks?: (tenant: TenantRecord, last?: Observation) => boolean;
  readonly askNannies?: (tenant: TenantRecord) => boolean;
}

export interface Observer {
  observe(tenant: TenantRecord): Promise<Observation>;
  /** Call this after a change: the next observation then asks ECS or Cloud Map again, by default both. */
  forget(source?: 'tasks' | 'names'): void;
  /** Call this when a change in Cloud Map has failed. For a while, observations then report it as unread. */
  namesFailed(problem: string): void;
}

/** A reconcile polls nannies often, but calls ECS only at this interval, because ECS throttles calls. */
const tasksFreshMs = 800;

/** A source that fails does not fail the observation: it is listed in `unread`, and plans do without it. */
export function createObserver(deps: ObserveDeps, options: ObserveOptions): Observer {
  const { cell, clock, runtime } = deps;
  const sources = createSources(clock);
  let cached: { key: string; at: number; tasks: readonly TaskView[] } | undefined;
  /** STOPPED is final. */
  const stopped = new Map<string, TaskView>();
  const dns = createDnsObserver(deps.names, clock, sources);

  const describe = async (tenant: TenantRecord, list: boolean): Promise<readonly TaskView[]> => {
    const known = taskArnsOf(tenant);
    if (known.length === 0 && !list) return [];
    const key = [list, ...known].join();
    const now = clock.now().getTime();
    if (cached?.key === key && now - cached.at < tasksFreshMs) return cached.tasks;
    cached = undefined;
    const listed = list ? await sources.read('taskList', () => runtime.list(cell, tenant.tenantId)) : [];
    const arns = [...new Set([...known, ...(listed ?? [])])];
    const views = await sources.read('tasks', async () =>
      arns.length === 0 ? [] : runtime.describe(cell, arns),
    );
    if (views === undefined) return [];
    const ended = views.filter(({ lastStatus }) => lastStatus === 'STOPPED');
    for (const view of ended) stopped.set(view.taskArn, view);
    cached = { key, at: now, tasks: views };
    return views;
  };

  const tasks = async (tenant: TenantRecord, list: boolean, asked: Promise<Observation['nannies']>) => {
    const described = list || !mayPresume(tenant) ? await describe(tenant, list) : undefined;
    const nannies = await asked;
    // A nanny that answers overrules the record.
    const recorded = stoppedTasksOf(tenant).filter(({ memberName = '' }) => !nannies[memberName]?.reachable);
    const ended = new Map([...recorded.map((view) => [view.taskArn, view] as const), ...stopped]);
    const presumed = described ? undefined : presumedTasks(tenant, nannies, ended, clock.now());
    if (presumed !== undefined) {
      cached = undefined;
      sources.ignore('tasks');
    }
    const views = described ?? presumed ?? (await describe(tenant, list));
    // An answer of ECS can be older than the event that the record has.
    const final = recorded.map((view) => stopped.get(view.taskArn) ?? view);
    return Object.fromEntries([...views, ...final].map((view) => [view.taskArn, view]));
  };

  let last: Observation | undefined;
  return {
    async observe(tenant) {
      const begunAt = clock.now().getTime();
      const list = options.listTasks?.(tenant, last) ?? false;
      const asked = options.askNannies?.(tenant)
        ? askNannies(deps.nannies, tenant, last ? silent(tenant, last) : stoppedWhileWaiting(tenant))
        : Promise.resolve({});
      const [seenTasks, known, records] = await Promise.all([
        tasks(tenant, list, asked),
        asked,
        dns.observe(tenant),
      ]);
      const nannies = { ...known, ...(await askOverdue(deps.nannies, tenant, seenTasks, clock.now())) };
      const at = new Date(Math.min(begunAt, cached?.at ?? begunAt));
      if (!list) sources.ignore('taskList');
      const unread = sources.unread();
      const allTasks = list && unread?.tasks === undefined && unread?.taskList === undefined;
      last = { at, tasks: seenTasks, allTasks, nannies, ...records, ...(unread && { unread }) };
      return last;
    },
    forget: (source) => {
      if (source !== 'names') cached = undefined;
      if (source !== 'tasks') dns.forget();
    },
    namesFailed: (problem) => {
      dns.forget();
      sources.failed('names', problem);
    },
  };
}

/** Nothing is done for a tenant whose repair waits, so its stopped members need not be asked until its turn. */
const stoppedWhileWaiting = (tenant: TenantRecord): Record<string, NannySeen> =>
  Object.fromEntries(
    (turnOf(tenant) === undefined ? [] : stoppedTasksOf(tenant)).map(({ memberName }) => [
      memberName,
      { reachable: false, problem: 'its task has stopped' },
    ]),
  );

/**
 * A task joins within seconds once it runs, and Fargate starts it within about a minute. This is shorter than the time
 * after which a member is given up (zones/plan/placement.ts).
 */
const joinOverdueMs = 2 * 60_000;

/** Asks the members that run and should have joined long ago. If the record is outdated they have, and they answer. */
async function askOverdue(
  nannies: ObserveDeps['nannies'],
  tenant: TenantRecord,
  tasks: Observation['tasks'],
  now: Date,
): Promise<Record<string, NannySeen>> {
  const overdue = membersIn(tenant, 'launching').flatMap(({ name, taskArn, launchedAt }) => {
    const { lastStatus, privateIp: ip } = tasks[taskArn] ?? {};
    const isOverdue = lastStatus === 'RUNNING' && now.getTime() - Date.parse(launchedAt) > joinOverdueMs;
    return isOverdue && ip !== undefined ? { name, ip } : [];
  });
  return Object.fromEntries((await ask(nannies, tenant, overdue)).filter(([, { reachable }]) => reachable));
}

export interface ObserveDeps {
  readonly cell: Cell;
  readonly clock: Clock;
  readonly runtime: Pick<TaskRuntime, 'describe' | 'list'>;
  /** If absent, nannies are not queried. */
  readonly nannies?: Pick<NannyClient, 'status'>;
  /** If absent, Cloud Map is not queried. */
  readonly names?: NameReader;
}
