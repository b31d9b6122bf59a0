import { hasActivity } from '../../../../engine/activity-of.ts';
import { withoutBackoff } from '../../../../engine/backoff.ts';
import type { Descriptors } from '../../../../engine/ports/buckets.ts';
import type { Clock, Ids } from '../../../../engine/ports/clock.ts';
import type { NameRegistry } from '../../../../engine/ports/dns.ts';
import type { CertificateIssuer, KeyVault } from '../../../../engine/ports/pki.ts';
import type { TaskRuntime } from '../../../../engine/ports/tasks.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import type { Handlers } from '../../../../engine/step-handler.ts';
import { type Cell, zonesOf } from '../../../../model/cell.ts';
import { membersIn, withMembers } from '../../../../model/members.ts';
import { withDnsName } from '../../../../model/record/dns.ts';
import type { Member } from '../../../../model/record/member.ts';
import { withFirstAuthRevision } from '../../../../model/record/migration.ts';
import { inCloudMap } from '../../../1-cluster/dns/steps/changes.ts';
import { withFirstCa } from '../../../2-records/certificates/changes.ts';
import { assessHealth, withHealth } from '../../../2-records/status/assess.ts';
import { bootstrapHandlers } from './bootstrap.ts';

export interface CreateDeps {
  readonly cell: Cell;
  readonly runtime: TaskRuntime;
  readonly names: NameRegistry;
  readonly descriptors: Pick<Descriptors, 'get'>;
  readonly vault: KeyVault;
  readonly pki: CertificateIssuer;
  readonly ids: Ids;
  readonly clock: Clock;
  readonly store: Pick<TenantStore, 'putBackup'>;
}

/** The steps that create and publish a cluster. */
export function createHandlers(deps: CreateDeps) {
  const { cell } = deps;
  return {
    ...bootstrapHandlers(deps),

    async 'issue-pki'(_step, { tenant: { tenantId } }) {
      const ca = await deps.pki.createAuthority(tenantId);
      const leaf = await deps.pki.createControlPlaneLeaf(ca, tenantId);
      const [caKey, controlPlaneKey] = await Promise.all([
        deps.vault.encrypt(tenantId, 'ca', ca.key),
        deps.vault.encrypt(tenantId, 'control-plane', leaf.key),
      ]);
      return {
        message: "Created the tenant's certificate authority.",
        mutate: (tenant) =>
          withFirstCa(tenant, {
            caBundle: ca.certificate,
            caKey,
            controlPlaneCertificate: leaf.certificate,
            controlPlaneKey,
            validFrom: ca.validFrom,
            validUntil: ca.validUntil,
            // No client certificate has been issued.
            clientsUntil: ca.validFrom,
          }),
      };
    },

    'create-name': (_step, { tenant }) =>
      inCloudMap(async () => {
        const { serviceId } = await deps.names.ensureService(cell, tenant.tenantId);
        return {
          message: `Created the DNS name ${tenant.tenantId}.${cell.namespaceName}.`,
          recordsWhatExists: true,
          mutate: (stored) =>
            stored.dns?.serviceId === serviceId ? undefined : withDnsName(stored, serviceId),
        };
      }),

    /** Records the new cluster's health, from which on the tenant counts as available or degraded. */
    async publish(_step, { tenant, observation, now }) {
      const health = assessHealth(tenant, observation, now, {
        zones: zonesOf(cell),
        taskDefinitions: cell.taskDefinitions,
      });
      return {
        message:
          health.phase === 'available'
            ? `The cluster is serving at ${tenant.tenantId}.${cell.namespaceName}.`
            : `The cluster has formed, but is degraded: ${health.reason}.`,
        mutate: (stored) => {
          if (hasActivity(stored, 'deleting')) return undefined;
          const members = membersIn(stored, 'voting').map((member): Member => {
            const seen = health.members[member.name];
            // The time of etcd's last exit is kept, so that the same exit does not go to the timeline again.
            const lastExitAt = member.seen?.lastExitAt;
            return seen ? { ...member, seen: { ...seen, ...(lastExitAt && { lastExitAt }) } } : member;
          });
          const next = withFirstAuthRevision(stored, stored.users?.applied?.authRevision);
          return withoutBackoff({
            ...withHealth(withMembers(next, members), health, now),
            observedGeneration: tenant.generation,
          });
        },
      };
    },
  } satisfies Handlers;
}
