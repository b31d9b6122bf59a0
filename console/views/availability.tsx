import { useState } from 'preact/hooks';
import { allPages } from '../../client/api/client.ts';
import { type Answer, requestFor } from '../../client/api/request.ts';
import {
  fleetTotals,
  leastAvailableFirst,
  lengthText,
  outageCause,
  outageLoss,
  precisionNote,
  reportTitle,
  shareRangeText,
} from '../../client/text/availability.ts';
import { api } from '../client.ts';
import { usePoll } from '../hooks.ts';
import { tenantLink } from '../model/route.ts';
import { clock, plural } from '../model/time.ts';
import { ErrorMessage, Panel } from './parts.tsx';

type Report = Answer<'Availability'>;
type Range = Pick<Report, 'since' | 'until'>;

const periods = [
  ['1 day', 1],
  ['7 days', 7],
  ['30 days', 30],
  ['90 days', 90],
  ['13 months', 397],
] as const;
const states = {
  ready: 'Ready',
  degraded: 'Degraded',
  down: 'Outage',
  unknown: 'Unknown',
  excluded: 'Creation or hibernation',
};
const mostRows = 100;

const queryFor = (days: number) => ({ since: new Date(Date.now() - days * 86_400_000).toISOString() });

export function TenantAvailability({ tenantId }: { readonly tenantId: string }) {
  const [days, setDays] = useState(30);
  const { data, problem } = usePoll(
    `availability ${tenantId} ${days}`,
    () => api.call('getAvailability', { tenantId, query: queryFor(days) }),
    { minMs: 30_000, maxMs: 60_000 },
  );
  return (
    <div class="availability">
      <Periods days={days} onChange={setDays} />
      {problem && <ErrorMessage>{problem}</ErrorMessage>}
      {!data && !problem && <p class="empty">Loading…</p>}
      {data && (
        <>
          <Panel title="Availability">
            <Totals {...data} />
            <Strip report={data} range={data} />
            <Axis {...data} />
          </Panel>
          <Outages {...data} />
        </>
      )}
    </div>
  );
}

export function FleetAvailability() {
  const [days, setDays] = useState(30);
  // Each poll reads the history of every tenant.
  const { data, problem } = usePoll(
    `availability ${days}`,
    async () => [
      ...(await allPages(api, requestFor('listAvailability', { query: queryFor(days) }))),
      ...(await allPages(
        api,
        requestFor('listAvailability', { query: { ...queryFor(days), tenants: 'deleted' } }),
      )),
    ],
    { minMs: 600_000, maxMs: 600_000 },
  );
  const reports = (data ?? []).flatMap(({ items }) => items).sort(leastAvailableFirst);
  const times = reports.flatMap(({ since, until }) => [since, until]).sort();
  const range = { since: times[0]!, until: times.at(-1)! };
  return (
    <main class="availability">
      <header class="head">
        <div>
          <p class="crumbs">
            <a href="#/">Tenants</a> /
          </p>
          <h1>Availability</h1>
        </div>
      </header>
      <Periods days={days} onChange={setDays} />
      {problem && <ErrorMessage>{problem}</ErrorMessage>}
      {data
        ?.flatMap((page) => page.unreadable ?? [])
        .map((each) => (
          <ErrorMessage key={each.tenantId}>{`${each.tenantId} is left out. ${each.problem}`}</ErrorMessage>
        ))}
      {reports.length === 0 ? (
        !problem && <p class="empty">{data ? 'There are no tenants.' : 'Loading…'}</p>
      ) : (
        <Panel title="All tenants">
          <Totals {...fleetTotals(reports)} />
          {reports.length > mostRows && (
            <p class="note">
              The {mostRows} least available of {reports.length} tenants:
            </p>
          )}
          {reports.slice(0, mostRows).map((report) => (
            <div key={`${report.tenantId} ${report.deletedAt}`}>
              <p class="uptime-row">
                {report.deletedAt ? (
                  <span>{reportTitle(report)}</span>
                ) : (
                  <a href={tenantLink(report.tenantId, 'availability')}>{report.tenantId}</a>
                )}
                <span>{shareRangeText(report.seconds)}</span>
              </p>
              <Strip report={report} range={range} />
            </div>
          ))}
          <Axis {...range} />
        </Panel>
      )}
    </main>
  );
}

const Periods = ({
  days,
  onChange,
}: {
  readonly days: number;
  readonly onChange: (days: number) => void;
}) => (
  <fieldset class="spans">
    <legend class="visually-hidden">Time range</legend>
    {periods.map(([title, each]) => (
      <button key={title} type="button" aria-pressed={each === days} onClick={() => onChange(each)}>
        {title}
      </button>
    ))}
  </fieldset>
);

const Totals = ({ degradedSeconds, outageCount, seconds }: ReturnType<typeof fleetTotals>) => (
  <dl class="uptime-totals">
    {[
      ['Ready', shareRangeText(seconds)],
      ['Outages', outageCount],
      ['Downtime', lengthText(seconds.down)],
      ['Degraded', lengthText(degradedSeconds)],
      ['Unknown', lengthText(seconds.unknown)],
    ].map(([title, value]) => (
      <div key={title}>
        <dt>{title}</dt>
        <dd>{value}</dd>
      </div>
    ))}
  </dl>
);

function Strip({ report, range }: { readonly report: Report; readonly range: Range }) {
  const [start, end] = [Date.parse(range.since), Date.parse(range.until)];
  const position = (at: string) => (100 * (Date.parse(at) - start)) / Math.max(1, end - start);
  const bars = (state: keyof typeof states, spans: readonly { from: string; to: string }[]) =>
    spans.map(({ from, to }) => (
      <i
        key={from}
        class={`uptime-${state}`}
        style={{ left: `min(${position(from)}%, 100% - 3px)`, width: `${position(to) - position(from)}%` }}
        title={state === 'ready' ? undefined : `${states[state]}: ${clock(from, end)} to ${clock(to, end)}`}
      />
    ));
  return (
    <>
      <div
        class="uptime-strip"
        role="img"
        aria-label={`${plural(report.outageCount, 'outage')} of ${report.tenantId}`}
      >
        {bars('ready', [{ from: report.since, to: report.until }])}
        {bars('excluded', report.excluded)}
        {bars('degraded', report.degraded)}
        {bars('unknown', report.unknown)}
        {bars('down', report.outages)}
      </div>
      {report.isTruncated && (
        <p class="note">Only the newest interruptions are drawn. The totals include all of them.</p>
      )}
    </>
  );
}

/** A label is precise enough that no event is drawn on the wrong side of it by more than a few pixels. */
function axisFormat(days: number): Intl.DateTimeFormatOptions {
  const time = { hour: '2-digit', minute: '2-digit' } as const;
  if (days > 200) return { day: 'numeric', month: 'short', year: '2-digit' };
  if (days > 60) return { day: 'numeric', month: 'short' };
  if (days > 1.1) return { day: 'numeric', month: 'short', ...time };
  return days > 0.1 ? time : { ...time, second: '2-digit' };
}

function Axis({ since, until }: Range) {
  const [start, length] = [Date.parse(since), Date.parse(until) - Date.parse(since)];
  const format = new Intl.DateTimeFormat('en-GB', axisFormat(length / 86_400_000));
  return (
    <>
      <div class="uptime-axis">
        {[0, 1, 2, 3].map((n) => (
          <span key={n}>{format.format(start + (n * length) / 4)}</span>
        ))}
      </div>
      <ul class="uptime-legend">
        {Object.entries(states).map(([state, title]) => (
          <li key={state}>
            <i class={`uptime-${state}`} /> {title}
          </li>
        ))}
      </ul>
      <p class="note">{precisionNote}</p>
    </>
  );
}

const Outages = ({ outages, until }: Report) => (
  <Panel title="Outages">
    {outages.length === 0 && <p class="empty">No outage was seen in this period.</p>}
    <ul class="uptime-outages">
      {outages.toReversed().map((outage) => (
        <li key={outage.from}>
          <time dateTime={outage.from}>{clock(outage.from, Date.parse(until))}</time>
          <b>
            {lengthText(outage.seconds)}
            {outage.isOngoing && ', ongoing'}
          </b>
          <span title={outage.message}>{outageCause(outage)}</span>
          <span>Lost: {outageLoss(outage)}</span>
        </li>
      ))}
    </ul>
  </Panel>
);
