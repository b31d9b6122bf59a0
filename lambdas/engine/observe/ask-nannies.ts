import { ControlPlaneError, messageOf } from '../../../contracts/lib/errors.ts';
import { membersOf } from '../../model/members.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import type { NannyClient } from '../ports/nanny.ts';
import { isSeenExited, type NannySeen, type Observation } from './observation.ts';

/**
 * Members whose nannies did not answer last time and whose tasks have stopped, as ECS says. They are not asked again:
 * nothing answers at their addresses any more, and each call would delay the reconcile by two seconds.
 */
export function silent(tenant: TenantRecord, observation: Observation): Record<string, NannySeen> {
  return Object.fromEntries(
    membersOf(tenant).flatMap((member) => {
      const nanny = observation.nannies[member.name];
      return isSeenExited(member, observation) && nanny?.reachable === false ? [[member.name, nanny]] : [];
    }),
  );
}

/** @param known members that are not queried again, by name, with their last result */
export async function askNannies(
  nannies: Pick<NannyClient, 'status'> | undefined,
  tenant: TenantRecord,
  known: Readonly<Record<string, NannySeen>> = {},
): Promise<Record<string, NannySeen>> {
  // A member that is leaving may be the last one with data.
  const asksLeaving = tenant.handover?.stage.name === 'verify' && tenant.incarnation.state === 'formed';
  const members = membersOf(tenant).flatMap((member) =>
    (asksLeaving || member.state !== 'leaving') && 'ip' in member && member.ip !== undefined
      ? [{ name: member.name, ip: member.ip }]
      : [],
  );
  // A nanny closes its admin API before it seals its member for good.
  const ended = membersOf(tenant).flatMap(({ name, finalSeal }) =>
    finalSeal ? [[name, { reachable: false, problem: 'it has stopped' }] as const] : [],
  );
  return Object.fromEntries(await ask(nannies, tenant, members, { ...Object.fromEntries(ended), ...known }));
}

interface Address {
  readonly name: string;
  readonly ip: string;
}

export async function ask(
  nannies: Pick<NannyClient, 'status'> | undefined,
  tenant: TenantRecord,
  members: readonly Address[],
  known: Readonly<Record<string, NannySeen>> = {},
): Promise<[string, NannySeen][]> {
  if (nannies === undefined || tenant.pki === undefined) return [];
  return Promise.all(
    members.map(async ({ name, ip }): Promise<[string, NannySeen]> => {
      if (known[name] !== undefined) return [name, known[name]];
      try {
        const status = await nannies.status({ tenant, ip });
        // AWS reuses addresses, so another member may answer here.
        return status.memberName === name
          ? [name, { reachable: true, status }]
          : [name, { reachable: false, problem: `${status.memberName} answers at its address` }];
      } catch (error) {
        // If this function lacks a permission, that says nothing about the nanny.
        if (error instanceof ControlPlaneError && error.code === 'access-denied') throw error;
        return [name, { reachable: false, problem: messageOf(error) }];
      }
    }),
  );
}
