import type { ComponentChildren } from 'preact';
import { type ApiError, api } from '../client.ts';
import { useLostSince, useNow, usePoll } from '../hooks.ts';
import { selectionOf } from '../model/data.ts';
import { statusOf } from '../model/fleet.ts';
import { type DataQuery, type Tab, tabs, tenantLink } from '../model/route.ts';
import { todosOf } from '../model/summary/todos.ts';
import { titleOf } from '../model/tenant.ts';
import type { TenantDetails } from '../model/types.ts';
import { ActionHost, BackupActions } from './actions.tsx';
import { TenantAvailability } from './availability.tsx';
import { Backups } from './backups.tsx';
import { Certificates } from './certificates.tsx';
import { Changes } from './changes.tsx';
import { Connect } from './connect.tsx';
import { AbsentTenant } from './deleted.tsx';
import { Insights } from './insights.tsx';
import { Logs } from './logs.tsx';
import { Metrics } from './metrics.tsx';
import { Overview } from './overview.tsx';
import { Badge, ErrorMessage } from './parts.tsx';
import { Settings } from './settings.tsx';
import { Timeline } from './timeline.tsx';

/** No tenant has the name. */
interface Absence {
  readonly moveText: string | undefined;
}

async function readDetails(tenantId: string): Promise<TenantDetails | Absence> {
  const [found, listed] = await Promise.allSettled([
    api.call('getTenant', { tenantId }),
    api.call('listOperations', { tenantId, query: { limit: '30' } }),
  ]);
  if (found.status === 'fulfilled' && listed.status === 'fulfilled')
    return { tenant: found.value, operations: listed.value.items };
  const { reason } = [found, listed].find((each) => each.status === 'rejected')!;
  const { code, isMoved, message } = reason as ApiError;
  if (code !== 'not-found') throw reason;
  return { moveText: isMoved ? message : undefined };
}

const partsOf = (read: TenantDetails | Absence | undefined) =>
  read && 'moveText' in read ? ([undefined, read] as const) : ([read, undefined] as const);

interface TenantProps {
  readonly tenantId: string;
  readonly tab: Tab;
  /** The member that the Logs tab shows. */
  readonly member: string | undefined;
  readonly query: DataQuery | undefined;
}

export function Tenant({ tenantId, tab, member = '', query = {} }: TenantProps) {
  const {
    data: read,
    problem,
    refresh,
  } = usePoll(tenantId, () => readDetails(tenantId), {
    minMs: 1_000,
    maxMs: 8_000,
  });
  const [data, absence] = partsOf(read);
  const now = useNow();
  const isOutdated = useLostSince() !== undefined || problem !== undefined;
  const tenant = data?.tenant;
  const todo = tenant && todosOf(tenant).find(({ urgency }) => urgency !== 'optional');
  const loading = !problem && <p class="empty">Loading…</p>;
  const content: Readonly<Record<Tab, ComponentChildren>> = {
    overview: data ? (
      <Overview details={data} isOutdated={isOutdated} now={now} onChanged={refresh} />
    ) : (
      loading
    ),
    availability: <TenantAvailability tenantId={tenantId} />,
    timeline: <Timeline tenantId={tenantId} now={now} />,
    logs: <Logs tenantId={tenantId} member={member} />,
    metrics: <Metrics tenantId={tenantId} quotaMiB={tenant?.spec.quotaMiB} members={tenant?.spec.members} />,
    insights: tenant ? <Insights tenant={tenant} selection={selectionOf(query)} /> : loading,
    changes: tenant ? <Changes key={JSON.stringify(query)} tenant={tenant} query={query} /> : loading,
    backups: (
      <Backups
        tenantId={tenantId}
        tenant={tenant}
        now={now}
        actions={tenant && <BackupActions tenant={tenant} />}
      />
    ),
    connect: tenant ? <Connect tenant={tenant} /> : loading,
    certificates: tenant ? <Certificates tenant={tenant} now={now} onChanged={refresh} /> : loading,
    settings: tenant ? <Settings tenant={tenant} /> : loading,
  };
  return (
    <main class="tenant">
      <header class="head">
        <div>
          <p class="crumbs">
            <a href="#/">Tenants</a> /
          </p>
          <h1>{tenantId}</h1>
        </div>
        {tenant && tab !== 'overview' && <Badge status={statusOf(tenant)} />}
      </header>
      {problem && <ErrorMessage>{problem}</ErrorMessage>}
      {absence ? (
        <AbsentTenant tenantId={tenantId} {...absence} onRestored={refresh} />
      ) : (
        <>
          <nav class="tabs" aria-label={`Pages of ${tenantId}`}>
            {tabs.map((each) => (
              <a
                key={each}
                href={tenantLink(tenantId, each)}
                aria-current={each === tab ? 'page' : undefined}
              >
                {titleOf(each)}
              </a>
            ))}
          </nav>
          {todo && tab !== 'overview' && (
            <div class="attention" role="alert">
              <p>
                <b>{todo.title}.</b> <a href={tenantLink(tenantId)}>See the details</a>
              </p>
            </div>
          )}
          <ActionHost tenant={tenant} tab={tab} onChanged={refresh}>
            {content[tab]}
          </ActionHost>
        </>
      )}
    </main>
  );
}
