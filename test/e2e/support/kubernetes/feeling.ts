import type { TestCloud } from '../cloud/cloud.ts';
import { until } from '../cloud/until.ts';
import { calm } from '../recovery-times/times.ts';
import type { ApiServer } from './api-server.ts';
import { acknowledged, type Felt, feltBetween, isAnswered, isGood, unseen } from './felt.ts';
import { feltCells, feltHeadings } from './row.ts';
import type { KubernetesScenario } from './scenarios.ts';

export interface Result extends Felt {
  /** Acknowledged objects that are missing, without those that an earlier scenario has lost. */
  readonly lost: readonly string[];
}

/** Runs `act` on the tenant, waits until tenant and server are healthy again, and reports what the server noticed. */
export type Feels = (scenario: KubernetesScenario, act: () => Promise<unknown>) => Promise<Result>;

/** Longer than a request may take (34 s), and longer than a watch that was cut off needs to reconnect. */
const settlesMs = 90_000;
/** The measurement continues for this long after the tenant is healthy, so that it includes late effects. */
const afterwardsMs = 5_000;

export function feeling(cloud: TestCloud, tenantId: string, server: ApiServer): Feels {
  const missing = new Set<string>();
  const { client, lines, list } = server;
  return async (scenario, act) => {
    const from = Date.now();
    await act();
    await calm(cloud, tenantId, 180_000);
    // Readiness can return later than writes do. That time belongs to this scenario, not to the next one.
    const healthyAt = Date.now();
    await until(
      'the server to be ready',
      () => lines.some((line) => line.did === 'probe' && line.at >= healthyAt && isGood(line)),
      { deadlineMs: settlesMs },
    );
    const to = Date.now() + afterwardsMs;
    await until('every write to be answered', () => isAnswered(lines, to), { deadlineMs: settlesMs });
    // Taken before the list: an object that is acknowledged while the list is read need not be in it.
    const written = acknowledged(lines);
    // The server refuses lists while it refills a watch cache.
    const names = new Set(await until('a list of all objects', list, { everyMs: 1_000 }));
    const lost = written.filter((name) => !names.has(name) && !missing.has(name));
    for (const name of lost) missing.add(name);
    await until(
      'the watches to tell of every object',
      () => unseen(lines).every((name) => missing.has(name)),
      { deadlineMs: settlesMs },
    ).catch((error) => console.log(`${scenario}: ${error.message}`));
    const felt = feltBetween(lines, from, to);
    const { errors, ...figures } = felt;
    const row = { client, scenario, ...figures, lost: lost.length };
    console.log([feltHeadings, feltCells(row)].map((cells) => cells.join(' | ')).join('\n'));
    if (errors.length > 0) console.log(errors.join('\n'));
    return { ...felt, lost };
  };
}
