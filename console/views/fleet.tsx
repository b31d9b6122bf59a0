import { Component } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { api } from '../client.ts';
import { usePoll, useSize } from '../hooks.ts';
import { createFields, planCreate } from '../model/actions.ts';
import { namePattern } from '../model/fields.ts';
import {
  countsOf,
  countText,
  type FleetRow,
  fieldIn,
  filterOf,
  sortByUrgency,
  statuses,
  statusLabels,
  valuesOf,
  withField,
} from '../model/fleet.ts';
import { fleetAvailabilityLink, fleetLink, tenantLink } from '../model/route.ts';
import { serverRoutes } from '../model/server-routes.ts';
import { plural } from '../model/time.ts';
import type { Versions } from '../model/types.ts';
import type { FleetUpdate } from '../model/wire.ts';
import { DeletedTenants } from './deleted.tsx';
import { ActionDialog } from './dialog.tsx';
import { FleetState } from './fleet-state.tsx';
import { Icon } from './icon.tsx';
import { Badge, Dots, ErrorMessage } from './parts.tsx';
import { TeamsLink } from './teams.tsx';

/** Rows of all tenants, kept while another page is open. They are shown only once they have been updated. */
const cachedRows = new Map<string, FleetRow>();
let changeToken = '';

function applyUpdate({ rows, gone, isComplete, changeToken: next }: FleetUpdate): void {
  if (isComplete) cachedRows.clear();
  for (const row of rows) cachedRows.set(row.tenantId, row);
  for (const tenantId of gone) cachedRows.delete(tenantId);
  changeToken = next;
}

async function readFleet(): Promise<Pick<FleetUpdate, 'changeToken' | 'isReading' | 'problem'>> {
  const update = await api.call(serverRoutes.fleet({ query: { changeToken } }));
  applyUpdate(update);
  return { changeToken: update.changeToken, isReading: update.isReading, problem: update.problem };
}

const wide = { row: 52, from: 900 };
const narrowRow = 104;
/** Extra rows rendered outside the viewport, so that fast scrolling shows no blank space. */
const overscan = 8;

function Rows({ rows }: { readonly rows: readonly FleetRow[] }) {
  const { ref, width, height } = useSize<HTMLDivElement>();
  const [top, setTop] = useState(0);
  const rowHeight = width >= wide.from ? wide.row : narrowRow;
  const first = Math.max(0, Math.floor(top / rowHeight) - overscan);
  const shown = rows.slice(first, first + Math.ceil(height / rowHeight) + 2 * overscan);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: so that it scrolls by keyboard
    <div class="rows" ref={ref} tabIndex={0} onScroll={(event) => setTop(event.currentTarget.scrollTop)}>
      <div class="columns">
        <span class="name">Name</span>
        <span class="status">Status</span>
        <span class="members">Members</span>
        <span class="summary">Details</span>
        <span class="usage">
          <span>Quota used</span> <span>Revision</span>
        </span>
        <span class="facts">
          <span>Version</span> <span>Size</span> <span>Cell</span>
        </span>
      </div>
      <div style={{ height: `${rows.length * rowHeight}px` }}>
        <ul aria-label="Tenants" style={{ transform: `translateY(${first * rowHeight}px)` }}>
          {shown.map((row, index) => (
            <li
              key={row.tenantId}
              class="row"
              aria-setsize={rows.length}
              aria-posinset={first + index + 1}
              style={{ height: `${rowHeight}px` }}
            >
              <Row row={row} />
            </li>
          ))}
        </ul>
      </div>
    </div>
  );
}

/** Renders only when the row changes, so that scrolling renders only the rows that come into view. */
class Row extends Component<{ readonly row: FleetRow }> {
  override shouldComponentUpdate({ row }: { readonly row: FleetRow }): boolean {
    return row !== this.props.row;
  }

  override render({ row }: { readonly row: FleetRow }) {
    const labels = Object.entries(row.labels)
      .map((label) => label.join('='))
      .join(', ');
    return (
      <>
        <span class="name">
          <a href={tenantLink(row.tenantId)} title={labels || undefined}>
            {row.tenantId}
          </a>
          {labels && <span class="labels">{labels}</span>}
        </span>
        <span class="status">
          <Badge status={row.status} />
        </span>
        <span class="members">
          {row.phase !== 'unreadable' && <Dots dots={row.dots} memberCount={row.memberCount} />}
        </span>
        <span class="summary" title={row.summary}>
          {row.summary}
        </span>
        <span class="usage">
          <span>{row.usage && `${row.usage.percent} %`}</span>{' '}
          <span>{row.usage?.revision.toLocaleString('en')}</span>
        </span>
        <span class="facts">
          <span>{row.version}</span> <span>{row.size}</span> <span>{row.cell}</span>
        </span>
      </>
    );
  }
}

/** The key `/` moves the focus to the search. */
function useSearchKey() {
  const ref = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const { tagName } = event.target as Element;
      if (event.key !== '/' || /INPUT|SELECT|TEXTAREA/.test(tagName)) return;
      event.preventDefault();
      ref.current?.focus();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, []);
  return ref;
}

const filters = [
  ['cell', 'Cell'],
  ['phase', 'Phase'],
  ['version', 'Version'],
  ['size', 'Size'],
] as const;

export function Fleet({ query }: { readonly query: string }) {
  const { data, problem } = usePoll('fleet', readFleet, { minMs: 1_000, maxMs: 10_000 });
  const [text, setText] = useState(query);
  const [isCreating, setCreating] = useState(false);
  const search = useSearchKey();
  useEffect(() => setText(query), [query]);
  const all = useMemo(() => sortByUrgency(data ? cachedRows.values() : []), [data?.changeToken]);
  const counts = useMemo(() => countsOf(all), [all]);
  const rows = useMemo(() => all.filter(filterOf(text)), [all, text]);
  const change = (next: string) => {
    setText(next);
    history.replaceState(null, '', fleetLink(next));
  };
  const error = problem ?? data?.problem;
  const isComplete = data !== undefined && !data.isReading && !error;
  return (
    <main class="fleet">
      <header class="head">
        <h1>Tenants</h1>
        <span class="beside">
          <a href={fleetAvailabilityLink}>Availability</a>
          <TeamsLink />
        </span>
        <button type="button" class="main" onClick={() => setCreating(true)}>
          Create tenant
        </button>
      </header>
      <FleetState />
      <fieldset class="statuses">
        <legend class="visually-hidden">Filter by status</legend>
        {statuses
          .filter((status) => status !== 'moved' || counts.moved > 0)
          .map((status) => (
            <button
              key={status}
              type="button"
              class={`count is-${status}`}
              aria-pressed={fieldIn(text, 'is') === status}
              disabled={counts[status] === 0}
              onClick={() => change(withField(text, 'is', fieldIn(text, 'is') === status ? '' : status))}
            >
              <Icon name={status} />
              {statusLabels[status]} <b>{countText(counts[status], isComplete)}</b>
            </button>
          ))}
      </fieldset>
      <search class="filters">
        <input
          ref={search}
          type="search"
          value={text}
          aria-label="Search tenants"
          placeholder="Name, version:3.6, label:team=web"
          onInput={(event) => change(event.currentTarget.value)}
        />
        {filters.map(([name, title]) => (
          <select
            key={name}
            aria-label={title}
            value={fieldIn(text, name)}
            onChange={(event) => change(withField(text, name, event.currentTarget.value))}
          >
            <option value="">{title}: all</option>
            {[...new Set([...valuesOf(all, name), fieldIn(text, name)])].filter(Boolean).map((value) => (
              <option key={value}>{value}</option>
            ))}
          </select>
        ))}
      </search>
      {error && (
        <ErrorMessage>
          {error} {all.length === 0 && 'To open a tenant directly, add its name to the URL, as in #/acme.'}
        </ErrorMessage>
      )}
      <DeletedTenants search={text} hasNoMatch={isComplete && rows.length === 0} />
      <p class="amount" role="status">
        {data === undefined
          ? 'Loading tenants…'
          : `${rows.length === all.length ? '' : `${rows.length.toLocaleString('en')} of `}${plural(all.length, 'tenant')}${data.isReading ? ', loading more…' : ''}`}
      </p>
      {isComplete && all.length === 0 ? <p class="empty">There are no tenants yet.</p> : <Rows rows={rows} />}
      {isCreating && (
        <CreateDialog
          onDone={(tenantId) => {
            setCreating(false);
            if (tenantId) location.hash = tenantLink(tenantId);
          }}
        />
      )}
    </main>
  );
}

function CreateDialog({ onDone }: { readonly onDone: (tenantId: string | undefined) => void }) {
  const [versions, setVersions] = useState<Versions>();
  useEffect(() => {
    api.call('getVersions').then(setVersions, () => {});
  }, []);
  return (
    <ActionDialog
      title="Create tenant"
      description="Creates a dedicated etcd cluster across Availability Zones, with TLS, backups and automatic repair."
      fields={[
        { name: 'tenantId', label: 'Name', kind: 'text', pattern: namePattern },
        ...createFields(versions),
      ]}
      plan={({ tenantId = 'NAME', ...values }) => planCreate(tenantId, values)}
      onDone={(_isDone, { tenantId }) => onDone(tenantId)}
    />
  );
}
