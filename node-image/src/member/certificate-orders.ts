// Carries out the control plane's orders about certificates. etcd is restarted only if it cannot follow them while it runs.

import type { Log } from '../../../contracts/lib/log.ts';
import type { RevokeOrder } from '../../../contracts/wire/admin.ts';
import type { RenewOrder } from '../../../contracts/wire/certificates.ts';
import { enforcementOf } from '../pki/held-list.ts';
import { fingerprintsIn, type Identity, type PkiStore } from '../pki/store.ts';
import type { EtcdSupervisor } from '../process/supervisor.ts';
import { notAsOrdered } from './refusals.ts';
import type { MemberService } from './service.ts';

export interface CertificateOrderDeps {
  /** @throws ControlPlaneError if etcd must not run */
  readonly supervisor: () => Pick<EtcdSupervisor, 'trusted' | 'refused'>;
  readonly service: Pick<MemberService, 'restart'>;
  readonly identity: () => Identity;
  readonly renew: () => Promise<unknown>;
  readonly pki: Pick<PkiStore, 'revoked'>;
  readonly log: Log;
}

/** @throws ControlPlaneError */
export async function renewAsOrdered(
  { issuer, trusted }: RenewOrder,
  deps: CertificateOrderDeps,
): Promise<void> {
  const { identity, renew, service, log } = deps;
  const supervisor = deps.supervisor();
  const isOrdered = () => identity().issuer === issuer && isSameSet(fingerprintsIn(identity().ca), trusted);
  if (!isOrdered()) await renew();
  if (!isOrdered()) throw notAsOrdered();
  // etcd picks up new certificates while it runs, but reads its trusted CAs only at its start.
  if (isSameSet(supervisor.trusted, trusted)) return;
  log.info('Restarting etcd: its trusted CAs have changed', { trusted });
  await service.restart();
}

/** @throws ControlPlaneError */
export async function revoke(
  { endConnections, ...list }: RevokeOrder,
  { pki, supervisor, service, log }: CertificateOrderDeps,
): Promise<void> {
  await pki.revoked.take(list);
  if (!endConnections) return;
  // No restart is needed if etcd has refused all of these certificates since its start.
  if (enforcementOf(pki.revoked.held, supervisor().refused).met > 0) return;
  log.info('Restarting etcd: a client with a revoked certificate may still be connected');
  await service.restart();
}

const isSameSet = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((entry) => b.includes(entry));
