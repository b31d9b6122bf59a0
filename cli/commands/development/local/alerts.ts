import { localControl } from '../../../local/local-target.ts';
import { table } from '../../../output/format.ts';
import { examples } from '../../../output/help-text.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';

export function defineLocalAlerts(define: Define): void {
  define<CommonOptions & { alarms?: boolean }>(
    'alerts',
    (command) =>
      command
        .description('list the alerts that the local cloud would have sent')
        .option('--alarms', 'list all alarms and their states instead')
        .addHelpText('after', examples('local alerts', 'local alerts --alarms', 'local alerts --json')),
    async (context, options) => {
      const control = await localControl(context.world, options);
      if (options.alarms) {
        const { alarms } = await control.get<{ alarms: Alarm[] }>('alarms');
        context.print({ alarms }, () => table(['ALARM', 'STATE', 'SINCE', 'REASON'], alarms.map(alarmRow)));
        return;
      }
      const { pages } = await control.get<{ pages: Alert[] }>('pages');
      context.print({ pages }, () =>
        pages.length === 0
          ? ['No alerts were sent.']
          : pages.flatMap(({ at, topic, subject, message }) => [
              `${at}  ${subject}${noteOn(topic)}`,
              `    ${JSON.parse(message).AlarmDescription}`,
            ]),
      );
    },
  );
}

/** The deployment's own topics are named after its stack and their constructs. */
function noteOn(topicArn: string): string {
  if (topicArn.includes('PagesCritical')) return ' (topic for critical alerts)';
  return topicArn.includes('-control-plane-') ? '' : ` (topic ${topicArn.split(':').at(-1)})`;
}

interface Alert {
  readonly at: string;
  readonly topic: string;
  readonly subject: string;
  readonly message: string;
}

interface Alarm {
  readonly name: string;
  readonly state: string;
  readonly since: string;
  readonly reason: string;
}

const alarmRow = ({ name, state, since, reason }: Alarm): string[] => [name, state, since, reason];
