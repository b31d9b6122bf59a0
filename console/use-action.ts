/**
 * The life cycle of every request that changes something. An action is busy until its answer arrives, and is then done,
 * refused, or of unknown outcome. In the last case it can only be sent again as it was, with the same key, so that it
 * takes effect once. If its form has closed, the result becomes a notice.
 */
import { useLayoutEffect, useState } from 'preact/hooks';
import type { Reply } from '../client/api/client.ts';
import type { RequestFor } from '../client/api/request.ts';
import { type ApiError, exchange } from './client.ts';
import { inFormWords, type Labelled } from './model/form-errors.ts';
import { notify } from './notices.ts';

export interface Submission<T> {
  /** Names the action in a notice. */
  readonly title: string;
  readonly call: RequestFor<T>;
  /** The inputs that an error may be about. */
  readonly fields?: readonly Labelled[];
  /** It may take minutes, so it has no time limit. */
  readonly isLong?: boolean;
  /** The result in a sentence. */
  readonly describe: (reply: Reply<T>) => string;
  /** The answer reports that the work is incomplete, so its notice stays. */
  readonly isFailure?: (answer: T) => boolean;
  /** The form shows the result itself, so a notice is needed only if the form has closed. */
  readonly showsResult?: boolean;
  /** Is not called if the form has closed. */
  readonly onDone?: () => void;
}

export type ActionState<T> =
  | { readonly is: 'idle' | 'busy' }
  | { readonly is: 'done'; readonly answer: T }
  | { readonly is: 'refused' | 'unknown'; readonly text: string; readonly error: ApiError };

/** Longer than all attempts of the console's server together (cli/deployment/api.ts). */
const timeoutMs = 120_000;

export class ActionRun<T> {
  state: ActionState<T> = { is: 'idle' };
  #last: { readonly submission: Submission<T>; readonly key: string } | undefined;
  /** Set while a form shows the action. */
  #render: (() => void) | undefined;

  /** While this is true, the inputs of the form must stay as they were sent. */
  get isPending(): boolean {
    return this.state.is === 'busy' || this.state.is === 'unknown';
  }

  /** Does nothing while the action is busy, and repeats it while its outcome is unknown. */
  submit(submission: Submission<T>): void {
    if (!this.isPending) this.#last = { submission, key: crypto.randomUUID() };
    this.repeat();
  }

  repeat(): void {
    if (this.state.is !== 'busy') void this.#send();
  }

  /** Gives up on a result or an unknown outcome. */
  reset(): void {
    if (this.state.is !== 'busy') this.#set({ is: 'idle' });
  }

  /** @returns the function to call when the form closes */
  show(render: () => void): () => void {
    this.#render = render;
    return () => {
      this.#render = undefined;
      if (this.state.is === 'unknown') this.#notifyFailure();
    };
  }

  async #send(): Promise<void> {
    const { submission, key } = this.#last!;
    const { call, fields = [], isLong, describe, isFailure, showsResult, onDone } = submission;
    const isRepeated = this.state.is === 'unknown';
    this.#set({ is: 'busy' });
    const signal = isLong ? new AbortController().signal : AbortSignal.timeout(timeoutMs);
    let reply: Reply<T>;
    try {
      reply = (await exchange(call, signal, key)) as Reply<T>;
    } catch (thrown) {
      const error = thrown as ApiError;
      const caveat = isRepeated && !error.isUncertain ? ' The earlier attempt may have taken effect.' : '';
      const text = `${inFormWords(error, fields)}${caveat}`;
      this.#set({ is: error.isUncertain ? 'unknown' : 'refused', text, error });
      if (!this.#render) this.#notifyFailure();
      return;
    }
    this.#set({ is: 'done', answer: reply.body });
    const kind = isFailure?.(reply.body) ? 'refused' : 'done';
    if (!showsResult || !this.#render) notify({ kind, text: describe(reply) });
    if (this.#render) onDone?.();
  }

  #set(state: ActionState<T>): void {
    this.state = state;
    this.#render?.();
  }

  #notifyFailure(): void {
    const [{ state }, { title }] = [this, this.#last!.submission];
    if (state.is === 'refused') notify({ kind: 'refused', text: `${title}: refused. ${state.text}` });
    else
      notify({ kind: 'unknown', text: `${title}: the outcome is unknown. Check it before you try again.` });
  }
}

const kept = new Map<string, ActionRun<unknown>>();

/** @param keptAs keeps the action under this name while its form is closed, for a result that cannot be read again */
export function useAction<T = unknown>(keptAs?: string): ActionRun<T> {
  const [run] = useState(() => {
    if (keptAs === undefined) return new ActionRun<T>();
    if (!kept.has(keptAs)) kept.set(keptAs, new ActionRun());
    return kept.get(keptAs) as ActionRun<T>;
  });
  const [, setRenders] = useState(0);
  useLayoutEffect(() => run.show(() => setRenders((count) => count + 1)), [run]);
  return run;
}
