import { plural } from '../../../../contracts/api/amounts.ts';
import type { UsersAnswer } from '../../../../contracts/wire/users.ts';
import { attempt, fencingTokenOf, targetOf } from '../../../engine/nanny-calls.ts';
import type { NannyClient } from '../../../engine/ports/nanny.ts';
import { type Handlers, notYet, type Outcome } from '../../../engine/step-handler.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { withAnswer } from './changes.ts';
import { orderFor } from './state.ts';

export interface UsersDeps {
  readonly nannies: Pick<NannyClient, 'applyUsers'>;
}

export const usersHandlers = (deps: UsersDeps) =>
  ({
    'apply-users': ({ member }, { tenant }) => applyUsers(deps, tenant, member),
  }) satisfies Handlers;

/** Sends the spec's users to this member. The outcome's `event` is `none` if there is nothing to report. */
export async function applyUsers(
  { nannies }: UsersDeps,
  tenant: TenantRecord,
  member: string,
): Promise<Outcome> {
  const target = targetOf(tenant, member);
  if (target === undefined) return notYet(`${member} is not a voter`);
  const order = orderFor(tenant);
  return attempt(async (): Promise<Outcome> => {
    const answer = await nannies.applyUsers(target, fencingTokenOf(tenant), order);
    const findings = findingsOf(tenant, answer);
    const count = order.users.length - answer.deleted.length - answer.foreign.length;
    const result = `Authentication is ${answer.auth}, with ${plural(count, 'managed user')}.`;
    return {
      message: [...findings, result].join(' '),
      event: order.mode === 'check' && findings.length === 0 ? 'none' : 'done',
      mutate: (stored) =>
        stored.id === tenant.id && stored.incarnation.number === tenant.incarnation.number
          ? withAnswer(stored, tenant, answer)
          : undefined,
    };
  });
}

const findingsOf = ({ spec }: TenantRecord, { auth, deleted, foreign }: UsersAnswer): string[] => [
  ...(auth === spec.auth ? [] : [`etcd itself has authentication ${auth}, and the spec now says so.`]),
  ...deleted.map((name) => `User "${name}" was deleted in etcd, and has left the spec.`),
  ...foreign.map((name) => `User "${name}" exists in etcd already, and is left as it is.`),
];
