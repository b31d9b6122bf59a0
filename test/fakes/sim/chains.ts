import { AsyncLocalStorage } from 'node:async_hooks';
import type { ControllerName } from '../../../lambdas/model/controller-name.ts';
import { mostInvocationsOfChain, nextHop } from '../../../local/services/lambda/lineage.ts';

/**
 * Chains of messages as Lambda's detection of recursive loops counts them. It ends a chain that is too long, unless the
 * function's setting is `Allow`.
 */
export class Chains {
  /** Most invocations of one function in one chain. */
  longest = 0;
  /** Messages that Lambda dropped, because their chain was too long. */
  readonly cut: { readonly tenantId: string; readonly duty: ControllerName }[] = [];
  /** X-Ray trace header of the current invocation. */
  readonly #header = new AsyncLocalStorage<string>();
  readonly #recursiveLoop: ((duty: ControllerName) => 'Allow' | 'Terminate') | undefined;

  /** @param recursiveLoop absent: nothing is counted */
  constructor(recursiveLoop?: (duty: ControllerName) => 'Allow' | 'Terminate') {
    this.#recursiveLoop = recursiveLoop;
  }

  /** Call this when a message is sent. @returns what to run when the message is received */
  sent(tenantId: string, duty: ControllerName, look: () => Promise<unknown>): () => Promise<unknown> {
    const setting = this.#recursiveLoop?.(duty);
    if (setting === undefined) return look;
    const header = this.#header.getStore();
    return async () => {
      const hop = nextHop(duty, header);
      if (hop.times > mostInvocationsOfChain && setting === 'Terminate')
        return this.cut.push({ tenantId, duty });
      this.longest = Math.max(this.longest, hop.times);
      return this.#header.run(hop.header, look);
    };
  }
}
