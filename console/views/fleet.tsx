import { Component } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { ask } from '../client.ts';
import { usePoll, useSize } from '../hooks.ts';
import { createFields, planCreate } from '../model/actions.ts';
import { namePattern } from '../model/fields.ts';
import {
  countsOf,
  type FleetRow,
  fieldIn,
  filterOf,
  inOrder,
  standingNames,
  standings,
  valuesOf,
  withField,
} from '../model/fleet.ts';
import { fleetLink, tenantLink } from '../model/route.ts';
import { plural } from '../model/time.ts';
import type { Versions } from '../model/types.ts';
import type { FleetNews } from '../model/wire.ts';
import { ActionDialog } from './dialog.tsx';
import { Icon } from './icon.tsx';
import { Badge, Dots, Problem } from './parts.tsx';

/** Rows of all tenants; they stay while another page is open. */
const known = new Map<string, FleetRow>();
let mark = '';

function take({ rows, gone, isWhole, mark: next }: FleetNews): void {
  if (isWhole) known.clear();
  for (const row of rows) known.set(row.tenantId, row);
  for (const tenantId of gone) known.delete(tenantId);
  mark = next;
}

async function readFleet(): Promise<Pick<FleetNews, 'mark' | 'isReading' | 'problem'>> {
  const news = await ask<FleetNews>('GET', '/fleet', { query: { mark } });
  take(news);
  return { mark: news.mark, isReading: news.isReading, problem: news.problem };
}

const wide = { row: 52, from: 720 };
const narrowRow = 88;
/** Rows drawn beyond the visible edges, so that a quick scroll does not show empty space. */
const spare = 8;

function Rows({ rows }: { readonly rows: readonly FleetRow[] }) {
  const { ref, width, height } = useSize<HTMLDivElement>();
  const [top, setTop] = useState(0);
  const rowHeight = width >= wide.from ? wide.row : narrowRow;
  const first = Math.max(0, Math.floor(top / rowHeight) - spare);
  const shown = rows.slice(first, first + Math.ceil(height / rowHeight) + 2 * spare);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: so that it scrolls by keyboard
    <div class="rows" ref={ref} tabIndex={0} onScroll={(event) => setTop(event.currentTarget.scrollTop)}>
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

/** Draws a row again only when it has changed, so scrolling draws only the rows that come into view. */
class Row extends Component<{ readonly row: FleetRow }> {
  override shouldComponentUpdate({ row }: { readonly row: FleetRow }): boolean {
    return row !== this.props.row;
  }

  override render({ row }: { readonly row: FleetRow }) {
    return (
      <>
        <span class="name">
          <a href={tenantLink(row.tenantId)}>{row.tenantId}</a>
          {Object.entries(row.labels).map(([name, value]) => (
            <span key={name} class="label">
              {name}={value}
            </span>
          ))}
        </span>
        <span class="standing">
          <Badge standing={row.standing} />
        </span>
        <span class="members">
          {row.phase !== 'unreadable' && <Dots dots={row.dots} wanted={row.wanted} />}
        </span>
        <span class="says" title={row.says}>
          {row.says}
        </span>
        <span class="facts">{[row.version, row.size, row.cell].filter(Boolean).join(' · ')}</span>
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

const choices = [
  ['cell', 'Cell'],
  ['phase', 'Phase'],
  ['version', 'Version'],
  ['size', 'Size'],
] as const;

export function Fleet({ query }: { readonly query: string }) {
  const { data, problem } = usePoll('fleet', readFleet, { leastMs: 1_000, mostMs: 10_000 });
  const [text, setText] = useState(query);
  const [isCreating, setCreating] = useState(false);
  const search = useSearchKey();
  useEffect(() => setText(query), [query]);
  const all = useMemo(() => inOrder(known.values()), [data?.mark]);
  const counts = useMemo(() => countsOf(all), [all]);
  const rows = useMemo(() => all.filter(filterOf(text)), [all, text]);
  const change = (now: string) => {
    setText(now);
    history.replaceState(null, '', fleetLink(now));
  };
  const trouble = problem ?? data?.problem;
  return (
    <main class="fleet">
      <header class="head">
        <h1>Tenants</h1>
        <button type="button" class="main" onClick={() => setCreating(true)}>
          Create a tenant
        </button>
      </header>
      <fieldset class="standings">
        <legend class="unseen">Show only</legend>
        {standings.map((standing) => (
          <button
            key={standing}
            type="button"
            class={`count is-${standing}`}
            aria-pressed={fieldIn(text, 'is') === standing}
            disabled={counts[standing] === 0}
            onClick={() => change(withField(text, 'is', fieldIn(text, 'is') === standing ? '' : standing))}
          >
            <Icon name={standing} />
            {standingNames[standing]} <b>{counts[standing].toLocaleString('en')}</b>
          </button>
        ))}
      </fieldset>
      <search class="filters">
        <input
          ref={search}
          type="search"
          value={text}
          aria-label="Search tenants"
          placeholder="Name, or version:3.6 label:team=payments"
          onInput={(event) => change(event.currentTarget.value)}
        />
        {choices.map(([name, title]) => (
          <select
            key={name}
            aria-label={title}
            value={fieldIn(text, name)}
            onChange={(event) => change(withField(text, name, event.currentTarget.value))}
          >
            <option value="">{title}: any</option>
            {[...new Set([...valuesOf(all, name), fieldIn(text, name)])].filter(Boolean).map((value) => (
              <option key={value}>{value}</option>
            ))}
          </select>
        ))}
      </search>
      {trouble && (
        <Problem>
          {trouble}{' '}
          {all.length === 0 && 'You can open a tenant by its name: add it to the address, as in #/acme.'}
        </Problem>
      )}
      <p class="amount" role="status">
        {data === undefined
          ? 'Reading the tenants …'
          : `${rows.length === all.length ? '' : `${rows.length.toLocaleString('en')} of `}${plural(all.length, 'tenant')}${data.isReading ? ', more to come …' : ''}`}
      </p>
      {data && all.length === 0 && !trouble ? (
        <p class="empty">There is no tenant yet.</p>
      ) : (
        <Rows rows={rows} />
      )}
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
  const name = useRef('');
  useEffect(() => {
    ask<Versions>('GET', '/v1/versions').then(setVersions, () => {});
  }, []);
  return (
    <ActionDialog
      title="Create a tenant"
      says="A cluster of its own, spread over the zones, with certificates, backups and repairs."
      fields={[
        { name: 'tenantId', label: 'Name', kind: 'text', pattern: namePattern },
        ...createFields(versions),
      ]}
      plan={({ tenantId = '', ...values }) => {
        name.current = tenantId;
        return planCreate(tenantId, values);
      }}
      onDone={(isDone) => onDone(isDone ? name.current : undefined)}
    />
  );
}
