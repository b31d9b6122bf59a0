/**
 * The sub-plans from which every plan for a formed cluster is built. All are pure:
 * `(tenant, observation, now, …) → Decision | undefined`, where undefined means that nothing is left to do. They are
 * level-triggered and keep no state besides the tenant's record in DynamoDB, so after a crash they continue from the
 * actual state.
 *
 * A plan calls them in order and returns the first decision. For a requested change, such as a scale, that is:
 *
 *     const view = quorumView(tenant, observation, now);
 *     // 1. finishChange: complete a promotion or removal that is half done, so that the next check cannot hold it up.
 *     // 2. Stop if the view is ambiguous, a voter is unhealthy, automation is paused or the maintenance window is closed.
 *     // 3. Make one change at a time. Members that are joining or leaving go before any new change:
 *     return firstOf(admitNewMembers(...), clearLeaving(...)) // independent parts: steps go before waits
 *       ?? retireMember(...)                                  // one voter too many: drain, transfer leadership, remove
 *       ?? request(...)                                       // one voter too few, or a surge
 *       ?? done
 *
 * Two such chains are ready-made:
 *
 * - replaceDead is for a repair, which takes over when a voter is unhealthy. It removes the voter and requests a new
 *   member. It then admits the new member while it clears away the task of the old one.
 * - converge brings member count, size, storage, image and version to the spec. It replaces a healthy member by surge,
 *   which means that the new member joins first: request in the same zone → admit → retire → clear.
 *
 * The observation must include the status from each member's nanny (the agent beside etcd), ECS's list of tasks while a
 * member is leaving, and the DNS records (`names` in createObserver). The plans add a DNS record for a voter that has none.
 *
 * A temporary refusal by etcd is a wait (`Outcome.notYet`), never a failure. Examples are "unhealthy cluster" for 5 s after
 * a boot or a change, and a learner that is not in sync.
 *
 * A plan may order `remove-member` for a member in any state. The step's handler finds out whether etcd lists the member,
 * and clearLeaving then stops its task and removes it from the record.
 */

export { firstOf, waitForRecord, waitLong, waitSoon } from '../../../../engine/decide.ts';
export { isServing, statusOf } from '../../../../engine/observe/nanny-status.ts';
export {
  describeVoters,
  entryOf,
  type QuorumView,
  quorumView,
  type Voter,
} from '../../../1-cluster/quorum/quorum-view.ts';
export { admitNewMembers, nameVoters, whyBehind } from './admit-members.ts';
export {
  chooseLeavingMember,
  chooseReplaced,
  chooseSuccessor,
  type MembershipContext,
  zoneForNewMember,
} from './choose.ts';
export { clearLeaving, recordPromoted } from './clear-leaving.ts';
export { converge, isConverged, preflight } from './converge.ts';
export { finishChange } from './finish-change.ts';
export { gather, mustListTasks } from './gather.ts';
export { grow } from './grow.ts';
export { isOutdated, madeFor, outdatedFields, type TaskDefinitions } from './outdated.ts';
export { beginSurge, replaceDead, request } from './replace.ts';
export { retireMember } from './retire-member.ts';
