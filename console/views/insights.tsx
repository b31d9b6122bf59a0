import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { authorText } from '../../client/text/data/author-texts.ts';
import { selectionWords } from '../../client/text/data/command-words.ts';
import {
  type KubernetesUsage,
  type Ranking,
  type Selection,
  type TopDocument,
  type TopOrder,
  topOrders,
  type Usage,
} from '../../client/text/data/documents.ts';
import type { SlowRequests } from '../../client/text/data/slow-requests-document.ts';
import { totalsText } from '../../client/text/data/value-texts.ts';
import { shortTime } from '../../client/text/spans.ts';
import { ancestorsOf, rateColumns, stateText, usageColumns } from '../model/data.ts';
import { dataLink } from '../model/route.ts';
import { bytes, clock, plural } from '../model/time.ts';
import type { TenantDocument } from '../model/types.ts';
import { type DataState, useData } from '../use-data.ts';
import { Caveats, DataTable, Pending, type Row, SelectionFields, ShowMore } from './data-parts.tsx';
import { useCommand } from './dialog.tsx';
import { Code, Panel } from './parts.tsx';

const periods = [
  ['5 minutes', 300],
  ['1 hour', 3_600],
  ['6 hours', 21_600],
] as const;

interface InsightsProps {
  readonly tenant: TenantDocument;
  readonly selection: Selection;
}

/** What `nanny top` shows. Prefixes and namespaces link to their own part of it, and keys to their history. */
export function Insights({ tenant, selection }: InsightsProps) {
  const { tenantId } = tenant;
  const [periodSeconds, setPeriod] = useState(300);
  const [sort, setSort] = useState<TopOrder>('size');
  const [limit, setLimit] = useState(10);
  const [round, setRound] = useState(0);
  const top = useData(tenant, 'top', { ...selection, periodSeconds, sort, limit }, round);
  const slow = useData(tenant, 'slow', { prefix: selection.prefix, periodSeconds, limit }, round);
  const command = useCommand();
  const words = ['--period', `${periodSeconds / 60}m`, '--sort', sort, '--limit', String(limit)];
  const show = (next: Selection) => {
    const link = dataLink(tenantId, 'insights', next);
    if (link === dataLink(tenantId, 'insights', selection)) setRound(round + 1);
    else location.hash = link;
  };
  return (
    <div class="data-tab insights">
      <Panel title="Keys and writes">
        <SelectionForm key={JSON.stringify(selection)} selection={selection} onSubmit={show}>
          <label class="field is-short">
            <span>Period</span>
            <select value={periodSeconds} onChange={(event) => setPeriod(Number(event.currentTarget.value))}>
              {periods.map(([title, seconds]) => (
                <option key={title} value={seconds}>
                  {title}
                </option>
              ))}
            </select>
          </label>
          <label class="field is-short">
            <span>Sort by</span>
            <select value={sort} onChange={(event) => setSort(event.currentTarget.value as TopOrder)}>
              {topOrders.map((order) => (
                <option key={order}>{order}</option>
              ))}
            </select>
          </label>
        </SelectionForm>
        <Pending state={top} doing="Reading the backups" />
        {top.data && <Summary top={top.data} selection={selection} />}
      </Panel>
      {top.data && <Rankings top={top.data} selection={selection} limit={limit} onLimit={setLimit} />}
      <Slow state={slow} limit={limit} onLimit={setLimit} />
      <Code text={command(['top', tenantId, ...selectionWords(selection), ...words])} what="the command" />
    </div>
  );
}

function SelectionForm(props: {
  readonly selection: Selection;
  readonly onSubmit: (selection: Selection) => void;
  readonly children: ComponentChildren;
}) {
  const [typed, setTyped] = useState(props.selection);
  const submit = (event: Event) => {
    event.preventDefault();
    props.onSubmit(typed);
  };
  return (
    <form class="inline" onSubmit={submit}>
      <SelectionFields value={typed} onChange={setTyped} />
      {props.children}
      <button type="submit">Refresh</button>
    </form>
  );
}

function Summary({ top, selection }: { readonly top: TopDocument; readonly selection: Selection }) {
  const { tenantId, total, period } = top;
  const { namespace, etcdPrefix } = selection;
  const totals = totalsText(top, (at) => clock(at, Date.now()));
  return (
    <>
      <nav class="path" aria-label="Selected keys">
        <a href={dataLink(tenantId, 'insights', { etcdPrefix })}>All keys</a>
        {namespace ? (
          <span>namespace {namespace}</span>
        ) : (
          ancestorsOf(top.prefix).map(({ segment, prefix }) => (
            <a key={prefix} href={dataLink(tenantId, 'insights', { prefix, etcdPrefix })}>
              <code>{segment}</code>
            </a>
          ))
        )}
      </nav>
      <p>
        <b>
          {plural(total.keys, 'key')}: {bytes(total.liveBytes)} live, {bytes(total.historyBytes)} of history
        </b>{' '}
        at {stateText(top, Date.now())}. Rates and growth cover {plural(total.writes, 'write')} in the last{' '}
        {shortTime(period.seconds * 1_000)}.{' '}
        <a href={dataLink(tenantId, 'changes', selection)}>Show changes</a>
      </p>
      {totals && <p class="note">{totals}</p>}
      <Caveats of={top} />
    </>
  );
}

interface Limited {
  readonly limit: number;
  readonly onLimit: (limit: number) => void;
}

function Rankings({
  top,
  selection,
  ...limited
}: Limited & { readonly top: TopDocument; readonly selection: Selection }) {
  const { tenantId, kubernetes } = top;
  const { etcdPrefix } = selection;
  const link = (name: string, href: string) => (
    <a href={href}>
      <code>{name}</code>
    </a>
  );
  const prefix = (name: string) =>
    name === top.prefix ? (
      <>
        <code>{name}</code> <small>keys without a further separator</small>
      </>
    ) : (
      link(name, dataLink(tenantId, 'insights', { prefix: name, etcdPrefix }))
    );
  const namespace = (name: string) =>
    name === '' ? (
      <small>cluster-scoped</small>
    ) : (
      link(name, dataLink(tenantId, 'insights', { namespace: name, etcdPrefix }))
    );
  const key = (name: string) => link(name, dataLink(tenantId, 'changes', { ...selection, key: name }));
  const shared = { ...limited, total: top.total };
  return (
    <>
      <UsagePanel title="By prefix" noun="Prefix" ranking={top.prefixes} label={prefix} {...shared} />
      {kubernetes && (
        <>
          <UsagePanel
            title="By resource"
            noun="Resource"
            ranking={kubernetes.resources}
            label={(name) => <code>{name}</code>}
            {...shared}
          />
          <UsagePanel
            title="By namespace"
            noun="Namespace"
            ranking={kubernetes.namespaces}
            label={namespace}
            {...shared}
          />
        </>
      )}
      <UsagePanel
        title="Largest keys"
        noun="Key"
        ranking={{ items: top.largestKeys, more: 0 }}
        label={key}
        {...shared}
      />
      <UsagePanel
        title="Most written keys"
        noun="Key"
        ranking={{ items: top.mostWrittenKeys, more: 0 }}
        label={key}
        {...shared}
      />
      {top.authors.items.length > 0 && (
        <Panel title="By user">
          <RankedTable
            header={['User', ...Object.keys(rateColumns)]}
            rows={top.authors.items.map((usage) => ({
              name: authorText(usage.author),
              cells: Object.values(rateColumns).map((text) => text(usage)),
            }))}
            more={top.authors.more}
            {...limited}
          />
        </Panel>
      )}
    </>
  );
}

/** A narrow window shows this many rows of each table at first, because a row is tall there (data.css). */
const narrowRows = 3;

function RankedTable(
  props: Limited & {
    readonly header: readonly string[];
    readonly rows: readonly Row[];
    readonly more: number;
  },
) {
  const { header, rows, more, ...limited } = props;
  const [isLong, setLong] = useState(false);
  return (
    <div class={isLong || rows.length <= narrowRows ? 'ranking' : 'ranking is-short'}>
      <DataTable header={header} rows={rows} />
      <button type="button" class="quiet unfold" onClick={() => setLong(true)}>
        Show all {rows.length}
      </button>
      {more > 0 && <ShowMore text={`${more.toLocaleString('en')} more`} {...limited} />}
    </div>
  );
}

function UsagePanel(
  props: Limited & {
    readonly title: string;
    readonly noun: string;
    readonly ranking: Ranking<Usage & Partial<KubernetesUsage>>;
    readonly total: Usage;
    readonly label: (name: string) => ComponentChildren;
  },
) {
  const { title, noun, ranking, total, label, ...limited } = props;
  if (ranking.items.length === 0) return null;
  const columns = Object.entries(usageColumns).filter(([name]) => name !== 'Keys' || noun !== 'Key');
  const hasWriter = ranking.items.some(({ writer }) => writer);
  const sizeOf = ({ liveBytes, historyBytes }: Usage) => liveBytes + historyBytes;
  const rows = ranking.items.map((usage) => ({
    name: (
      <>
        {label(usage.name)}
        {noun !== 'Key' && (
          <meter value={sizeOf(usage)} max={Math.max(1, sizeOf(total))} aria-label="Share of the bytes" />
        )}
      </>
    ),
    cells: [...(hasWriter ? [usage.writer ?? '–'] : []), ...columns.map(([, text]) => text(usage))],
  }));
  return (
    <Panel title={title}>
      <RankedTable
        header={[noun, ...(hasWriter ? ['Likely writer'] : []), ...columns.map(([name]) => name)]}
        rows={rows}
        more={ranking.more}
        {...limited}
      />
    </Panel>
  );
}

function Slow({ state, ...limited }: Limited & { readonly state: DataState<SlowRequests> }) {
  const { data } = state;
  const rows = (data?.groups ?? []).map((group) => ({
    name: group.range === null ? <small>no key</small> : <code>{group.range}</code>,
    cells: [
      ...[group.kind, group.client, group.count.toLocaleString('en')],
      ...[shortTime(group.totalMs), shortTime(group.slowestMs), bytes(group.largestResponseBytes)],
    ],
  }));
  const period = data && <span class="note">Over 300 ms, since {clock(data.since, Date.now())}</span>;
  return (
    <Panel title="Slow requests" aside={period}>
      <Pending state={state} doing="Reading the logs" />
      {data && rows.length === 0 && <p class="note">etcd has logged no slow requests.</p>}
      {rows.length > 0 && (
        <RankedTable
          more={data!.more}
          {...limited}
          header={['Range', 'Kind', 'Client', 'Count', 'Total', 'Slowest', 'Response']}
          rows={rows}
        />
      )}
      {data?.isComplete === false && <p class="note">Only the newest part of the logs was searched.</p>}
    </Panel>
  );
}
