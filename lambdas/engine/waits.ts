import type { TenantRecord } from '../model/record/tenant.ts';
import { waitLong, waitSoon } from './decide.ts';
import type { Observation } from './observe/observation.ts';
import type { Decision } from './step.ts';

export const waitForResume = ({ since, by, reason }: NonNullable<TenantRecord['paused']>): Decision<never> =>
  waitLong('paused', `automation is paused since ${since} by ${by}: ${reason}`, 300);

/** For operations that can wait until ECS and Cloud Map answer again. */
export function waitForSources({ unread = {} }: Observation): Decision<never> | undefined {
  const problem = unread.tasks ?? unread.taskList ?? unread.names;
  return problem === undefined ? undefined : waitLong('wait-for-aws', problem, 5);
}

/** Only the list of all tasks shows members that the record does not know. */
export const waitForTaskList = ({ unread = {} }: Observation): Decision<never> =>
  waitSoon(
    'wait-for-tasks',
    unread.tasks ?? unread.taskList ?? 'the tasks of the tenant are being listed',
    5,
  );
