import { Agent } from 'node:https';
import { ports } from '../../../contracts/etcd/addresses.ts';
import type { ClientTls } from '../etcd/grpc.ts';
import { httpCall } from '../lib/http.ts';

/** Reads a route of the admin API of another nanny of this tenant. @param memberUrl any URL of that member */
export function askNanny(memberUrl: string, path: string, tls: ClientTls, timeoutMs: number) {
  const url = new URL(`https://${new URL(memberUrl).hostname}:${ports.admin}${path}`);
  return httpCall(url, { method: 'GET', agent: new Agent(tls), timeoutMs });
}
