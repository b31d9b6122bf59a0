import { createHash } from 'node:crypto';
import { type TenantSpec, tenantSpecSchema } from '../../contracts/spec/spec.ts';
import type { Result } from './history.ts';

/** The data that a batch keeps for each of its thousands of histories. */
export interface Summary
  extends Pick<
    Result,
    'problems' | 'isSlowerThanTwin' | 'virtualSeconds' | 'looks' | 'writes' | 'incarnations'
  > {
  /** See `Job`. */
  readonly number: number;
  readonly volume: TenantSpec['volume'];
  /** How often each thing was done or refused. It shows whether the simulation reaches the cases that it is for. */
  readonly happened: Readonly<Record<string, number>>;
  /** A hash of all operations, steps and timeline events, with their times and messages. */
  readonly fingerprint: string;
}

const hashOf = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 8);

export async function summaryOf(number: number, result: Result): Promise<Summary> {
  const { script, problems, isSlowerThanTwin, virtualSeconds, looks, writes, incarnations } = result;
  const happened: Record<string, number> = {};
  const count = (what: string): void => {
    happened[what] = (happened[what] ?? 0) + 1;
  };
  const [operations, events] = [await result.operations(), await result.events()];
  for (const { kind, steps, state } of operations) {
    count(`operation ${kind} ${state}`);
    for (const { name, outcome } of steps) if (outcome === 'done') count(`step ${name}`);
  }
  for (const { rule } of events) if (rule !== undefined) count(`refused by ${rule}`);
  for (const { kind } of script.faults) count(`fault ${kind}`);
  for (const { kind } of script.wishes) count(`wish ${kind}`);
  if ((script.tenants ?? 1) > 1) count('several tenants');
  if (result.reactedAtS !== undefined) count('a twin');
  const fingerprint = hashOf([
    operations.map(({ kind, state, steps }) => [kind, state, steps]),
    events.map(({ at, kind, message }) => [at, kind, message]),
  ]);
  const volume = tenantSpecSchema.shape.volume.parse(script.spec.volume);
  const totals = { virtualSeconds, looks, writes, incarnations };
  return { number, volume, problems, isSlowerThanTwin, ...totals, happened, fingerprint };
}

/** One hash for each hundred histories. A change that keeps the behavior keeps these. */
export function fingerprintsOf(summaries: readonly Summary[]): string[] {
  const each = summaries.toSorted((a, b) => a.number - b.number).map(({ fingerprint }) => fingerprint);
  const hundreds = Math.ceil(each.length / 100);
  return Array.from({ length: hundreds }, (_, index) => hashOf(each.slice(index * 100, (index + 1) * 100)));
}

export const isFailed = ({ problems }: Pick<Summary, 'problems'>): boolean => problems.length > 0;

/** In how many histories each thing happened. */
export function happenings(summaries: readonly Summary[]): [what: string, histories: number][] {
  const counts = new Map<string, number>();
  for (const { happened } of summaries) {
    for (const what of Object.keys(happened)) counts.set(what, (counts.get(what) ?? 0) + 1);
  }
  return [...counts].sort(([a], [b]) => (a < b ? -1 : 1));
}
