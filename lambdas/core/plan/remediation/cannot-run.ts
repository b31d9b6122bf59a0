import { sizesInOrder, storageLimitGiB } from '../../model/spec.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { failureOf, shortageOf } from '../../observe/failing.ts';
import type { QuorumLoss } from '../../observe/health-problem.ts';
import type { Observation } from '../../observe/observation.ts';
import { statusOf } from '../membership/index.ts';
import { type Decision, step } from '../step.ts';

/** Remedies for a majority whose tasks run but whose etcds cannot serve. */

/** A restart on the same disk loses nothing, so it is tried once before a hung member is given up. */
export function restartHung(
  tenant: TenantRecord,
  observation: Observation,
  loss: QuorumLoss,
): Decision | undefined {
  const hung = loss.lost.find(({ name }) => {
    const status = statusOf(name, tenant, observation);
    const runs = status !== undefined && ['ready', 'not-ready'].includes(status.etcd.state);
    return runs && failureOf(status) === 'silent' && tenant.remediation?.restarted?.[name] === undefined;
  });
  return hung && step({ kind: 'restart-etcd', member: hung.name });
}

/** New members of the same size would fail in the same way, so they get twice the disk or the next size. */
export function grow(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  loss: QuorumLoss,
): Decision | undefined {
  const { storageGiB, size } = tenant.spec;
  for (const member of loss.lost) {
    const { name, made = tenant.spec } = member;
    const shortage = shortageOf(member, observation, now);
    if (shortage === 'disk' && made.storageGiB >= storageGiB && storageGiB < storageLimitGiB) {
      const spec = { storageGiB: Math.min(storageLimitGiB, 2 * storageGiB) };
      return step({ kind: 'grow', spec, reason: `the disk of ${name} is full` });
    }
    const next = sizesInOrder[sizesInOrder.indexOf(size) + 1];
    if (shortage === 'memory' && made.size === size && next !== undefined) {
      return step({ kind: 'grow', spec: { size: next }, reason: `${name} has run out of memory` });
    }
  }
  return undefined;
}
