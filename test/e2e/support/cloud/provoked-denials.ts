import type { Denial, UsageBook } from '../../../../local/iam/usage.ts';

/** Calls that a topic makes IAM refuse on purpose. Refusals in clouds with changed templates are not recorded. */
interface Provoked {
  readonly topic: string;
  readonly action: string;
  /** Part of the principal's ARN. */
  readonly principal?: string;
  readonly reason: string;
}

const provoked: readonly Provoked[] = [
  {
    topic: 'iam',
    action: '*',
    reason: 'takes rights away one by one',
  },
  {
    topic: 'bad-input',
    action: 'execute-api:Invoke',
    principal: 'RolesTask',
    reason: "calls the tenant API with a member's role: IAM has to refuse it",
  },
  {
    topic: 'failover',
    action: 'execute-api:Invoke',
    principal: 'TenantOwner',
    reason: 'asks for a failover without the permission for it',
  },
];

/**
 * The refusals of a cloud, without second deletions of a disk or snapshot. If the role has deleted it already, then no
 * right is missing: the tag that the right asks for has gone with the resource.
 */
export function denialsOf(book: UsageBook): Denial[] {
  const deleted = book.calls().filter(({ action }) => /^ec2:Delete(Volume|Snapshot)$/.test(action));
  return book
    .denials()
    .filter(
      ({ principal, action, resource }) =>
        !deleted.some(
          (call) => call.principal === principal && call.action === action && call.resource === resource,
        ),
    );
}

/** Refusals that no test provokes: a right is missing. */
export const unprovoked = (topic: string, denials: readonly Denial[]): Denial[] =>
  denials.filter(
    ({ action, principal }) =>
      !provoked.some(
        (entry) =>
          entry.topic === topic &&
          (entry.action === '*' || entry.action === action) &&
          principal.includes(entry.principal ?? ''),
      ),
  );
