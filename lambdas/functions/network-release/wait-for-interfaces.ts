import type { Clock } from '../../engine/ports/clock.ts';
import type { CustomResourceAnswer, CustomResourceEvent } from '../../model/custom-resource.ts';

const physicalId = 'network-release';
const pollMs = 15_000;
/** Time that is left for sending the answer to CloudFormation. */
const responseReserveMs = 30_000;

interface WaitDeps {
  /** Ids of the network interfaces that functions of the cell still have. */
  readonly interfaces: () => Promise<readonly string[]>;
  readonly clock: Clock;
  readonly deadline: Date;
}

/**
 * Delays the deletion of the functions' roles until Lambda has deleted the functions' network interfaces. If time runs
 * out, the next resource of the same kind continues the wait (lib/constructs/network-release.ts).
 */
export async function waitForInterfaces(
  event: Pick<CustomResourceEvent, 'RequestType'>,
  { interfaces, clock, deadline }: WaitDeps,
): Promise<CustomResourceAnswer> {
  const done = { status: 'SUCCESS', physicalId } as const;
  if (event.RequestType !== 'Delete') return done;
  while (clock.now().getTime() + pollMs + responseReserveMs < deadline.getTime()) {
    if ((await interfaces()).length === 0) return done;
    await clock.sleep(pollMs);
  }
  return done;
}
