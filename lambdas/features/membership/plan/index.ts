/**
 * The sub-plans from which every plan for a formed cluster is built. All are pure:
 * `(tenant, observation, now, …) → Decision | undefined`, where undefined means that nothing is left to do. They are
 * level-triggered and keep no state besides the record, so after a crash they continue from the actual state.
 *
 * A plan calls them in order and returns the first decision:
 *
 *     const view = quorumView(tenant, observation, now);
 *     // 1. Stop if the view is ambiguous, a voter is unhealthy, automation is paused or the window is closed.
 *     // 2. Make one change at a time, and finish the change in flight first.
 *     return firstOf(admitNewMembers(...), clearLeaving(...)) // independent parts: steps go before waits
 *       ?? retireMember(...)                                  // one voter too many: drain, transfer leadership, remove
 *       ?? request(...)                                       // one voter too few, or a surge
 *       ?? done
 *
 * - replaceDead repairs a failed member: remove → request → (admit ‖ clear).
 * - converge brings member count, size, storage, image and version to the spec. It replaces a healthy member by surge:
 *   request in the same zone → admit → retire → clear.
 * - finishChange comes before all of this, so that a change is never held half done.
 *
 * The observation must include the nannies of all members, the listed tasks while a member is leaving, and the DNS
 * records (`names` in createObserver). A voter that is missing from `names` is registered. A temporary refusal by etcd
 * ("unhealthy cluster" for 5 s after a boot or a change, or a learner that is not in sync) is a wait (`Outcome.notYet`),
 * never a failure. `remove-member` removes a member in any state. Its handler finds out whether etcd lists the member,
 * and clearLeaving does the rest.
 */

export { firstOf, waitForRecord, waitLong, waitSoon } from '../../../engine/decide.ts';
export { isServing, statusOf } from '../../../observe/nanny-status.ts';
export {
  describeVoters,
  entryOf,
  type QuorumView,
  quorumView,
  type Voter,
} from '../../quorum/quorum-view.ts';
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
