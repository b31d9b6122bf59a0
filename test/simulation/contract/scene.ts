import type { NannyClient } from '../../../lambdas/engine/ports/nanny.ts';
import type { Operator } from './operator.ts';
import type { Testbed } from './testbed.ts';

/** What the tests of one topic work with. It is filled before the first of them runs. */
export interface Scene {
  readonly bed: Testbed;
  readonly nannies: NannyClient;
  readonly operator: Operator;
}
