import { CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import { testAlarmName } from '../../../contracts/api/monitoring/alarm-names.ts';
import { clientOf } from '../../system/aws-access.ts';
import { CliError } from '../../system/errors.ts';
import type { CommandContext } from '../../terminal/context.ts';
import { findDeployment } from '../deployed/deployment.ts';
import { alertTopicsOf } from '../deployed/parts.ts';
import { deployedView } from '../deployed/view.ts';
import { compositeAlarm, fireAlarm } from './fire-alarm.ts';

/** A pager does not call anyone for an incident that is resolved at once. */
const firingMs = 60_000;

/** `nanny check --alert` */
export async function sendTestAlert(context: CommandContext): Promise<void> {
  const { world, progress, print } = context;
  const api = await context.api();
  const view = deployedView(world, api);
  const { deploymentName, controlPlane } = await findDeployment(view);
  const { region, awsEndpoint: endpoint, credentials } = api.target;
  const alarmName = testAlarmName(deploymentName);
  const alarm = compositeAlarm(new CloudWatchClient(clientOf({ region, endpoint, credentials })), alarmName);
  const state = (await alarm.read())?.StateValue;
  if (state === undefined)
    throw new CliError(`The alarm ${alarmName} does not exist. Deploy this release first.`);
  if (state === 'ALARM') {
    await alarm.set('OK', 'An earlier test alert was not ended.');
    throw new CliError('An earlier test alert was still firing, and is now resolved. Run the command again.');
  }
  const all = await Promise.all(
    alertTopicsOf(controlPlane.outputs).map((arn) => view.parts.subscriptions(arn)),
  );
  const subscriptions = all.flat().filter(({ isConfirmed }) => isConfirmed);
  await fireAlarm(context, alarm, 'nanny check --alert', async () => {
    if (subscriptions.length === 0)
      throw new CliError(
        'The topics accepted the test alert, but they have no confirmed subscription, so it reached no one. See docs/guides/monitoring.md#receive-alerts.',
      );
    progress(`${alarmName} is firing. It is resolved in one minute.`);
    await world.sleep(firingMs);
  });
  print({ alarmName, subscriptions }, () => [
    'The topics accepted the test alert. Check that it arrived at:',
    ...subscriptions.map((each) => `  ${each.protocol} ${each.endpoint}`),
  ]);
}
