import { wasCancelled } from '../../contracts/wire/released-texts.ts';
import type { Operation } from '../api/documents.ts';

/** For programs, a cancelled operation has failed, because it has not done its work. */
export const stateOf = (operation: Operation): Operation['state'] | 'cancelled' =>
  operation.state === 'failed' && wasCancelled(operation) ? 'cancelled' : operation.state;
