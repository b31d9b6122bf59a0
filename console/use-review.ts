import { type ApiError, api, isConnectionError } from './client.ts';
import { usePoll, useSettled } from './hooks.ts';
import type { Plan } from './model/actions.ts';
import { type Review, reviewOf } from './model/review.ts';
import type { ErrorBody } from './model/wire.ts';

interface Reviewed {
  readonly review?: Review;
  readonly refusal?: ErrorBody;
}

/** Keeps the API's plan of a wish up to date. It has neither a review nor a refusal until the API has answered. */
export function useReview(wish: Plan['wish']): Reviewed & { refresh(): void } {
  const key = useSettled(JSON.stringify(wish));
  async function read(): Promise<Reviewed> {
    try {
      return key && wish ? { review: await reviewOf(api, wish) } : {};
    } catch (error) {
      if (isConnectionError(error)) throw error;
      const { code, message, problems } = error as ApiError;
      return { refusal: { code, message, problems } };
    }
  }
  const { data, refresh } = usePoll(`plan ${key}`, read, { minMs: 5_000, maxMs: 15_000 });
  return { ...data, refresh };
}
