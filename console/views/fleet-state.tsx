import { useState } from 'preact/hooks';
import { plannedText, repairsText, startText } from '../../client/text/queue.ts';
import { failuresText, zoneHistory } from '../../client/text/zones.ts';
import { closedZoneText, zoneEffects } from '../../contracts/api/wording/zones.ts';
import { ApiError, api } from '../client.ts';
import { useNow, usePoll } from '../hooks.ts';
import { tenantLink } from '../model/route.ts';
import type { QueueDocument, ZoneDocument } from '../model/types.ts';
import { planZone } from '../model/zones.ts';
import { ActionDialog } from './dialog.tsx';
import { Icon } from './icon.tsx';
import { Panel } from './parts.tsx';

/** Null for a role that may not see the fleet, such as a team's. */
async function readState() {
  try {
    const [queue, { items: zones }] = await Promise.all([api.call('getQueue'), api.call('listZones')]);
    return { queue, zones };
  } catch (error) {
    if (error instanceof ApiError && ['forbidden', 'not-allowed'].includes(error.code)) return null;
    throw error;
  }
}

type Verb = keyof typeof zoneEffects;
const titles = { evacuate: 'Evacuate', resume: 'Resume' } as const;
const stateLabels = { open: 'Open', outage: 'Outage', evacuating: 'Evacuating' } as const;

/** A summary of the zones and the queue, which expands to the details. */
export function FleetState() {
  const { data, problem, refresh } = usePoll('fleet-state', readState, { minMs: 5_000, maxMs: 20_000 });
  const now = useNow(5_000);
  const [isOpen, setOpen] = useState(false);
  const [action, setAction] = useState<{ verb: Verb; zone: ZoneDocument }>();
  if (problem) return <p class="fleet-state note">The zones and the queue cannot be read. {problem}</p>;
  if (data === undefined) return <p class="fleet-state note">Loading zones and queue…</p>;
  if (data === null) return null;
  const { queue, zones } = data;
  const closed = zones.find(({ state }) => state !== 'open');
  const [repairs, planned] = [repairsText(queue, now).join(' '), plannedText(queue, now).join(' ')];
  return (
    <>
      <details
        class={`fleet-state ${closed ? 'is-closed' : ''}`}
        onToggle={(event) => setOpen(event.currentTarget.open)}
      >
        <summary>
          <b>Zones and queue</b> {closed ? `${closedZoneText(closed)}.` : 'All zones are open.'}{' '}
          {repairs ? `Repairs: ${repairs}` : planned ? `Planned work: ${planned}` : 'No work is waiting.'}
        </summary>
        {isOpen && (
          <div class="fleet-details">
            <Panel title="Zones">
              <ul>
                {zones.map((zone) => (
                  <Zone
                    key={zone.zone}
                    zone={zone}
                    closed={closed}
                    now={now}
                    onAction={(verb) => setAction({ verb, zone })}
                  />
                ))}
              </ul>
            </Panel>
            <Panel title="Queue">
              <p>
                <b>Repairs:</b> {repairs || 'none'}
              </p>
              <p>
                <b>Planned work:</b> {planned || 'none'}
              </p>
              <NextEntries queue={queue} now={now} />
            </Panel>
          </div>
        )}
      </details>
      {action && (
        <ActionDialog
          title={`${titles[action.verb]} zone`}
          description={`${zoneEffects[action.verb]}${action.zone.failed > 0 ? ` In ${action.zone.zone}, ${failuresText(action.zone)}.` : ''}`}
          name={action.zone.zone}
          fields={[{ name: 'reason', label: 'Reason (shown with the state of the zone)', kind: 'text' }]}
          plan={(values) => planZone(action.verb, action.zone.zone, values)}
          onDone={() => {
            setAction(undefined);
            refresh();
          }}
        />
      )}
    </>
  );
}

function Zone(props: {
  readonly zone: ZoneDocument;
  readonly closed: ZoneDocument | undefined;
  readonly now: number;
  readonly onAction: (verb: Verb) => void;
}) {
  const { zone, closed, now, onAction } = props;
  const isOpen = zone.state === 'open';
  const button = (verb: Verb) => (
    <button type="button" aria-label={`${titles[verb]} ${zone.zone}`} onClick={() => onAction(verb)}>
      {titles[verb]}
    </button>
  );
  return (
    <li>
      <b>{zone.zone}</b>
      <span class={`badge is-${isOpen ? 'healthy' : 'attention'}`}>
        <Icon name={isOpen ? 'healthy' : 'attention'} />
        {stateLabels[zone.state]}
      </span>
      <span class="end">
        {(closed === undefined || zone.state === 'outage') && button('evacuate')}
        {!isOpen && button('resume')}
      </span>
      {zone.failed > 0 && <small>{failuresText(zone)}.</small>}
      {zone.since !== null && <small>{zoneHistory(zone, now)}</small>}
    </li>
  );
}

function NextEntries({ queue, now }: { readonly queue: QueueDocument; readonly now: number }) {
  const { next, repairs, planned } = queue;
  const more = repairs.waiting + planned.waiting + planned.scheduled - next.length;
  if (next.length === 0) return null;
  return (
    <>
      <ol aria-label="Next in the queue">
        {next.map((entry) => (
          <li key={entry.tenantId}>
            <a href={tenantLink(entry.tenantId)}>{entry.tenantId}</a>
            <span class="end">
              {entry.urgency === 'repair' ? 'Repair' : 'Planned'}, {startText(entry, now)}
            </span>
            <small>{entry.reason}</small>
          </li>
        ))}
      </ol>
      {more > 0 && <p class="note">and {more.toLocaleString('en')} more</p>}
    </>
  );
}
