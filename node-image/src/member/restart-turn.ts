import type { Timing } from '../../../contracts/lib/timing.ts';
import { type NannyStatus, type TurnAnswer, turnAnswerSchema } from '../../../contracts/wire/admin.ts';
import { askNanny } from '../admin/other-nanny.ts';
import type { ClientTls } from '../etcd/grpc.ts';

export interface TurnDeps {
  readonly status: () => Promise<Pick<NannyStatus, 'self' | 'view'>>;
  /** Whether this member's etcd is ready for clients, and no planned work has begun on it. */
  readonly isServing: () => boolean;
  /** Asks the nanny of the member with this peer URL. */
  readonly ask: (peerUrl: string) => Promise<TurnAnswer>;
  readonly timing: Timing;
}

const answerWithinMs = 2_000;
/** The pause after a refused claim is random, so that two members do not keep refusing each other. */
const longestPauseMs = 1_000;

/**
 * Lets the members take turns for a restart that the control plane has not ordered. A member first claims the turn, and
 * then asks all other voters. It proceeds only if each of them serves and has no claim. Of two members that claim at
 * once, the later one therefore always sees the claim of the earlier one, whatever their clocks and delays are.
 */
export class RestartTurn {
  readonly #deps: TurnDeps;
  #isClaimed = false;

  constructor(deps: TurnDeps) {
    this.#deps = deps;
  }

  get answer(): TurnAnswer {
    return { isFree: !this.#isClaimed && this.#deps.isServing() };
  }

  /**
   * Runs `restart` in this member's turn. The turn lasts until etcd serves again.
   * @param cannotWait whether to restart out of turn; asked before each attempt
   */
  async take(restart: () => Promise<void>, cannotWait: () => boolean, signal: AbortSignal): Promise<void> {
    const { status, timing } = this.#deps;
    while (!signal.aborted) {
      const seen = await status();
      this.#isClaimed = true;
      try {
        if (cannotWait() || (await this.#areOthersFree(seen))) return await restart();
      } finally {
        this.#isClaimed = false;
      }
      await timing.sleep(longestPauseMs * timing.random(), signal);
    }
  }

  async #areOthersFree({ self, view }: Pick<NannyStatus, 'self' | 'view'>): Promise<boolean> {
    // The quorum does not depend on a learner.
    if (self?.isLearner) return true;
    if (self === undefined || view === undefined) return false;
    const others = view.members.filter(({ etcdId, isLearner }) => !isLearner && etcdId !== self.etcdId);
    const answers = await Promise.allSettled(others.map(({ peerUrls }) => this.#deps.ask(peerUrls[0]!)));
    return answers.every((answer) => answer.status === 'fulfilled' && answer.value.isFree);
  }
}

export async function askForTurn(peerUrl: string, tls: ClientTls): Promise<TurnAnswer> {
  const { body } = await askNanny(peerUrl, '/v1/turn', tls, answerWithinMs);
  return turnAnswerSchema.parse(JSON.parse(body));
}
