import { plural } from '../../../../contracts/api/amounts.ts';
import type { UsersAnswer } from '../../../../contracts/wire/users.ts';
import { attempt, fencingTokenOf, targetOf } from '../../../engine/nanny-calls.ts';
import type { NannyClient } from '../../../engine/ports/nanny.ts';
import { type Handlers, notYet, type Outcome } from '../../../engine/step-handler.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { isBehind, withAnswer } from './answer.ts';
import { describeUsersChange, unchangedText } from './describe.ts';
import { orderFor } from './order.ts';
import { awaitsFirstUsers, passwordOf } from './state.ts';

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
    const after = withAnswer(tenant, tenant, answer)!;
    const findings = isBehind(tenant, answer) ? [behindText] : findingsOf(tenant, after, answer);
    const count = Object.keys(after.spec.users).length;
    const result = `Authentication is ${answer.auth}, with ${plural(count, 'managed user')}.`;
    const isQuiet = order.mode === 'check' && findings.length === 0 && !awaitsFirstUsers(tenant);
    return {
      message: [...findings, result].join(' '),
      event: isQuiet ? 'none' : 'done',
      mutate: (stored) =>
        stored.id === tenant.id && stored.incarnation.number === tenant.incarnation.number
          ? withAnswer(stored, tenant, answer)
          : undefined,
    };
  });
}

const behindText = "The data has older users than the tenant's last ones, so they are brought up to date.";

function findingsOf(before: TenantRecord, after: TenantRecord, { foreign }: UsersAnswer): string[] {
  const { auth, users } = after.spec;
  const others = Object.entries(before.spec.users).filter(([name]) => !foreign.includes(name));
  const passwords = Object.keys(users).filter((name) => passwordOf(before, name) !== passwordOf(after, name));
  const changes = describeUsersChange(Object.fromEntries(others), users, passwords);
  return [
    ...(auth === before.spec.auth
      ? []
      : [`etcd itself has authentication ${auth}, and the spec now says so.`]),
    ...(changes === unchangedText ? [] : [`The spec follows changes in etcd itself: ${changes}.`]),
    ...foreign.map((name) => `User "${name}" exists in etcd already, and is left as it is.`),
  ];
}
