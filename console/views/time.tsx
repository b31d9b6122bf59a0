import { useEffect, useState } from 'preact/hooks';
import { describeGap } from '../../lambdas/text/gaps.ts';
import { shortTime } from '../../lambdas/text/spans.ts';
import { ask } from '../client.ts';
import { usePoll, useSize } from '../hooks.ts';
import { planRestore } from '../model/actions.ts';
import { namePattern } from '../model/fields.ts';
import { clock, bytes as inBytes, plural } from '../model/time.ts';
import { momentOf, placeOf, type TimeLine, ticksOf, timeLineOf } from '../model/time-line.ts';
import type { BackupList, Estimate } from '../model/types.ts';
import { ActionDialog } from './dialog.tsx';
import { Icon } from './icon.tsx';
import { Panel, Problem } from './parts.tsx';

const spans = [
  ['15 min', 0.25],
  ['1 hour', 1],
  ['1 day', 24],
  ['All', undefined],
] as const;

/** Backups, the change stream and proofs on one line; any second of it can be looked at and restored. */
export function Time({ tenantId, now }: { readonly tenantId: string; readonly now: number }) {
  const { data, problem } = usePoll(
    `backups ${tenantId}`,
    () => ask<BackupList>('GET', `/v1/tenants/${tenantId}/backups`),
    { leastMs: 3_000, mostMs: 15_000 },
  );
  const [hours, setHours] = useState<number | undefined>(1);
  const [at, setAt] = useState<number>();
  if (data === undefined) return problem ? <Problem>{problem}</Problem> : <p class="empty">Reading …</p>;
  const line = timeLineOf(data, now, hours);
  const chosen = at ?? line.restorable?.to ?? line.points.at(-1)?.at ?? now;
  return (
    <div class="time">
      <Panel
        title="What can be restored"
        aside={
          <fieldset class="spans">
            <legend class="unseen">Time shown</legend>
            {spans.map(([title, each]) => (
              <button key={title} type="button" aria-pressed={each === hours} onClick={() => setHours(each)}>
                {title}
              </button>
            ))}
          </fieldset>
        }
      >
        <Summary list={data} now={now} />
        <Line line={line} at={chosen} now={now} onPick={setAt} />
        <Pick line={line} at={chosen} now={now} onPick={setAt} />
      </Panel>
      <Then tenantId={tenantId} line={line} at={chosen} now={now} />
      <Backups list={data} now={now} onPick={setAt} />
    </div>
  );
}

const Summary = ({ list, now }: { readonly list: BackupList; readonly now: number }) => {
  const { restorable, gaps = [], rpoSeconds, trouble, nextFullAt } = list;
  return (
    <p>
      {restorable
        ? `Every second from ${clock(restorable.from, now)} to ${clock(restorable.until, now)}${gaps.length > 0 ? ', except for the gaps' : ''}. `
        : 'Only the full backups, and nothing between them. '}
      {gaps.map((gap) => (
        <b key={gap.since}>Gap from {describeGap(gap, (at) => clock(at, now))}. </b>
      ))}
      {rpoSeconds !== null &&
        `With every member lost at once, ${plural(rpoSeconds, 'second')} of writes would be gone. `}
      {nextFullAt && `The next full backup comes at ${clock(nextFullAt, now)}. `}
      {trouble && <b>Trouble: {trouble}</b>}
    </p>
  );
};

interface LineProps {
  readonly line: TimeLine;
  readonly at: number;
  readonly now: number;
  readonly onPick: (at: number) => void;
}

const second = (at: number): number => Math.round(at / 1_000) * 1_000;
const [top, low, edge] = [34, 66, 12];

function Line({ line, at, now, onPick }: LineProps) {
  const { ref, width } = useSize<SVGSVGElement>();
  const x = (time: number) => edge + placeOf(line, time) * Math.max(0, width - 2 * edge);
  const pick = (event: PointerEvent) => {
    if (event.type === 'pointermove' && event.buttons === 0) return;
    const { left } = ref.current!.getBoundingClientRect();
    const place = Math.min(1, Math.max(0, (event.clientX - left - edge) / (width - 2 * edge)));
    onPick(second(line.from + place * (line.to - line.from)));
  };
  const { restorable, points } = line;
  return (
    <svg class="line" ref={ref} height="104" onPointerDown={pick} onPointerMove={pick} aria-hidden="true">
      {restorable && (
        <rect
          class="stream"
          x={x(restorable.from)}
          width={Math.max(2, x(restorable.to) - x(restorable.from))}
          y={low - 5}
          height="10"
          rx="5"
        />
      )}
      {line.gaps.map(({ from, to }) => (
        <rect
          key={from}
          class="gap"
          x={x(from)}
          width={Math.max(2, x(to) - x(from))}
          y={low - 5}
          height="10"
        />
      ))}
      {ticksOf(line, Math.max(2, Math.floor(width / 110))).map((tick) => (
        <g key={tick} class="tick">
          <path d={`M${x(tick)} ${low + 10}v5`} />
          <text x={x(tick)} y={low + 30}>
            {clock(tick, now).replace(/:00$/, '')}
          </text>
        </g>
      ))}
      {points.map(({ backupId, at: taken, is, says }) => (
        <g key={backupId} class={`point is-${is}`} transform={`translate(${x(taken)} ${top})`}>
          <title>{says}</title>
          <path d="M0 6v20" />
          {is === 'damaged' ? (
            <path d="M-5-5 5 5M5-5-5 5" />
          ) : is === 'doubted' ? (
            <path d="M0-7 7 5H-7Z" />
          ) : (
            <circle r="6.5" />
          )}
          {is === 'proven' && <path class="check" d="M-3 0-1 2.4 3.2-2.4" />}
        </g>
      ))}
      <path class="cursor" d={`M${x(at)} 6V${low + 14}`} />
    </svg>
  );
}

/** The browser's own field for a moment takes local time without a zone. */
const forField = (at: number): string =>
  new Date(at - new Date(at).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);

const Pick = ({ line, at, now, onPick }: LineProps) => (
  <div class="pick">
    <input
      type="range"
      aria-label="Moment"
      aria-valuetext={clock(at, now)}
      min={second(line.from)}
      max={second(line.to)}
      step={1_000}
      value={at}
      onInput={(event) => onPick(Number(event.currentTarget.value))}
    />
    <label class="field">
      <span>Moment</span>
      <input
        type="datetime-local"
        step={1}
        value={forField(at)}
        onChange={(event) => {
          const given = Date.parse(event.currentTarget.value);
          if (!Number.isNaN(given)) onPick(given);
        }}
      />
    </label>
    {[
      ['−1 min', -60_000],
      ['−1 s', -1_000],
      ['+1 s', 1_000],
      ['+1 min', 60_000],
    ].map(([title, ms]) => (
      <button key={title} type="button" onClick={() => onPick(Math.min(now, at + Number(ms)))}>
        {title}
      </button>
    ))}
  </div>
);

const settleMs = 400;

/** What a restore of this moment would bring and lose: asked of the API, which looks at the bucket and the living cluster. */
function Then({
  tenantId,
  line,
  at,
  now,
}: {
  readonly tenantId: string;
  readonly line: TimeLine;
  readonly at: number;
  readonly now: number;
}) {
  const [answer, setAnswer] = useState<{ at: number; estimate?: Estimate; problem?: string }>();
  const [into, setInto] = useState<'new' | 'same'>();
  const moment = momentOf(line, at, now);
  const to = new Date(at).toISOString();
  useEffect(() => {
    if (!moment.isPossible) return;
    const timer = setTimeout(async () => {
      const { call } = planRestore(tenantId, to, '', true);
      try {
        const { estimate } = await ask<{ estimate: Estimate }>('POST', call.path, { body: call.body });
        setAnswer({ at, estimate });
      } catch (error) {
        setAnswer({ at, problem: (error as Error).message });
      }
    }, settleMs);
    return () => clearTimeout(timer);
  }, [tenantId, to, at, moment.isPossible]);
  const estimate = answer?.at === at ? answer.estimate : undefined;
  return (
    <Panel title={`A restore of ${clock(at, now)}`} class="then">
      <p>{moment.says}</p>
      {answer?.at === at && answer.problem && <Problem>{answer.problem}</Problem>}
      {moment.isPossible && answer?.at !== at && <p role="status">Asking what this restore would bring …</p>}
      <div role="status">{estimate && <Brings estimate={estimate} now={now} />}</div>
      <p class="choices">
        <button type="button" class="main" disabled={!estimate} onClick={() => setInto('new')}>
          Restore into a new tenant
        </button>
        <button type="button" class="grave" disabled={!estimate} onClick={() => setInto('same')}>
          Restore this tenant in place
        </button>
      </p>
      {into === 'new' && (
        <ActionDialog
          title="Restore into a new tenant"
          says={`"${tenantId}" is not touched. The new tenant has what it had at ${clock(at, now)}.`}
          fields={[{ name: 'into', label: 'Name of the new tenant', kind: 'text', pattern: namePattern }]}
          plan={({ into: name = '' }) => planRestore(tenantId, to, name || 'NEW')}
          onDone={(isDone) => {
            setInto(undefined);
            if (isDone) location.hash = '#/';
          }}
        />
      )}
      {into === 'same' && (
        <ActionDialog
          title="Restore in place"
          says={`Everything that was written after ${clock(estimate?.lost?.since ?? at, now)} is lost: ${plural(estimate?.lost?.revisions ?? 0, 'revision')}. Clients are cut off while it happens.`}
          name={tenantId}
          fields={[]}
          plan={() => planRestore(tenantId, to, '')}
          onDone={(isDone) => {
            setInto(undefined);
            if (isDone) location.hash = `#/${tenantId}`;
          }}
        />
      )}
    </Panel>
  );
}

const Brings = ({ estimate, now }: { readonly estimate: Estimate; readonly now: number }) => {
  const { revision, coveredUntil, bytes, seconds, lost, gap, doubt, shortfallSeconds } = estimate;
  return (
    <dl>
      <div>
        <dt>Brings</dt>
        <dd>
          Revision {revision.toLocaleString('en')}: everything that was written before{' '}
          {clock(coveredUntil, now)}
          {shortfallSeconds && (
            <b>. Writes of the last {shortfallSeconds} s before the chosen time may be missing.</b>
          )}
        </dd>
      </div>
      {lost && (
        <div>
          <dt>In place, it loses</dt>
          <dd>
            {lost.revisions === 0
              ? 'Nothing'
              : `${lost.revisions.toLocaleString('en')} revisions, written since ${clock(lost.since, now)}`}
          </dd>
        </div>
      )}
      <div>
        <dt>Takes</dt>
        <dd>
          About {shortTime(seconds * 1_000)}, for {inBytes(bytes)}
        </dd>
      </div>
      {gap && (
        <div>
          <dt>Missing</dt>
          <dd>
            Revisions {gap.from} to {gap.to} are damaged or gone; the restore ends before them.
          </dd>
        </div>
      )}
      {doubt && (
        <div>
          <dt>In doubt</dt>
          <dd>{doubt}</dd>
        </div>
      )}
    </dl>
  );
};

const Backups = ({
  list,
  now,
  onPick,
}: {
  readonly list: BackupList;
  readonly now: number;
  readonly onPick: (at: number) => void;
}) => (
  <Panel title="Full backups" class="backups">
    {list.backups.length === 0 && <p class="empty">There is none yet.</p>}
    <ul>
      {list.backups.slice(0, 50).map(({ backupId, contentAt, revision, bytes, reason, proof, damaged }) => (
        <li key={backupId}>
          <button
            type="button"
            class="quiet"
            onClick={() => onPick(Math.ceil(Date.parse(contentAt) / 1_000) * 1_000)}
          >
            {clock(contentAt, now)}
          </button>
          <span>
            revision {revision.toLocaleString('en')}, {inBytes(bytes)}, {reason}
          </span>
          {(damaged || proof) && (
            <span class={`state ${damaged ? 'is-ill' : ''}`}>
              <Icon name={damaged ? 'ill' : 'well'} />
              {damaged
                ? `Damaged: ${damaged.problem}`
                : `Proven: ${plural(proof?.keys ?? 0, 'key')} compared`}
            </span>
          )}
        </li>
      ))}
    </ul>
  </Panel>
);
