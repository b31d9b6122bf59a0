import type { SimMember } from '../fakes/sim/sim-member.ts';
import type { SimMembers } from '../fakes/sim/sim-members.ts';
import type { VirtualClock } from '../fakes/sim/virtual-clock.ts';
import type { Fault } from './script.ts';

type Of<Kind> = Extract<Fault, { kind: Kind }>;

/** Slows the member that `choose` names, which is asked again at intervals. @returns a function that ends the fault */
function keepSlowing(
  clock: VirtualClock,
  everyMs: number,
  slow: SimMember['slow'],
  choose: (before: SimMember | undefined) => SimMember | undefined,
): () => void {
  let slowed: SimMember | undefined;
  let hasEnded = false;
  const update = (): void => {
    const before = slowed;
    slowed = hasEnded ? undefined : choose(before);
    if (!hasEnded && everyMs > 0) clock.at(everyMs, update);
    if (slowed === before) return;
    if (before) before.slow = undefined;
    if (slowed) slowed.slow = slow;
    (slowed ?? before)!.raft?.settle();
  };
  update();
  return () => {
    hasEnded = true;
    update();
  };
}

export const slowMember = (
  clock: VirtualClock,
  node: SimMember,
  { cause, alternateS = 0 }: Of<'slow-disk'>,
) => keepSlowing(clock, alternateS * 1_000, cause ?? 'disk', (before) => (before ? undefined : node));

/** A heavy client stays with its member for as long as it can. */
export function overload(clock: VirtualClock, nodes: SimMembers, { follows, isHidden }: Of<'overload'>) {
  const isHit = ({ raft, disk }: SimMember): boolean =>
    disk?.answers === true && (follows === 'leader' ? raft!.leader === disk : !disk.gated && !disk.isLearner);
  return keepSlowing(clock, 1_000, isHidden ? 'processor' : 'load', (before) =>
    before && isHit(before) ? before : nodes.all().findLast(isHit),
  );
}

export function slowZone(nodes: SimMembers, { zone, cause }: Of<'zone-slow'>): () => void {
  const setTo = (slow: SimMember['slow']) => (node: SimMember) => {
    if (node.task.zone !== zone) return;
    node.slow = slow;
    node.raft?.settle();
  };
  const slowDown = setTo(cause);
  nodes.all().forEach(slowDown);
  nodes.onBoot.add(slowDown);
  return () => {
    nodes.onBoot.delete(slowDown);
    nodes.all().forEach(setTo(undefined));
  };
}
