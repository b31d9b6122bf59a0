import { fullPrefix } from '../../../contracts/backup/keys.ts';
import { peerUrl } from '../../../contracts/etcd/addresses.ts';
import { renderEtcdArguments } from '../../../contracts/etcd/flags.ts';
import type { Cell } from '../model/cell.ts';
import type { Member } from '../model/member.ts';
import { settingsOf } from '../model/member-settings.ts';
import { etcdCluster, membersIn, notListed } from '../model/members.ts';
import { type Remediation, recoveryOf } from '../model/remediation.ts';
import type { Mutation, TenantRecord } from '../model/tenant.ts';
import { taskState } from '../observe/observation.ts';
import { withoutBackoff } from '../plan/backoff.ts';
import { outdatedFields } from '../plan/membership/outdated.ts';
import type { Dispatcher, Ids, NannyClient } from '../ports.ts';
import { type ClaimDeps, claimIncarnation } from './claim-incarnation.ts';
import { asRecovered, withoutOldCluster, withoutRecovery } from './incarnation.ts';
import { tooSmall } from './launch.ts';
import { attempt, fenceOf, notYet } from './members.ts';
import type { Performers } from './perform.ts';

export interface ReseedDeps extends ClaimDeps {
  readonly cell: Cell;
  readonly nannies: Pick<NannyClient, 'reseed' | 'snapshot' | 'startSeed'>;
  readonly ids: Pick<Ids, 'ulid'>;
  readonly dispatcher: Pick<Dispatcher, 'enqueue'>;
}

/** The first backup is asked for when etcd is expected to serve. The sweep asks again if that was too early. */
const firstBackupSeconds = 3;

/** The longest that a tenant stays down for the sake of a spare copy. */
const spareMs = 30_000;

/** The steps by which a survivor becomes the new cluster in its own task: build the seed, record it, start it. */
export function reseedPerformers({ cell, nannies, dispatcher, ids, descriptors }: ReseedDeps) {
  return {
    async 'save-spare'({ member: name }, { tenant, now }) {
      const member = tenant.members[name];
      if (member?.state !== 'voting' && member?.state !== 'learner') return notYet(`${name} is gone`);
      const waitUntil = (key: string, ms: number): Mutation =>
        ofSurvivor(name, (remediation) => ({
          ...remediation,
          recovery: { ...remediation.recovery!, spare: { key, until: new Date(ms).toISOString() } },
        }));
      const key = recoveryOf(tenant)?.spare?.key;
      if (key === undefined) {
        // No manifest is written. A later recovery finds the snapshot by its receipt.
        const prefix = fullPrefix(tenant.cell, tenant.tenantId, tenant.incarnation.number);
        return {
          event: 'decided',
          message: `${name} uploads a full snapshot first, because the other members lose their data when they are stopped.`,
          mutate: waitUntil(`${prefix}${ids.ulid()}.snap`, now.getTime() + spareMs),
        };
      }
      return attempt(async () => {
        const request = { bucket: cell.backupBucket, key };
        const progress = await nannies.snapshot({ tenant, ip: member.ip }, fenceOf(tenant), request);
        if (progress.state === 'running') return notYet(`${name} is uploading a full snapshot`);
        return {
          message:
            progress.state === 'done'
              ? `The snapshot of ${name} is in S3: revision ${progress.revision}.`
              : `The snapshot of ${name} failed, and the recovery continues without it: ${progress.problem}`,
          mutate: waitUntil(key, now.getTime()),
        };
      });
    },

    async reseed({ member: name }, { tenant }) {
      const member = tenant.members[name];
      if (member?.state !== 'voting' && member?.state !== 'learner') return notYet(`${name} is gone`);
      const order = { incarnation: tenant.incarnation.number + 1, highestRevision: tenant.highestRevision };
      return attempt(async () => {
        const progress = await nannies.reseed({ tenant, ip: member.ip }, fenceOf(tenant), order);
        if (progress.state === 'running') return notYet(`${name} is building a new cluster from its data`);
        if (progress.state === 'failed') {
          return {
            message: `${name} cannot become the new cluster in its own task: ${progress.problem}`,
            // Another source may lose more, so it needs a new approval.
            mutate: ofSurvivor(name, ({ recovery: _r, approved: _a, reseedFailed = [], ...rest }) => ({
              ...rest,
              reseedFailed: [...reseedFailed, name],
            })),
          };
        }
        const { seed } = progress;
        return {
          message: `${name} has built a new cluster from its data: revision ${seed.revision}.`,
          mutate: ofSurvivor(name, (remediation) => ({
            ...remediation,
            recovery: { ...remediation.recovery!, seed },
          })),
        };
      });
    },

    async 'adopt-seed'({ incarnation: number }, { tenant: known, observation, now }) {
      await claimIncarnation({ descriptors }, known, { optional: true });
      const { survivor, seed } = recoveryOf(known)!;
      // ECS could not stop this member, so its zone is probably out. The second member should not wait there.
      const stranded = membersIn(known, 'voting').find(
        (member) => taskState(member, observation, now) === 'stopping',
      );
      const zoneOut = stranded && { zone: stranded.zone, since: known.remediation!.since };
      const { revision, bumpRevision, token, clusterId, etcdId } = seed!;
      return {
        event: 'decided',
        message: `The old cluster is fenced. Incarnation ${number + 1} begins from revision ${revision} on ${survivor}, which holds the only copy until a second member has joined; revisions continue from ${revision + bumpRevision}.`,
        mutate: (tenant) => {
          const old = tenant.members[survivor!];
          if (tenant.incarnation.number !== number || recoveryOf(tenant)?.seed?.token !== token)
            return undefined;
          if (old?.state !== 'voting' && old?.state !== 'learner') return undefined;
          const at = now.toISOString();
          const { [old.name]: _survivor, ...others } = tenant.members;
          const { seen: _seen, ...kept } = old;
          // `swappedAt`: its etcd is about to start, and counts as starting instead of unhealthy.
          const member: Member = {
            ...kept,
            state: 'voting',
            etcdId,
            ...(old.state === 'learner' && { dns: notListed(now) }),
            ...(old.made && { made: { ...old.made, swappedAt: at } }),
          };
          const isTooSmall = outdatedFields(tenant, member, cell.taskDefinitions).some(
            (field) => field === 'size' || field === 'storageGiB',
          );
          const initialCluster = { [member.name]: peerUrl(member.ip) };
          const adopted: TenantRecord = {
            ...withoutOldCluster({ ...tenant, members: others }, now),
            members: { [member.name]: member },
            incarnation: {
              state: 'formed',
              number: number + 1,
              token,
              clusterId,
              initialCluster,
              formedAt: at,
            },
            remediation: { ...withoutRecovery(tenant.remediation!), ...(zoneOut && { zoneOut }) },
            highestRevision: Math.max(tenant.highestRevision, revision + bumpRevision),
            ...(isTooSmall && { replaceRequests: { [member.name]: tooSmall } }),
          };
          return withoutBackoff(asRecovered(adopted, now));
        },
      };
    },

    async 'start-seed'({ member: name }, { tenant }) {
      const { members, incarnation, spec, tenantId } = tenant;
      const member = members[name];
      if (member?.state !== 'voting') return notYet(`${name} is gone`);
      const etcdArguments = renderEtcdArguments({
        version: member.made?.version ?? spec.version,
        memberName: name,
        ip: member.ip,
        token: incarnation.token,
        initialCluster: etcdCluster(tenant),
        initialClusterState: 'existing',
        spec: settingsOf(spec, member.made),
      });
      return attempt(async () => {
        const order = { incarnation: incarnation.number, etcdArguments };
        await nannies.startSeed({ tenant, ip: member.ip }, fenceOf(tenant), order);
        await dispatcher.enqueue(tenantId, 'backup', firstBackupSeconds);
        return { message: `${name} runs the new cluster.` };
      });
    },
  } satisfies Performers;
}

const ofSurvivor =
  (name: string, change: (remediation: Remediation) => Remediation): Mutation =>
  (tenant) =>
    recoveryOf(tenant)?.survivor === name
      ? { ...tenant, remediation: change(tenant.remediation!) }
      : undefined;
