import { isAnswered } from '../../../../engine/observe/observation.ts';
import { type ConditionState, isFalse, isTrue, noAnswer } from '../../../../model/record/condition.ts';
import type { ConditionInput } from '../../quorum/census.ts';

/**
 * Smaller differences do no harm: certificates and leases last for minutes. A reconcile itself takes less than this.
 */
const clockSlackMs = 10_000;

/** Compares each nanny's clock with ours. The nanny was queried between the start of the observation and now. */
export function clocksAgree({ observation, now }: ConditionInput): ConditionState {
  const { nannies, at: begun = now } = observation;
  if (!isAnswered(observation)) return noAnswer;
  const off = Object.entries(nannies).flatMap(([name, nanny]) => {
    if (!nanny.reachable) return [];
    const at = Date.parse(nanny.status.at);
    // A time within that interval counts as no difference. Outside it, the distance to the nearer end counts.
    const ahead = at < begun.getTime() ? at - begun.getTime() : Math.max(0, at - now.getTime());
    const seconds = Math.round(Math.abs(ahead) / 1000);
    return Math.abs(ahead) > clockSlackMs
      ? [`${name} is ${seconds} s ${ahead > 0 ? 'ahead' : 'behind'}`]
      : [];
  });
  return off.length > 0
    ? isFalse('ClockOff', `Clocks differ from the control plane's: ${off.join(', ')}.`)
    : isTrue('InStep', "The clocks of all members that answer agree with the control plane's.");
}
