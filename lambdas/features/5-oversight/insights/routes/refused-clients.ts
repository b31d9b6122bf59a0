import * as z from 'zod';
import { shown } from '../../../../../contracts/api/plain-text.ts';
import { userOfRequest } from '../../../../../contracts/wire/refused-clients.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import type { LogLine } from '../../../../api-kit/log-line.ts';
import { requireTenant } from '../../../../api-kit/tenant-access.ts';
import {
  clientsDocument,
  type RefusedClientDocument,
  refusedClientDocumentSchema,
} from '../../../1-cluster/health/clients.ts';
import { readMemberLogs } from './member-logs.ts';
import { rangeIn } from './slow-request.ts';

const refusedClientsSchema = z.strictObject({ refusedClients: z.array(refusedClientDocumentSchema) });

const mostRanges = 3;
const longestKey = 200;
/** The clocks of etcd and of the log differ slightly. */
const marginMs = 60_000;

// The keys are read from the log for each request, so that they are never stored in the table.
export const getRefusedClients = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/credentials/data/refused-clients',
  operationId: 'getRefusedClients',
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Clients that etcd has refused, with the keys of denied writes',
  description:
    "The tenant's `refusedClients`. The `message` of a denied write also names the keys of the user's last attempts, " +
    'if they are among the newest in the log.',
  answers: { 200: { description: 'Newest first', schema: refusedClientsSchema } },
  refusals: [404, 429],
  async handle({ params: { tenantId } }, { deps }) {
    const tenant = await requireTenant(deps, tenantId);
    const { refusedClients = [] } = clientsDocument(tenant, deps.clock.now());
    const oldest = refusedClients.findLast(({ reason }) => reason === 'write-denied');
    const page =
      oldest &&
      (await readMemberLogs(deps, tenant, {
        since: new Date(Date.parse(oldest.at) - marginMs).toISOString(),
        filter: { phrase: 'permission denied', keeps: 'matching' },
        newestFirst: true,
        limit: 1_000,
      }));
    const body = { refusedClients: refusedClients.map((client) => withRanges(client, page?.lines ?? [])) };
    return { status: 200, isSecret: true, body };
  },
});

function withRanges(client: RefusedClientDocument, lines: readonly LogLine[]): RefusedClientDocument {
  if (client.reason !== 'write-denied') return client;
  const ranges = lines.flatMap(({ source, fields: { request, error } }) => {
    const isDenied = source === 'etcd' && error === 'auth: permission denied' && typeof request === 'string';
    return isDenied && userOfRequest(request) === client.user ? describeRange(request) : [];
  });
  const newest = [...new Set(ranges)].slice(0, mostRanges);
  return newest.length === 0
    ? client
    : { ...client, message: `${client.message} Denied: ${newest.join(', ')}.` };
}

/** etcd does not log which operation of a transaction it has denied. */
function describeRange(request: string): string[] {
  const [header = '', kind] = /^header:(?:[^"]|"(?:[^"\\]|\\.)*")*?[>}] +(\w+):/.exec(request) ?? [];
  const { key, rangeEnd } = rangeIn(request.slice(header.length));
  if (key === null) return [];
  const range = rangeEnd === null ? quoted(key) : `${quoted(key)} up to ${quoted(rangeEnd)}`;
  return [kind === 'txn' ? `a transaction that begins with ${range}` : range];
}

function quoted(base64: string): string {
  const key = Buffer.from(base64, 'base64');
  const text = shown(JSON.stringify(key.toString('utf8', 0, longestKey)));
  return key.length > longestKey ? `${text}…` : text;
}
