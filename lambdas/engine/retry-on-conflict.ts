import { ConflictError } from '../../contracts/lib/errors.ts';

/**
 * Repeats a read, change and conditional write until no other writer has come between them.
 * @param write gets the number of its attempt, from 1
 * @throws ConflictError if other writers have won in all attempts
 */
export async function retryOnConflict<T>(
  attempts: number,
  write: (attempt: number) => Promise<T>,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await write(attempt);
    } catch (error) {
      if (!(error instanceof ConflictError) || attempt >= attempts) throw error;
    }
  }
}
