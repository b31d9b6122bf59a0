import type { Selection } from '../../client/text/data/documents.ts';

export const tabs = [
  'overview',
  'availability',
  'timeline',
  'logs',
  'metrics',
  'insights',
  'changes',
  'backups',
  'connect',
  'certificates',
  'settings',
] as const;
export type Tab = (typeof tabs)[number];

/** The keys that the Insights and Changes tabs show, and the key whose history is open. */
export type DataQuery = Selection & { readonly key?: string | undefined };
const dataParameters = ['prefix', 'namespace', 'etcdPrefix', 'key'] as const;

export type Route =
  | { readonly at: 'fleet'; readonly query: string }
  | { readonly at: 'availability' }
  | { readonly at: 'teams' }
  | {
      readonly at: 'tenant';
      readonly tenantId: string;
      readonly tab: Tab;
      readonly member?: string;
      readonly data?: DataQuery;
    };

/** `#/`, `#/?q=phase:degraded`, `#/acme`, `#/acme/backups`, `#/acme/logs?member=mk3x9q2ab`, `#/acme/insights?prefix=a`. */
export function routeOf(hash: string): Route {
  const [path = '', search = ''] = hash.replace(/^#/, '').split('?');
  if (`#${path}` === fleetAvailabilityLink) return { at: 'availability' };
  if (`#${path}` === teamsLink) return { at: 'teams' };
  const [, tenantId = '', tab = ''] = path.split('/');
  if (!/^[a-z][a-z0-9-]{1,38}$/.test(tenantId))
    return { at: 'fleet', query: new URLSearchParams(search).get('q') ?? '' };
  const member = new URLSearchParams(search).get('member');
  const data = [...new URLSearchParams(search)].filter(([name]) =>
    dataParameters.some((known) => known === name),
  );
  return {
    at: 'tenant',
    tenantId,
    tab: tabs.find((known) => known === tab) ?? 'overview',
    ...(member && { member }),
    ...(data.length > 0 && { data: Object.fromEntries(data) }),
  };
}

/** Splits the printed URL's `#token=…` from a route that the user has appended: `#/acme` or `/acme`. */
export function splitToken(hash: string): { token: string; hash: string } | undefined {
  const [, token, route = '/'] = /^#token=([\w-]+)(?:\/?(?:#|%23))?(\/.*)?$/.exec(hash) ?? [];
  return token === undefined ? undefined : { token, hash: `#${route}` };
}

export const tenantLink = (tenantId: string, tab: Tab = 'overview'): string =>
  `#/${tenantId}${tab === 'overview' ? '' : `/${tab}`}`;

export const logsLink = (tenantId: string, member: string): string =>
  `${tenantLink(tenantId, 'logs')}${member === '' ? '' : `?member=${encodeURIComponent(member)}`}`;

export function dataLink(tenantId: string, tab: 'insights' | 'changes', query: DataQuery): string {
  const search = new URLSearchParams(
    dataParameters.flatMap((name): [string, string][] => (query[name] ? [[name, query[name]]] : [])),
  );
  return `${tenantLink(tenantId, tab)}${search.size === 0 ? '' : `?${search}`}`;
}

export const fleetLink = (query = ''): string => (query === '' ? '#/' : `#/?q=${encodeURIComponent(query)}`);

/** No tenant has the name `-`. */
export const fleetAvailabilityLink = '#/-/availability';
export const teamsLink = '#/-/teams';
