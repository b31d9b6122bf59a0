import { useMemo } from 'preact/hooks';
import { api } from '../client.ts';
import { usePoll } from '../hooks.ts';
import { linesOf, memberCharts, membersIn, stepOf, summaryOf } from '../model/member-metrics.ts';
import { type Period, spanning } from '../model/metrics.ts';
import type { MemberMetricsPage, MemberSample } from '../model/types.ts';
import { Chart, lineColours } from './chart.tsx';
import { ErrorMessage } from './parts.tsx';

async function readSamples(tenantId: string, minutes: number): Promise<MemberSample[]> {
  const query = {
    step: `${stepOf(minutes)}` as const,
    since: new Date(Date.now() - minutes * 60_000).toISOString(),
  };
  const pages: MemberMetricsPage[] = [];
  do {
    const cursor = pages.at(-1)?.cursor;
    pages.push(
      await api.call('getMemberMetrics', { tenantId, query: { ...query, ...(cursor && { cursor }) } }),
    );
  } while (pages.at(-1)?.cursor !== undefined);
  return pages.flatMap(({ items }) => items);
}

/** Charts with one line for each member that ran in the period. */
export function MemberMetrics({
  tenantId,
  minutes,
  period,
}: {
  readonly tenantId: string;
  readonly minutes: number;
  readonly period: Period;
}) {
  const step = stepOf(minutes);
  // Reads of CloudWatch Logs are limited for the whole account, so the page polls no faster than samples arrive.
  const { data, problem } = usePoll(`members ${tenantId} ${minutes}`, () => readSamples(tenantId, minutes), {
    minMs: step * 1_000,
    maxMs: step * 1_000,
  });
  const { lines, charts } = useMemo(() => {
    const samples = data ?? [];
    const members = membersIn(samples);
    return {
      lines: members.map((name, index) => ({ name, colour: lineColours[index % lineColours.length]! })),
      charts: memberCharts.map((chart) => ({
        title: chart.title,
        format: chart.format,
        summary: summaryOf(samples, chart),
        data: spanning(linesOf(samples, members, chart.metric, step), period),
      })),
    };
  }, [data, step, period]);
  return (
    <section aria-label="Metrics by member">
      <header>
        <h2>Members</h2>
        <ul class="legend" aria-label="Members in the charts">
          {lines.map(({ name, colour }) => (
            <li key={name}>
              <i style={{ background: `var(${colour})` }} />
              {name}
            </li>
          ))}
        </ul>
        <p class="note">
          {step === 10
            ? 'Each point covers 10 seconds.'
            : 'Each point is the busiest 10 seconds of 5 minutes.'}{' '}
          Two reads per second on each member come from its nanny.
        </p>
      </header>
      {problem && <ErrorMessage>{problem}</ErrorMessage>}
      {data === undefined && !problem && <p class="empty">Loading…</p>}
      {data?.length === 0 && (
        <p class="empty">
          No member has reported metrics in this period. A new member does so within{' '}
          {step === 10 ? '20 seconds' : '5 minutes'}.
        </p>
      )}
      {lines.length > 0 && (
        <div class="charts">
          {charts.map((chart) => (
            <Chart key={chart.title} {...chart} lines={lines} />
          ))}
        </div>
      )}
    </section>
  );
}
