import { hourMs, minuteMs } from '../../contracts/lib/time-units.ts';
import { firstRollout } from '../../lambdas/features/5-oversight/fleet/rollout.ts';
import { zones } from '../../test/fakes/sim/formed.ts';
import { isAlive, type SimTask } from '../../test/fakes/sim/sim-ecs.ts';
import type { Fleet } from './fleet.ts';

export interface Situation {
  readonly name: string;
  /** It is measured for this long at every size, and longer only if its work is not done by then. */
  readonly lastsMs: number;
  /** At each of these times, one more tenant loses its quorum. */
  readonly lossesAtMs: readonly number[];
  /** @returns whether the situation's own work is done, apart from restoring redundancy */
  begin(fleet: Fleet): Promise<() => boolean>;
}

/** Much shorter than the week that AWS gives, so that the replacements come at nearly the highest rate of the queue. */
const noticeMs = 6 * hourMs;
/** A notice is one event of at most 256 KB, so a long list of tasks comes in pages. */
const tasksInNotice = 300;

/** The image runs for this long before its etcd crashes at every start. That is longer than the first wave is watched. */
const failsAfterMs = 12 * minuteMs;
const bakeMinutes = 5;
/** An operator deploys a good image this long after the first page. */
const rollbackAfterMs = 10 * minuteMs;

/** As the guide advises for a long outage, so that the zone stays closed for as long at every size. */
const evacuationAfterMs = 30 * minuteMs;

function deployImage(fleet: Fleet, revision: number): void {
  const taskDefinitions = { ebs: `node-ebs:${revision}`, ephemeral: `node-ephemeral:${revision}` };
  for (const cell of fleet.cells) cell.cell = { ...cell.cell, taskDefinitions };
}

/** They run in this order on one fleet. The zone outage is last, because the zone does not come back. */
export const situations: readonly Situation[] = [
  {
    name: 'idle',
    lastsMs: hourMs,
    lossesAtMs: [30 * minuteMs],
    begin: async () => () => true,
  },
  {
    name: 'bad image',
    lastsMs: hourMs,
    lossesAtMs: [10 * minuteMs, 15 * minuteMs],
    async begin(fleet) {
      const { clock, table, cells, alarms } = fleet;
      const bad: SimTask[] = [];
      fleet.onLaunched = (task) => {
        if (task.isWorker) return;
        bad.push(task);
        clock.at(failsAfterMs, () => {
          const members = fleet.membersOf(task);
          const member = members.members.get(task.memberName);
          if (member !== undefined && isAlive(task)) members.fail(member, 'crash-loop');
        });
      };
      deployImage(fleet, 2);
      const [first] = fleet.tenants.keys();
      const rollout = firstRollout({
        rolloutId: fleet.shared.ids.ulid(),
        version: (await table.get(first!))!.spec.version,
        taskDefinitions: Object.fromEntries(cells.map(({ cell }) => [cell.id, cell.taskDefinitions])),
        requestedBy: 'operator',
        createdAt: clock.now().toISOString(),
        canary: [first!],
        bakeMinutes,
        events: [],
      });
      await table.saveRollout({ ...rollout, recordVersion: 1 }, 0);
      for (const { dispatcher } of cells) await dispatcher.enqueueFleet();
      let isRolledBack = false;
      const pagesBefore = alarms.pages.length;
      const rollBack = (): void => {
        deployImage(fleet, 3);
        fleet.onLaunched = () => undefined;
        isRolledBack = true;
      };
      const watch = (): void => {
        if (alarms.pages.length === pagesBefore) clock.at(minuteMs, watch);
        else clock.at(rollbackAfterMs, rollBack);
      };
      watch();
      return () => isRolledBack && !bad.some(isAlive);
    },
  },
  {
    name: 'retirement',
    lastsMs: 4.75 * hourMs,
    lossesAtMs: [5_000, 2.5 * hourMs],
    async begin(fleet) {
      const startTime = new Date(fleet.nowMs + noticeMs).toUTCString();
      const retiring = fleet.cells.flatMap((cell) => {
        const tasks = cell.memberTasks();
        for (let from = 0; from < tasks.length; from += tasksInNotice) {
          const resources = tasks.slice(from, from + tasksInNotice).map(({ taskArn }) => taskArn);
          cell.queues.sweep.send({
            'detail-type': 'AWS Health Event',
            resources,
            detail: { service: 'ECS', startTime },
          });
        }
        fleet.clock.at(noticeMs, () => {
          for (const task of tasks) cell.ecs.end(task, 'Fargate has retired the host');
        });
        return tasks;
      });
      return () => !retiring.some(isAlive);
    },
  },
  {
    name: 'zone outage',
    lastsMs: 45 * minuteMs,
    lossesAtMs: [5_000, 20_000, 2 * minuteMs],
    async begin(fleet) {
      fleet.deadZone = zones[0];
      for (const cell of fleet.cells) {
        for (const task of cell.ecs.alive())
          if (task.zone === fleet.deadZone) cell.ecs.end(task, 'Host EC2 instance terminated');
      }
      fleet.clock.at(evacuationAfterMs, async () => {
        const { recordVersion = 0 } = (await fleet.table.getZoneClosure()) ?? {};
        const order = {
          state: 'evacuating',
          since: fleet.clock.now().toISOString(),
          by: 'operator',
          reason: 'it lasts',
        } as const;
        await fleet.table.saveZoneClosure(
          { ...order, zone: zones[0]!, recordVersion: recordVersion + 1 },
          recordVersion,
        );
      });
      return () => true;
    },
  },
];
