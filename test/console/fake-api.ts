import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { BackupList, TenantDocument } from '../../console/model/types.ts';
import { zoneDocument } from '../../lambdas/features/1-cluster/zones/zone-document.ts';
import { type CellQueue, queueDocument } from '../../lambdas/features/3-maintenance/repair/queue-document.ts';
import type { TeamDocument } from '../../lambdas/features/5-oversight/teams/document.ts';
import type { Operation, TimelineEvent } from '../../lambdas/model/operation.ts';
import type { ZoneClosure } from '../../lambdas/model/zone-closure.ts';
import { closedZoneOf } from '../../lambdas/model/zone-closure.ts';
import { availabilityReport } from './availability-scene.ts';
import { certificateList, logLines, memberSamples, withNextSteps, zones } from './documents.ts';

/** A fake of the API routes that the console uses. It serves the given documents and records writes. */
export interface FakeApi {
  readonly url: string;
  readonly tenants: Map<string, TenantDocument>;
  readonly operations: Map<string, Operation[]>;
  readonly events: Map<string, TimelineEvent[]>;
  readonly backups: Map<string, BackupList>;
  readonly fleet: { cells: CellQueue[]; closure?: ZoneClosure; teams: TeamDocument[] };
  readonly sent: { readonly method: string; readonly path: string; readonly body: unknown }[];
  close(): Promise<void>;
}

const offered = ['3.7.5', '3.7.3', '3.6.18', '3.6.16', '3.5.37'].map((version) => ({
  version,
  minor: version.replace(/\.\d+$/, ''),
  state: 'supported',
  reason: null,
}));

/** @param options `isLocal` makes it report a local cloud; `port` restarts it at the same address */
export async function fakeApi(
  options: { readonly isLocal?: boolean; readonly port?: number } = {},
): Promise<FakeApi> {
  const tenants = new Map<string, TenantDocument>();
  const [operations, events, backups] = [new Map(), new Map(), new Map()] as [
    FakeApi['operations'],
    FakeApi['events'],
    FakeApi['backups'],
  ];
  const sent: FakeApi['sent'] = [];
  const fleet: FakeApi['fleet'] = { cells: [], teams: [] };
  const hurts: object[] = [];

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  function respond(method: string, url: URL, body: unknown): unknown {
    const { pathname, searchParams } = url;
    if (pathname === '/_local/status' && options.isLocal) return { stateDir: '/nowhere', pid: 1 };
    if (pathname === '/_local/chaos')
      return method === 'GET' ? { hurts, rules: [] } : { told: 'The fault was injected.' };
    if (pathname === '/v1/versions') return { default: '3.6.18', offered, refused: [] };
    if (pathname === '/v1/teams') return { items: fleet.teams };
    if (pathname === '/v1/fleet/queue')
      return queueDocument(fleet.cells, closedZoneOf(fleet.closure), new Date());
    if (pathname === '/v1/fleet/zones') {
      const unhealthy = fleet.cells.flatMap((cell) => cell.unhealthy);
      return { items: zones.map((zone) => zoneDocument(zone, fleet.closure, unhealthy)) };
    }
    if (pathname === '/v1/availability')
      return {
        items: [...tenants.keys()].map((name, n) =>
          availabilityReport(name, searchParams.get('since'), n > 0),
        ),
      };
    if (pathname === '/v1/tenants') {
      const page = pageOf([...tenants.values()], searchParams);
      return { ...page, items: page.items.map((tenant) => withNextSteps(tenant)) };
    }
    const [, tenantId = '', subpath = ''] = /^\/v1\/tenants\/([^/]+)(?:\/(.+))?$/.exec(pathname) ?? [];
    const tenant = tenants.get(tenantId);
    if (subpath === 'plan')
      return { action: 'none', changes: [], kept: [], effects: [], requests: [{ spec: {}, ifPlan: 'none' }] };
    if (method !== 'GET') {
      sent.push({ method, path: pathname, body });
      if (subpath === 'restore')
        return { estimate: estimateOf(tenantId, body), tenant: null, operation: null };
      return { tenant, operation: operations.get(tenantId)?.[0] };
    }
    if (subpath === 'operations') return { items: operations.get(tenantId) ?? [] };
    if (subpath === 'availability') return availabilityReport(tenantId, searchParams.get('since'));
    if (subpath === 'timeline') return pageOf(events.get(tenantId) ?? [], searchParams);
    if (subpath === 'credentials') return certificateList();
    if (subpath === 'logs') {
      const names = tenant?.members.map(({ name }) => name) ?? [];
      const lines = logLines(names, 450).filter(
        ({ member }) => member === (searchParams.get('member') ?? member),
      );
      return { ...pageOf(lines, searchParams), members: names.map((name) => ({ name, current: true })) };
    }
    if (subpath === 'metrics') {
      const names = tenant?.members.slice(0, 3).map(({ name }) => name) ?? [];
      return { items: memberSamples(names, Number(searchParams.get('step')), searchParams.get('since')!) };
    }
    if (subpath === 'backups') return backups.get(tenantId);
    return subpath === '' ? tenant && withNextSteps(tenant, operations.get(tenantId)) : undefined;
  }

  const server = createServer(async (request, response) => {
    let text = '';
    for await (const chunk of request) text += chunk;
    const url = new URL(request.url ?? '/', 'http://fake');
    // Requests to AWS's own APIs arrive here too, and their bodies are not JSON.
    const body = text.startsWith('{') ? JSON.parse(text) : undefined;
    const found = respond(request.method ?? 'GET', url, body);
    const document = found ?? { code: 'not-found', detail: 'Not found.' };
    response.writeHead(found === undefined ? 404 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(document));
  });
  await new Promise<void>((resolve) => server.listen(options.port ?? 0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    tenants,
    operations,
    events,
    backups,
    fleet,
    sent,
    async close() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

function pageOf<T>(items: readonly T[], query: URLSearchParams) {
  const from = Number(query.get('cursor') ?? 0);
  const to = from + Number(query.get('limit') ?? 50);
  return { items: items.slice(from, to), ...(to < items.length && { cursor: String(to) }) };
}

export function estimateOf(from: string, body: unknown) {
  const { to, into } = body as { to: string; into?: string };
  const ageMs = Math.max(0, Date.now() - Date.parse(to));
  const revisions = Math.round(ageMs / 26);
  return {
    from,
    into: into ?? from,
    backupId: '01KCMZ5T0V0000000000000101',
    revision: 4_861_330 - revisions,
    segments: 212,
    bytes: 236_400_000,
    seconds: 34,
    coveredUntil: to,
    doubt: null,
    gap: null,
    behind: null,
    lost: { revisions, since: to },
  };
}
