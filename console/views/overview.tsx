import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import { waitingText } from '../../lambdas/text/queue.ts';
import { shortTime } from '../../lambdas/text/spans.ts';
import { alarmsText, firingAlarms, usageText } from '../../lambdas/text/usage.ts';
import { closedZoneNote } from '../../lambdas/text/zones.ts';
import { type Action, cancelOperation, replaceMember } from '../model/actions.ts';
import { dotOf } from '../model/fleet.ts';
import { conditionText, messageText, withoutCaller } from '../model/message.ts';
import { refusalOf } from '../model/requests.ts';
import { logsLink, tenantLink } from '../model/route.ts';
import { conditionsOf, expectedMs, kindTitle, memberState, stepTitle, zonesOf } from '../model/tenant.ts';
import type {
  MemberDocument,
  Operation,
  OperationStep,
  TenantDetails,
  TenantDocument,
} from '../model/types.ts';
import { Chaos } from './chaos.tsx';
import { AboutContext, TenantActionDialog } from './dialog.tsx';
import { Icon, type IconName } from './icon.tsx';
import { Callers, Panel, When } from './parts.tsx';
import { RecentEvents } from './timeline.tsx';

interface OverviewProps extends TenantDetails {
  readonly now: number;
  readonly onChanged: () => void;
}

export function Overview({ tenant, operations, now, onChanged }: OverviewProps) {
  const about = useContext(AboutContext);
  const [action, setAction] = useState<Action>();
  return (
    <div class="overview">
      <div class="stack">
        {(tenant.queued || tenant.closedZone) && (
          <Panel title="Zones and queue">
            {tenant.closedZone && <p>{closedZoneNote(tenant.closedZone)}</p>}
            {tenant.queued && <p>{waitingText(tenant.queued, now)}</p>}
          </Panel>
        )}
        <Database tenant={tenant} now={now} />
        <Zones tenant={tenant} now={now} onReplace={(member) => setAction(replaceMember(member))} />
        {about?.isLocal && <Chaos tenant={tenant} onChanged={onChanged} />}
        <Operations tenant={tenant} operations={operations} now={now} onCancel={setAction} />
        <Conditions tenant={tenant} now={now} />
      </div>
      <RecentEvents tenantId={tenant.tenantId} now={now} />
      {action && (
        <TenantActionDialog
          action={action}
          tenant={tenant}
          fields={action.fields?.({ tenant, versions: undefined }) ?? []}
          onDone={() => {
            setAction(undefined);
            onChanged();
          }}
        />
      )}
    </div>
  );
}

function Database({ tenant, now }: { readonly tenant: TenantDocument; readonly now: number }) {
  const { usage } = tenant;
  const measured = usage && (
    <small class="note">
      measured <When at={usage.at} now={now} />
    </small>
  );
  return (
    <Panel title="Database" aside={measured}>
      <dl class="database">
        <div>
          <dt>Size and quota</dt>
          <dd>
            {usage ? (
              <a href={tenantLink(tenant.tenantId, 'insights')}>{usageText(usage)}</a>
            ) : (
              'not measured'
            )}
            {usage && <progress value={usage.sizeBytes} max={usage.quotaBytes} aria-label="Quota used" />}
          </dd>
        </div>
        <div>
          <dt>Revision</dt>
          <dd>{(usage ?? tenant.hibernated)?.revision.toLocaleString('en') ?? 'unknown'}</dd>
        </div>
        <div>
          <dt>Alarms</dt>
          <dd class={firingAlarms(tenant).length > 0 ? 'invalid' : ''}>{alarmsText(tenant)}</dd>
        </div>
      </dl>
      {tenant.memoryKill && (
        <p class="invalid">
          {tenant.memoryKill.member}, <When at={tenant.memoryKill.at} now={now} />: {tenant.memoryKill.reason}
        </p>
      )}
    </Panel>
  );
}

function Zones(props: {
  readonly tenant: TenantDocument;
  readonly now: number;
  readonly onReplace: (member: string) => void;
}) {
  const { tenant, now, onReplace } = props;
  const knownZones = useRef(new Set<string>());
  const zones = zonesOf(tenant, knownZones.current);
  useEffect(() => {
    for (const { zone } of zones) knownZones.current.add(zone);
  });
  return (
    <section class="zones" aria-label="Members by zone">
      {zones.map(({ zone, members }) => (
        <div key={zone} class="zone">
          <h2>{zone}</h2>
          {members.length === 0 && <p class="vacant">No members in this zone</p>}
          {members.map((member) => (
            <Member key={member.name} tenant={tenant} member={member} now={now} onReplace={onReplace} />
          ))}
        </div>
      ))}
      {zones.length === 0 && <p class="empty">No members are running.</p>}
    </section>
  );
}

function Member(props: {
  readonly tenant: TenantDocument;
  readonly member: MemberDocument;
  readonly now: number;
  readonly onReplace: (member: string) => void;
}) {
  const { tenant, member, now, onReplace } = props;
  const refusal = refusalOf(tenant, 'replace');
  const { name, version, seenAt, made, replaceRequested, retirement, isLeader } = member;
  const { is } = dotOf(member);
  return (
    <article class={`member is-${is}`} aria-label={`Member ${name}`}>
      <header>
        <Icon name={is} />
        <h3>{name}</h3>
        {isLeader && (
          <span class="leader">
            <Icon name="leader" />
            Leader
          </span>
        )}
      </header>
      <p>{memberState(member)}</p>
      <p class="facts">
        etcd {version ?? made?.version ?? '…'} · {made?.size ?? '…'}
        {seenAt && (
          <>
            {' '}
            · seen <When at={seenAt} now={now} />
          </>
        )}
      </p>
      {replaceRequested !== null && <p class="facts">Being replaced: {replaceRequested}</p>}
      {retirement && (
        <p class="facts">
          AWS retires its task <When at={retirement.date} now={now} />
        </p>
      )}
      <p class="member-actions">
        <a href={logsLink(tenant.tenantId, name)} aria-label={`Logs of ${name}`}>
          Logs
        </a>
        {member.role === 'voting' && (
          <button
            type="button"
            class="quiet"
            disabled={Boolean(refusal)}
            title={refusal}
            onClick={() => onReplace(name)}
            aria-label={`Replace ${name}`}
          >
            Replace
          </button>
        )}
      </p>
    </article>
  );
}

const outcomeIcons: Readonly<Record<OperationStep['outcome'], IconName>> = {
  running: 'updating',
  done: 'healthy',
  failed: 'unhealthy',
  refused: 'attention',
};

function Operations(props: {
  readonly tenant: TenantDocument;
  readonly operations: readonly Operation[];
  readonly now: number;
  readonly onCancel: (action: Action) => void;
}) {
  const { tenant, operations, now, onCancel } = props;
  const running = operations.filter(({ endedAt }) => endedAt === undefined);
  const ended = operations
    .filter(({ endedAt }) => endedAt !== undefined)
    .slice(0, running.length > 0 ? 2 : 4);
  const repair = tenant.remediation?.operationId;
  if (operations.length === 0) return null;
  return (
    <Panel title="Operations">
      {running.map((operation) => (
        <Running
          key={operation.operationId}
          operation={operation}
          history={operations}
          refusal={refusalOf(tenant, { cancel: operation.operationId })}
          now={now}
          onCancel={operation.operationId === repair ? undefined : onCancel}
        />
      ))}
      {ended.map((operation) => (
        <details key={operation.operationId} class="operation">
          <summary>
            <Icon name={operation.state === 'succeeded' ? 'healthy' : 'unhealthy'} />
            <b>{kindTitle(operation.kind)}</b>
            <span>
              {operation.state}, took{' '}
              {shortTime(Date.parse(operation.endedAt ?? '') - Date.parse(operation.createdAt))}
            </span>
            <When at={operation.endedAt ?? operation.createdAt} now={now} />
          </summary>
          <p>
            {messageText(withoutCaller(operation.message, operation))} <Callers of={operation} />
          </p>
          <Steps steps={operation.steps} now={now} />
        </details>
      ))}
    </Panel>
  );
}

function Running(props: {
  readonly operation: Operation;
  readonly history: readonly Operation[];
  readonly refusal: string | undefined;
  readonly now: number;
  readonly onCancel: ((action: Action) => void) | undefined;
}) {
  const { operation, history, refusal, now, onCancel } = props;
  const { kind, operationId, createdAt, message, steps } = operation;
  const elapsed = Math.max(0, now - Date.parse(createdAt));
  const expected = expectedMs(kind, history);
  return (
    <article class="operation is-running" aria-label={`${kindTitle(kind)}, in progress`}>
      <header>
        <Icon name="updating" />
        <b>{kindTitle(kind)}</b>
        <span>
          running for {shortTime(elapsed)}
          {expected !== undefined && `, usually takes ${shortTime(expected)}`}
        </span>
        {onCancel && (
          <button
            type="button"
            class="quiet"
            disabled={Boolean(refusal)}
            title={refusal}
            onClick={() => onCancel(cancelOperation(operationId, kind))}
          >
            Cancel
          </button>
        )}
      </header>
      {expected !== undefined && (
        <progress value={Math.min(elapsed, expected)} max={expected} aria-label="Estimated progress" />
      )}
      <p>
        {messageText(withoutCaller(message, operation))} <Callers of={operation} />
      </p>
      <Steps steps={steps} now={now} />
    </article>
  );
}

const Steps = ({ steps, now }: { readonly steps: readonly OperationStep[]; readonly now: number }) => (
  <ol class="steps">
    {steps.slice(-12).map(({ name, detail, startedAt, endedAt, outcome }) => (
      <li key={`${startedAt}${name}`}>
        <Icon name={outcomeIcons[outcome]} />
        <span>
          {stepTitle(name)}
          {detail && <small> {messageText(detail)}</small>}
        </span>
        <small>{shortTime((endedAt ? Date.parse(endedAt) : now) - Date.parse(startedAt))}</small>
      </li>
    ))}
  </ol>
);

const markTexts = { healthy: 'yes', unhealthy: 'no', unknown: 'unknown', 'not-applicable': 'not applicable' };

const Conditions = ({ tenant, now }: { readonly tenant: TenantDocument; readonly now: number }) => (
  <Panel title="Conditions">
    <ul class="conditions">
      {conditionsOf(tenant).map(({ type, title, mark, message, since }) => (
        <li key={type} class={`is-${mark}`}>
          <Icon name={mark} />
          <div>
            <b>{title}</b>
            <span class={mark === 'not-applicable' ? 'note' : 'visually-hidden'}>: {markTexts[mark]}</span>
            <p>{conditionText(message, now)}</p>
          </div>
          <small>
            <When at={since} now={now} />
          </small>
        </li>
      ))}
    </ul>
  </Panel>
);
