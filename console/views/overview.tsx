import { useContext, useEffect, useRef } from 'preact/hooks';
import { alarmsText, firingAlarms, usageText } from '../../client/text/usage.ts';
import { replaceMember } from '../model/actions.ts';
import { dotOf } from '../model/fleet.ts';
import { refusalOf } from '../model/requests.ts';
import { logsLink, tenantLink } from '../model/route.ts';
import { summaryOf } from '../model/summary/summary.ts';
import { memberState, zonesOf } from '../model/tenant.ts';
import { bytes } from '../model/time.ts';
import type { MemberDocument, TenantDetails, TenantDocument } from '../model/types.ts';
import { ActionButton } from './actions.tsx';
import { Chaos } from './chaos.tsx';
import { Conditions } from './conditions.tsx';
import { AboutContext } from './dialog.tsx';
import { Icon } from './icon.tsx';
import { Operations } from './operations.tsx';
import { Code, Panel, When } from './parts.tsx';
import { RefusedClients } from './refused-clients.tsx';
import { Answers } from './summary.tsx';
import { RecentEvents } from './timeline.tsx';

interface OverviewProps {
  readonly details: TenantDetails;
  readonly isOutdated: boolean;
  readonly now: number;
  readonly onChanged: () => void;
}

export function Overview({ details, isOutdated, now, onChanged }: OverviewProps) {
  const about = useContext(AboutContext);
  const { tenant } = details;
  const summary = summaryOf(details, now, isOutdated);
  return (
    <div class="overview">
      <Answers summary={summary} details={details} now={now} />
      <div class="stack">
        <Zones tenant={tenant} now={now} />
        <Conditions conditions={summary.conditions} now={now} />
        <RefusedClients tenant={tenant} now={now} />
        {about?.isLocal && <Chaos tenant={tenant} onChanged={onChanged} />}
        <Operations {...details} now={now} />
      </div>
      <div class="stack">
        <Endpoint tenant={tenant} />
        <Database tenant={tenant} now={now} />
        <RecentEvents tenantId={tenant.tenantId} now={now} />
      </div>
    </div>
  );
}

function Endpoint({ tenant }: { readonly tenant: TenantDocument }) {
  if (refusalOf(tenant, 'connect')) return null;
  return (
    <Panel title="Endpoint" aside={<a href={tenantLink(tenant.tenantId, 'connect')}>How to connect</a>}>
      <Code text={tenant.dnsEndpoint} what="the endpoint" />
    </Panel>
  );
}

function Database({ tenant, now }: { readonly tenant: TenantDocument; readonly now: number }) {
  const { usage, hibernated } = tenant;
  const measured = usage && (
    <small class="note">
      measured <When at={usage.at} now={now} />
    </small>
  );
  return (
    <Panel title="Database" aside={measured}>
      <dl class="database">
        <div>
          <dt>{hibernated ? 'Snapshot size' : 'Size and quota'}</dt>
          <dd>
            {usage ? (
              <a href={tenantLink(tenant.tenantId, 'insights')}>{usageText(usage)}</a>
            ) : hibernated ? (
              bytes(hibernated.bytes)
            ) : (
              'not measured'
            )}
            {usage && <progress value={usage.sizeBytes} max={usage.quotaBytes} aria-label="Quota used" />}
          </dd>
        </div>
        <div>
          <dt>Revision</dt>
          <dd>{(usage ?? hibernated)?.revision.toLocaleString('en') ?? 'unknown'}</dd>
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

function Zones(props: { readonly tenant: TenantDocument; readonly now: number }) {
  const { tenant, now } = props;
  const knownZones = useRef(new Set<string>());
  const zones = zonesOf(tenant, knownZones.current);
  useEffect(() => {
    for (const { zone } of zones) knownZones.current.add(zone);
  });
  if (tenant.members.length === 0) return null;
  return (
    <section class="zones" aria-label="Members by zone">
      {zones.map(({ zone, members }) => (
        <div key={zone} class="zone">
          <h2>{zone}</h2>
          {members.length === 0 && <p class="vacant">No members in this zone</p>}
          {members.map((member) => (
            <Member key={member.name} tenant={tenant} member={member} now={now} />
          ))}
        </div>
      ))}
    </section>
  );
}

function Member(props: {
  readonly tenant: TenantDocument;
  readonly member: MemberDocument;
  readonly now: number;
}) {
  const { tenant, member, now } = props;
  const { name, version, seenAt, made, replaceRequested, retirement, isLeader } = member;
  const { is } = dotOf(member, tenant);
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
      <p>{memberState(member, tenant)}</p>
      <p class="facts member-facts">
        <span>
          etcd {version ?? made?.version ?? '…'} · {made?.size ?? '…'}
        </span>
        {seenAt && (
          <span>
            seen <When at={seenAt} now={now} />
          </span>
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
          <ActionButton action={replaceMember(name)} class="quiet" text="Replace" />
        )}
      </p>
    </article>
  );
}
