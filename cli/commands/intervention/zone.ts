import type { Command } from 'commander';
import type { ZoneDocument } from '../../../client/api/documents.ts';
import { failuresText } from '../../../client/text/zones.ts';
import {
  closedZoneText,
  findZone,
  unknownZoneText,
  zoneEffects,
} from '../../../contracts/api/wording/zones.ts';
import type { Api } from '../../deployment/api.ts';
import { examples, notes } from '../../output/help-text.ts';
import { CliError, UsageError } from '../../system/errors.ts';
import { confirm } from '../../terminal/confirm.ts';
import type { CommandContext, CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';
import { zoneTable } from '../../terminal/show-fleet.ts';

interface SwitchOptions extends CommonOptions {
  readonly reason?: string;
  readonly yes?: boolean;
}

export const readZones = async (api: Api): Promise<ZoneDocument[]> => (await api.call('listZones')).items;

const withSwitchOptions = (command: Command): Command =>
  command
    .option('--reason <text>', 'reason to show in the status')
    .option('-y, --yes', 'do not ask for confirmation');

/** Commands that show, close and reopen Availability Zones. */
export function defineZones(define: Define): void {
  define(
    'list',
    (command) =>
      command
        .description('show the state of each zone and its failures')
        .addHelpText('after', examples('zone list', 'zone list --json'))
        .addHelpText(
          'after',
          notes(
            'FAILED counts the unhealthy tenants whose failed members are all in the zone. CONFIRMED counts those whose tasks ECS has stopped.',
          ),
        ),
    async (context) => {
      const items = await readZones(await context.api());
      context.print({ items }, () => zoneTable(items, context.world.now()));
    },
  );
  define<SwitchOptions>(
    'evacuate <zone>',
    (command) =>
      withSwitchOptions(command)
        .description('move the members of all tenants out of a zone')
        .addHelpText('after', examples('zone evacuate us-east-1a --reason "packet loss"'))
        .addHelpText('after', notes(zoneEffects.evacuate, 'Only one zone can be closed at a time.')),
    (context, options, zone) => switchZone(context, options, zone, 'evacuate'),
  );
  define<SwitchOptions>(
    'resume <zone>',
    (command) =>
      withSwitchOptions(command)
        .description('reopen a zone after an evacuation or an outage')
        .addHelpText('after', examples('zone resume us-east-1a'))
        .addHelpText('after', notes(zoneEffects.resume)),
    (context, options, zone) => switchZone(context, options, zone, 'resume'),
  );
}

type Verb = keyof typeof zoneEffects;

async function switchZone(
  context: CommandContext,
  { reason, yes }: SwitchOptions,
  typed: string,
  verb: Verb,
) {
  const api = await context.api();
  const zones = await readZones(api);
  const names = zones.map(({ zone }) => zone);
  const zone = findZone(typed, names);
  const before = zones.find((each) => each.zone === zone);
  if (before === undefined) throw new CliError(unknownZoneText(typed, names), { code: 'not-found' });
  const isUnchanged = before.state === (verb === 'evacuate' ? 'evacuating' : 'open');
  if (!isUnchanged && !yes) await confirmSwitch(context, before, verb);
  // Without a change there was no confirmation, so nothing is sent: the state may have changed since it was read.
  const after = isUnchanged ? before : await api.call(`${verb}Zone`, { zone: before.zone, body: { reason } });
  const state = verb === 'evacuate' ? 'being evacuated' : 'open';
  const other = zones.find((each) => each.state !== 'open' && each !== before);
  context.print(after, () => [
    isUnchanged
      ? `${zone} is already ${state}.`
      : `${zone} is ${state}. Tenants follow within three minutes.`,
    ...(isUnchanged && other ? [`${closedZoneText(other)}.`] : []),
    'To follow the progress: nanny fleet status',
    ...(verb === 'evacuate' ? [`To end the evacuation: nanny zone resume ${zone}`] : []),
  ]);
}

async function confirmSwitch(context: CommandContext, zone: ZoneDocument, verb: Verb): Promise<void> {
  if (zone.failed > 0) context.progress(`In ${zone.zone}, ${failuresText(zone)}.`);
  const question = `${verb === 'evacuate' ? 'Evacuate' : 'Resume'} ${zone.zone}?`;
  if (!(await confirm(context, `${verb}-zone`, question, {})))
    throw new UsageError(`Nothing was changed. To ${verb} ${zone.zone} without a prompt, add --yes.`);
}
