import { oneLine } from '../../contracts/api/plain-text.ts';
import type { Log } from '../../contracts/lib/log.ts';
import { controllerOf } from '../engine/activity-of.ts';
import type { Clock, Ids } from '../engine/ports/clock.ts';
import type { MetricSink } from '../engine/ports/metrics.ts';
import type { TenantStore } from '../engine/ports/tenant-store.ts';
import { withCallers } from '../features/1-cluster/operations/callers.ts';
import { controlPlane, type Operation, type OperationStep, type TimelineEvent } from '../model/operation.ts';
import type { RestoreReport } from '../model/record/restore-source.ts';
import type { TenantRecord } from '../model/record/tenant.ts';

/**
 * The maximum number of steps kept per operation. The first half is never dropped, so that the beginning stays visible.
 */
const stepsKept = 200;
/**
 * The maximum length of one text. AWS refuses items above 400 KB, and 200 steps of this length use about half of that.
 */
const longestText = 1_000;

export interface JournalDeps {
  readonly store: Pick<TenantStore, 'getOperation' | 'putOperation' | 'appendEvent'>;
  readonly clock: Clock;
  readonly ids: Pick<Ids, 'ulid'>;
  readonly log: Log;
  readonly metrics?: Pick<MetricSink, 'fleet'>;
}

type EventKind = TimelineEvent['kind'];

/**
 * Writes the operation's steps and the tenant's timeline. Only changes are written: a repeated wait, failure or refusal
 * appears once. Writes happen in the background; a failed write is logged and never stops the work. Only `close` is
 * awaited and may fail.
 */
export interface Journal {
  /** Whether the record still has the operation that this journal writes about. If so, notes its further callers. */
  isOf(tenant: TenantRecord): boolean;
  /**
   * Another function has closed the operation and may have crashed before saving the record. The next step reopens it.
   */
  readonly wasClosed: boolean;
  done(name: string, detail: string, startedAt: Date, kind?: EventKind | 'none', member?: string): void;
  waiting(name: string, reason: string): void;
  isWaitingFor(name: string): boolean;
  /** For how long the operation has been in its current wait. */
  waitedMs(): number;
  failed(name: string, reason: string, startedAt: Date): void;
  refused(name: string, rule: string, reason: string): void;
  event(kind: EventKind, message: string, more?: Partial<Pick<TimelineEvent, 'rule' | 'member'>>): void;
  /** Changes the kind of the operation: a repair turned out to be a recovery. */
  retitle(kind: Operation['kind']): void;
  /** Ends the operation; harmless to repeat. */
  close(state: 'succeeded' | 'failed', message: string, report?: RestoreReport): Promise<void>;
  /**
   * Counts a failed operation in CloudWatch. Several reconciles may close it, but only the one that removed it from the
   * record counts it.
   */
  countFailure(): void;
  flush(): Promise<void>;
}

export async function openJournal(
  deps: JournalDeps,
  tenant: TenantRecord,
  operationOf: (tenant: TenantRecord) => TenantRecord['operation'] = currentOperation,
): Promise<Journal> {
  const { tenantId } = tenant;
  const now = (): string => deps.clock.now().toISOString();
  const current = operationOf(tenant);
  const operationId = current?.operationId;
  let operation = current && (await load(deps, tenant, current));
  const wasClosed = operation?.endedAt !== undefined;
  let pending: Promise<void> = Promise.resolve();

  const writeInBackground = (what: string, write: () => Promise<void>): void => {
    pending = pending.then(write).catch((error: unknown) => {
      deps.log.warn(`The ${what} of ${tenantId} could not be written; the work continues.`, {
        error: String(error),
      });
    });
  };
  const event: Journal['event'] = (kind, message, more = {}) => {
    const line = {
      eventId: deps.ids.ulid(),
      tenantId,
      at: now(),
      kind,
      message: truncated(message),
      requestedBy: operation?.requestedBy ?? controlPlane,
      ...(operation?.alsoRequestedBy && { alsoRequestedBy: operation.alsoRequestedBy }),
      ...more,
    };
    writeInBackground('timeline', () =>
      deps.store.appendEvent({ ...line, ...(operationId !== undefined && { operationId }) }),
    );
  };
  let closed = false;
  const update = (message: string, steps: OperationStep[]): void => {
    // A failure after the end (a lost response) must not reopen the operation, because no function would close it
    // again.
    if (operation === undefined || closed) return;
    const { endedAt, ...open } = operation;
    const next: Operation = { ...open, state: 'running', message, updatedAt: now(), steps: trim(steps) };
    operation = next;
    writeInBackground('operation', () =>
      deps.store.putOperation(next, { opensAgain: endedAt !== undefined }),
    );
  };
  const steps = (): OperationStep[] => operation?.steps ?? [];
  const last = (): OperationStep | undefined => steps().at(-1);

  return {
    isOf(newest) {
      const entry = operationOf(newest);
      if (entry?.operationId !== operationId) return false;
      operation &&= withCallers(operation, entry?.callers);
      return true;
    },
    wasClosed,
    event,
    done(name, text, startedAt, kind = 'done', member) {
      const detail = truncated(text);
      const before = steps().findLast((entry) => !isWait(entry));
      // The same step was repeated because its effect is not visible yet. One entry is enough.
      const same = before?.outcome === 'done' && before.name === name && before.detail === detail;
      if (same && isRecent(before, deps.clock.now())) return;
      const entry = { name, detail, startedAt: startedAt.toISOString(), endedAt: now() };
      update(detail, [...ended(steps(), now()), { ...entry, outcome: 'done' }]);
      if (kind !== 'none') event(kind, detail, member === undefined ? {} : { member });
    },
    waiting(name, text) {
      const reason = truncated(text);
      const running = last();
      if (running?.outcome === 'failed' || running?.outcome === 'refused') {
        if (operation?.message !== reason) update(reason, steps());
      } else if (running?.outcome === 'running' && running.name === name) {
        if (running.detail !== reason)
          update(reason, [...steps().slice(0, -1), { ...running, detail: reason }]);
      } else {
        const entry = { name, detail: reason, startedAt: now(), outcome: 'running' as const };
        update(reason, [...ended(steps(), now()), entry]);
      }
    },
    isWaitingFor: (name) => last()?.outcome === 'running' && last()?.name === name,
    waitedMs() {
      const wait = last();
      return wait?.outcome === 'running' ? deps.clock.now().getTime() - Date.parse(wait.startedAt) : 0;
    },
    failed(name, text, startedAt) {
      const reason = truncated(text);
      const before = last();
      if (before?.outcome === 'failed' && before.name === name && before.detail === reason) {
        update(reason, [...steps().slice(0, -1), { ...before, endedAt: now() }]);
        return;
      }
      const entry = { name, detail: reason, startedAt: startedAt.toISOString(), endedAt: now() };
      update(reason, [...ended(steps(), now()), { ...entry, outcome: 'failed' }]);
      event('seen', `${name} failed: ${reason}`);
    },
    refused(name, rule, text) {
      const reason = truncated(text);
      const before = last();
      if (before?.outcome === 'refused' && before.name === name && before.detail === reason) return;
      const entry = { name, detail: reason, startedAt: now(), endedAt: now() };
      update(`${rule}: ${reason}`, [...ended(steps(), now()), { ...entry, outcome: 'refused' }]);
      event('refused', `${name}: ${reason}`, { rule });
    },
    retitle(kind) {
      if (operation !== undefined) operation = { ...operation, kind };
    },
    async close(state, message, report) {
      await pending;
      if (operation === undefined) return;
      closed = true;
      const at = now();
      const closing = {
        state,
        message: truncated(message),
        updatedAt: at,
        endedAt: at,
        steps: ended(steps(), at),
      };
      const next: Operation = { ...operation, ...closing, ...(report && { report }) };
      operation = next;
      await deps.store.putOperation(next);
    },
    countFailure: () => deps.metrics?.fleet({ OperationsFailed: 1 }),
    flush: () => pending,
  };
}

/** The lease holder's operation. A repair takes precedence over the operation that it interrupts. */
export function currentOperation(tenant: TenantRecord): TenantRecord['operation'] {
  const { operation, remediation } = tenant;
  return remediation !== undefined && controllerOf(tenant) === 'remediate'
    ? { operationId: remediation.operationId, kind: remediation.kind, since: remediation.since }
    : operation;
}

/** Operations that the control plane starts itself, unless the API has stored one with a requester. */
const byItself: readonly Operation['kind'][] = ['remediate', 'recover', 'rotate-ca'];

/** Loads the operation, or creates it if the requester crashed before writing it. */
async function load(
  deps: JournalDeps,
  tenant: TenantRecord,
  { operationId, kind, callers }: NonNullable<TenantRecord['operation']>,
): Promise<Operation> {
  const stored = await deps.store.getOperation(tenant.tenantId, operationId);
  // A repair may turn out to be a recovery, or end in a resize.
  if (stored !== undefined) return { ...stored, kind };
  const at = deps.clock.now().toISOString();
  return {
    operationId,
    tenantId: tenant.tenantId,
    kind,
    state: 'running',
    requestedBy: callers?.[0] ?? (byItself.includes(kind) ? controlPlane : tenant.owner),
    createdAt: at,
    updatedAt: at,
    message: '',
    steps: [],
  };
}

/** Longer than ECS takes to show the effect of a call. */
const catchUpMs = 2 * 60_000;

/** Recognizes waits by the names that the plans give them. */
const isWait = ({ name }: OperationStep): boolean => name.startsWith('wait-for-') || name === 'fence';

const isRecent = ({ endedAt }: OperationStep, now: Date): boolean =>
  endedAt !== undefined && now.getTime() - Date.parse(endedAt) < catchUpMs;

const ended = (steps: OperationStep[], at: string): OperationStep[] =>
  steps.map((entry) => (entry.outcome === 'running' ? { ...entry, outcome: 'done', endedAt: at } : entry));

/** Some texts come from members and etcd and may quote a client, so they are also reduced to one line. */
const truncated = (raw: string): string => {
  const text = oneLine(raw);
  return text.length <= longestText ? text : `${text.slice(0, longestText - 1)}…`;
};

const trim = (steps: OperationStep[]): OperationStep[] =>
  steps.length <= stepsKept
    ? steps
    : [...steps.slice(0, stepsKept / 2), ...steps.slice(steps.length - stepsKept / 2)];

const nothing = (): undefined => undefined;

/** For a controller that has no operation and writes the timeline by itself. */
export const silentJournal: Journal = {
  ...{ done: nothing, waiting: nothing, failed: nothing, refused: nothing, event: nothing },
  ...{ retitle: nothing, countFailure: nothing, close: async () => undefined, flush: async () => undefined },
  isOf: () => true,
  wasClosed: false,
  isWaitingFor: () => false,
  waitedMs: () => 0,
};
