import { CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import { alarmName } from '../../../contracts/api/monitoring/alarm-names.ts';
import { plural } from '../../output/format.ts';
import { clientOf } from '../../system/aws-access.ts';
import { alertTopicsOf } from '../deployed/parts.ts';
import { compositeAlarm, fireAlarm } from './fire-alarm.ts';
import { type CheckStep, until } from './run.ts';

/** Fires the outage alarm of the run's tenant. */
export const testAlert: CheckStep = {
  id: 'page',
  title: 'Send a test alert',
  isIndependent: true,
  async run(run) {
    const { name, outputs, subscriptions } = run.deployment;
    const alarm = compositeAlarm(
      new CloudWatchClient(clientOf(run.aws)),
      alarmName(name, run.tenants.first, 'outage'),
    );
    // Actions run only when the state changes.
    await until(
      run,
      'the alarm of the tenant to be OK',
      15,
      async () => (await alarm.read())?.StateValue === 'OK',
    );
    await fireAlarm(run, alarm, 'nanny check --full');
    const all = await Promise.all(alertTopicsOf(outputs).map(subscriptions));
    const count = all.flat().filter(({ isConfirmed }) => isConfirmed).length;
    return count === 0
      ? 'the topic accepted it, but has no confirmed subscription, so alerts are not delivered'
      : `the topic accepted it; check that it arrived at ${plural(count, 'subscription')}`;
  },
};
