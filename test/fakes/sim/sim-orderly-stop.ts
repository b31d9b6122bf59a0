import { type StopAnswer, stopAnswerSchema } from '../../../contracts/wire/stop.ts';
import { type SimBucket, type Snapshot, s3Unavailable, uploaded } from './sim-bucket.ts';
import type { SimTask } from './sim-ecs.ts';
import type { MemberTimes, SimMember } from './sim-member.ts';
import type { VirtualClock } from './virtual-clock.ts';

/** Calls POST stop. @returns undefined after a failure */
type Post = (body: Record<string, unknown>) => Promise<unknown>;

interface Nannies {
  readonly members: ReadonlyMap<string, SimMember>;
  readonly bucket: SimBucket;
  readonly times: MemberTimes;
  contentOf(task: SimTask): Snapshot | undefined;
  ended(task: SimTask): void;
}

const confirmMs = 2_000;
const answerMs = 12_000;

/** What a nanny does after SIGTERM (node-image/src/member/orderly-stop.ts). Tasks of other tenants are ignored. */
export async function stopInOrder(
  nannies: Nannies,
  task: SimTask,
  clock: VirtualClock,
  post: Post,
): Promise<void> {
  const member = nannies.members.get(task.memberName);
  if (member?.task !== task || member.disk === undefined) return;
  const isSilent = member.reseed || ['data-lost', 'removed'].includes(member.state);
  const data = isSilent ? undefined : nannies.contentOf(task);
  nannies.ended(task);
  if (data === undefined) return;
  const { bucket, times } = nannies;
  const now = (): number => clock.now().getTime();
  const call = async (news: Record<string, unknown>): Promise<StopAnswer | undefined> => {
    for (const until = now() + answerMs; now() < until && member.task.exitedAt === undefined; ) {
      const answer = await post({ incarnation: member.boot!.incarnation, ...news });
      if (answer !== undefined) return stopAnswerSchema.parse(answer);
      await clock.sleep(1_000);
    }
    return undefined;
  };
  const until = now() + confirmMs;
  let answer = await call({});
  while (answer?.next === 'wait' && now() < until) {
    await clock.sleep(500);
    answer = await call({});
  }
  // A full disk cannot take the seal.
  if (answer?.next !== 'seal' || member.failure === 'disk-full') return;
  const { log, voters, ...snapshot } = data;
  const sealed = { log: { term: log!.term, index: log!.index }, voters };
  answer = await call({ sealed });
  if (answer?.next !== 'upload') return;
  const { key } = answer;
  if (!bucket.down) {
    const ms = times.snapshot();
    bucket.put(key, snapshot, now() + ms);
    bucket.putFinalReceipt({ ...uploaded(snapshot), key, log: sealed.log });
    member.uploads = [key];
    await clock.sleep(ms);
  }
  await call({ sealed, upload: bucket.has(key) ? {} : { problem: s3Unavailable } });
}
