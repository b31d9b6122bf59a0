// What a driver gives a sequence: one tenant, with its API and its etcd.

import type { Api } from '../../cli/deployment/api.ts';
import type { World } from '../../cli/system/world.ts';

export interface Watch {
  /** Whether a write of its key would still be delivered. */
  isOpen(): Promise<boolean>;
}

export interface Etcd {
  /** A call of etcd's Auth service, as root. */
  asRoot(call: string, request: object): Promise<unknown>;
  /** Whether etcd lets a certificate with this name read or write the key, or list the users. */
  permits(user: string, action: 'read' | 'write' | 'administer', key?: string): Promise<boolean>;
  logsIn(user: string, password: string): Promise<boolean>;
  /** With a password, the watch uses a login instead of the certificate's name. */
  watch(user: string, key: string, password?: string): Promise<Watch>;
  closeWatches(): void;
}

export interface Site {
  /** It changes with a clone and a move. */
  tenantId: string;
  /** The CLI's surroundings. All clients use its `fetch`, and time passes in its `sleep`. */
  readonly world: World;
  readonly api: Api;
  readonly etcd: Etcd;
  readonly longestPollMs: number;
  /** For a run against release 0.8, which would otherwise fail at once for the lack of that field. */
  listsNoOwners?: boolean;
  /** Called when the tenant has a new cluster. */
  connect?(): Promise<void>;
  /** Has the control plane check the tenant now. */
  sweep(): Promise<void>;
  /** The control plane does not get, or cannot record, a nanny's next answer about users. @returns what ends that */
  loseNannyAnswer(): () => void;
  /** Stops the tasks of all members. */
  kill(options: { withDisks: boolean }): Promise<void>;
  move(into: string): Promise<void>;
  /** Restores the tenant in another deployment, which then replaces this one. */
  failOver?(): Promise<void>;
  /** Called with a tenant that a successor has replaced. */
  leave?(tenantId: string): Promise<void>;
}

/** Waits in the site's own time. @throws Error after `seconds` */
export async function until(
  site: Site,
  what: string,
  isDone: () => Promise<boolean>,
  seconds = 300,
): Promise<void> {
  const { world } = site;
  const end = world.now().getTime() + seconds * 1_000;
  for (let ms = 100; !(await isDone()); ms = Math.min(ms * 1.5, site.longestPollMs)) {
    if (world.now().getTime() > end) throw new Error(`Waited ${seconds} s for ${what}.`);
    await world.sleep(ms);
  }
}

/** A request for the tenant's own path. */
// biome-ignore lint/suspicious/noExplicitAny: documents are read field by field
export const call = (site: Site, method: string, path = '', body?: object, api = site.api): Promise<any> =>
  api.call({ method, path: `/v1/tenants/${site.tenantId}${path}`, body });

/** @returns the operation when it has ended */
export async function ended(site: Site, begun: { tenantId: string; operationId: string; endedAt?: string }) {
  const path = `/v1/tenants/${begun.tenantId}/operations/${begun.operationId}`;
  let operation = begun;
  await until(site, `the end of ${JSON.stringify(begun)}`, async () => {
    if (operation.endedAt === undefined) operation = await site.api.call({ method: 'GET', path });
    return operation.endedAt !== undefined;
  });
  return operation as typeof begun & { state: string; message: string };
}
