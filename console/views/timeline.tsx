import { useState } from 'preact/hooks';
import { withReadableTimes } from '../../client/text/spans.ts';
import { withoutCaller, withoutQuestion } from '../../contracts/wire/released-texts.ts';
import { api } from '../client.ts';
import { logsLink, tenantLink } from '../model/route.ts';
import { ruleText } from '../model/rules.ts';
import { clock } from '../model/time.ts';
import { defaultFilter, eventText, isForOverview, kindLabels, matchesFilter } from '../model/timeline.ts';
import type { TimelineEvent } from '../model/types.ts';
import { usePagedList } from '../use-paged-list.ts';
import { Icon, type IconName } from './icon.tsx';
import { ListFooter } from './list-footer.tsx';
import { Callers, ErrorMessage, Panel } from './parts.tsx';

interface TimelineProps {
  readonly tenantId: string;
  readonly now: number;
}

const icons: Readonly<Record<TimelineEvent['kind'], IconName>> = {
  seen: 'seen',
  decided: 'updating',
  done: 'healthy',
  refused: 'attention',
};

const recentCount = 6;
const fewestLoaded = 12;

function useEvents(tenantId: string, isShown: (event: TimelineEvent) => boolean) {
  const list = usePagedList({
    read: (cursor) =>
      api.call('getTimeline', { tenantId, query: { limit: '50', ...(cursor && { cursor }) } }),
    idOf: ({ eventId }) => eventId,
    isEnough: (events) => events.filter(isShown).length >= fewestLoaded,
    interval: { minMs: 1_000, maxMs: 8_000 },
  });
  return { list, events: (list.items ?? []).filter(isShown) };
}

export function RecentEvents({ tenantId, now }: TimelineProps) {
  const { list, events } = useEvents(tenantId, isForOverview);
  const recent = events
    .slice(0, recentCount)
    .map((event) => ({ ...event, message: withoutQuestion(event.message) }));
  return (
    <Panel
      title="Recent events"
      class="timeline"
      aside={<a href={tenantLink(tenantId, 'timeline')}>All events</a>}
    >
      {list.problem && <ErrorMessage>{list.problem}</ErrorMessage>}
      {list.items && events.length === 0 && <p class="empty">There are no recent events.</p>}
      <Events events={recent} tenantId={tenantId} now={now} />
    </Panel>
  );
}

export function Timeline({ tenantId, now }: TimelineProps) {
  const [filter, setFilter] = useState(defaultFilter);
  const { list, events } = useEvents(tenantId, (event) => matchesFilter(event, filter));
  return (
    <Panel title="Timeline" class="timeline">
      <search class="filters">
        <input
          type="search"
          aria-label="Filter events"
          placeholder="Filter by text or member"
          value={filter.text}
          onInput={(event) => setFilter({ ...filter, text: event.currentTarget.value })}
        />
        <select
          aria-label="Event type"
          value={filter.kind}
          onChange={(event) => setFilter({ ...filter, kind: event.currentTarget.value })}
        >
          <option value="">Type: all</option>
          {Object.entries(kindLabels).map(([kind, label]) => (
            <option key={kind} value={kind}>
              {label}
            </option>
          ))}
        </select>
        <label class="check">
          <input
            type="checkbox"
            checked={filter.showsAccess}
            onChange={(event) => setFilter({ ...filter, showsAccess: event.currentTarget.checked })}
          />
          Show issued certificates and read access
        </label>
      </search>
      {list.problem && <ErrorMessage>{list.problem}</ErrorMessage>}
      <Events events={events} tenantId={tenantId} now={now} />
      <ListFooter list={list} shown={events.length} noun="event" />
    </Panel>
  );
}

const Events = ({ events, tenantId, now }: TimelineProps & { readonly events: readonly TimelineEvent[] }) => (
  <ol>
    {events.map(({ eventId, at, kind, message, member, rule, ...event }) => (
      <li key={eventId} class={`is-${kind}`}>
        <Icon name={icons[kind]} />
        <div>
          <header>
            <b>{kindLabels[kind]}</b>
            <time dateTime={at} title={new Date(at).toLocaleString()}>
              {clock(at, now)}
            </time>
            {member && (
              <a href={logsLink(tenantId, member)} title={`Logs of ${member}`}>
                <code>{member}</code>
              </a>
            )}
            <Callers of={event} />
          </header>
          <p>{withReadableTimes(eventText(withoutCaller(message, event)), (iso) => clock(iso, now))}</p>
          {rule && (
            <p class="rule">
              Safety rule {rule}. {ruleText(rule)}
            </p>
          )}
        </div>
      </li>
    ))}
  </ol>
);
