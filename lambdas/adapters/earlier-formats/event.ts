import type { EventCode } from '../../../contracts/wire/codes.ts';
import type { TimelineEvent } from '../../model/operation.ts';

const beginnings: readonly (readonly [RegExp, EventCode])[] = [
  [/^Client certificate \S+ (was )?issued /, 'certificate-issued'],
  [/^Read access to the data /, 'data-read'],
  [/^\w+ is (True|False|Unknown) \(/, 'condition-changed'],
  [/^Phase \w+ →/, 'phase-changed'],
];

/** The events of release 0.5 and earlier have no codes. */
export function upgradeEvent(event: TimelineEvent): TimelineEvent {
  const code = event.code ?? beginnings.find(([beginning]) => beginning.test(event.message))?.[1];
  return code === event.code ? event : { ...event, code };
}
