// The routes that keep a full snapshot beyond its ordinary retention, and that release it again. Both write the mark
// `kept` into the snapshot's manifest. The routes under /v1/lives do the same for a deleted tenant, given by its ID.

import * as z from 'zod';
import { type Backup, backupNamed, backupNameSchema } from '../../../../../contracts/api/backups/backup.ts';
import { isKeptAt } from '../../../../../contracts/api/backups/kept-at.ts';
import { readPastTime } from '../../../../../contracts/api/values/times.ts';
import { UnclearText } from '../../../../../contracts/api/values/unclear.ts';
import { tenantPrefix } from '../../../../../contracts/backup/keys.ts';
import { NotFoundError } from '../../../../../contracts/lib/errors.ts';
import { tenantIdSchema, ulidSchema } from '../../../../../contracts/spec/names.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { type Context, endpoint } from '../../../../api-kit/endpoint.ts';
import { recordRequest, requestReconcile } from '../../../../api-kit/operations.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { requireTeamRetention } from '../../../../api-kit/team-limits.ts';
import { cellOf, changeTenant } from '../../../../api-kit/tenant-access.ts';
import { hasActivity } from '../../../../engine/activity-of.ts';
import { send } from '../../../../engine/dispatch.ts';
import { isPruneDue } from '../plan/due.ts';
import { withBackups } from '../plan/turn.ts';
import {
  backupsOfDeleted,
  listedBackupSchema,
  type OwnBackups,
  ownBackups,
  withExpiries,
} from './own-backups.ts';

/**
 * The limit exists because each manifest is part of the descriptor, the tenant's copy in S3, which is written every hour.
 */
const mostKept = 100;
/** A function that has begun to delete a snapshot finishes within this time. */
const deletingMs = 5 * 60_000;

const secondsText = 'must be from 1 day to 10 years';

/** `--to` takes a name, an id, a revision or a time, so a name must be none of the others. */
function isAmbiguous(name: string): boolean {
  if (/^(newest|(rev(ision)?)?\d+|[0-9a-z]{26})$/i.test(name)) return true;
  try {
    return Boolean(readPastTime(name, { now: new Date(1e12), zone: 'UTC' }));
  } catch (error) {
    if (error instanceof UnclearText) return false;
    throw error;
  }
}

export const keepBodySchema = z.strictObject({
  name: backupNameSchema
    .refine(
      (name) => !isAmbiguous(name),
      'could be taken for a time, a revision or an id: use a name such as before-upgrade',
    )
    .optional(),
  seconds: z
    .int(secondsText)
    .min(86_400, secondsText)
    .max(3_720 * 86_400, secondsText)
    .describe('Counted from now.'),
});

export const keptAnswerSchema = z.strictObject({ backup: listedBackupSchema });

const params = z.strictObject({ tenantId: tenantIdSchema, backup: backupNameSchema });
const answers = { 200: { description: 'The snapshot', schema: keptAnswerSchema } };

const keeping = {
  method: 'post',
  description:
    'Nothing deletes it in that time, not even the deletion of the tenant. It never expires sooner than before.',
  body: plainBody(keepBodySchema),
  answers,
  refusals: [404, 409, 413, 415, 422],
} as const;

export const keepBackup = endpoint({
  ...keeping,
  path: '/v1/tenants/{tenantId}/backups/{backup}/keep',
  operationId: 'keepBackup',
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Keep a full snapshot, given by its id or name',
  params,
  async handle({ params: { tenantId, backup }, body }, context) {
    const owned = await ownBackups(context.deps, tenantId);
    return keep(context, owned, find(tenantId, owned.backups, backup), body);
  },
});

export const keepBackupOfLife = endpoint({
  ...keeping,
  path: '/v1/lives/{tenantId}/{lifeId}/backups/{backup}/keep',
  operationId: 'keepBackupOfLife',
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Keep a full snapshot of a deleted tenant of this name',
  params: params.extend({ lifeId: ulidSchema }),
  async handle({ params: { tenantId, lifeId, backup }, body }, context) {
    const owned = await backupsOfDeleted(context.deps, tenantId, lifeId);
    return keep(context, owned, find(tenantId, owned.backups, backup), body);
  },
});

const release = {
  method: 'post',
  description: 'Ordinary retention applies to the snapshot again, and may delete it at once.',
  answers,
  refusals: [404, 409, 422],
} as const;

export const releaseBackup = endpoint({
  ...release,
  path: '/v1/tenants/{tenantId}/backups/{backup}/release',
  operationId: 'releaseBackup',
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Stop keeping a full snapshot',
  params,
  async handle({ params: { tenantId, backup } }, context) {
    const owned = await ownBackups(context.deps, tenantId);
    return stopKeeping(context, owned, find(tenantId, owned.backups, backup));
  },
});

export const releaseBackupOfLife = endpoint({
  ...release,
  path: '/v1/lives/{tenantId}/{lifeId}/backups/{backup}/release',
  operationId: 'releaseBackupOfLife',
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Stop keeping a full snapshot of a deleted tenant of this name',
  params: params.extend({ lifeId: ulidSchema }),
  async handle({ params: { tenantId, lifeId, backup } }, context) {
    const owned = await backupsOfDeleted(context.deps, tenantId, lifeId);
    return stopKeeping(context, owned, find(tenantId, owned.backups, backup));
  },
});

async function keep(
  context: Context,
  owned: OwnBackups,
  backup: Backup,
  body: z.infer<typeof keepBodySchema>,
) {
  const [now, name] = [context.deps.clock.now(), body.name ?? backup.kept?.name];
  const others = owned.backups.filter((other) => other !== backup);
  requireRoomToKeep(backup.tenantId, others, name, now);
  const ageMs = now.getTime() - Date.parse(backup.contentAt);
  requireTeamRetention(context.deps, backup.tenantId, ageMs + body.seconds * 1000);
  await requireKeepable(context.deps, owned, backup);
  const untilMs = Math.max(now.getTime() + body.seconds * 1000, Date.parse(backup.kept?.until ?? '') || 0);
  return mark(context, owned, backup, { ...(name && { name }), until: new Date(untilMs).toISOString() });
}

function find(tenantId: string, backups: readonly Backup[], wanted: string): Backup {
  const backup = backupNamed(backups, wanted);
  if (backup !== undefined) return backup;
  throw new NotFoundError(
    `"${tenantId}" has no snapshot "${wanted}". List them: nanny backup list ${tenantId}`,
  );
}

/** @throws ApiError `conflict` */
export function requireRoomToKeep(
  tenantId: string,
  others: readonly Backup[],
  name: string | undefined,
  now: Date,
): void {
  const kept = others.filter((backup) => isKeptAt(backup, now));
  if (name !== undefined && backupNamed(kept, name) !== undefined)
    throw new ApiError(
      'conflict',
      `"${tenantId}" already keeps a snapshot named "${name}". Choose another name, or release it: nanny backup release ${tenantId} ${name}`,
    );
  if (kept.length >= mostKept)
    throw new ApiError(
      'conflict',
      `"${tenantId}" keeps ${mostKept} snapshots, which is the limit. Release one: nanny backup release ${tenantId} <backup>`,
    );
}

async function requireKeepable(deps: ApiDeps, owned: OwnBackups, backup: Backup): Promise<void> {
  const { tenantId, backupId, key, damaged, incarnation } = backup;
  const refusal = (why: string) =>
    new ApiError(
      'conflict',
      `Snapshot ${backupId} cannot be kept: ${why}. Choose another one: nanny backup list ${tenantId}`,
    );
  const { tenant, tombstones } = owned;
  const isOfDeleted = tenant === undefined || incarnation < (tenant.firstIncarnation ?? 1);
  const owner = isOfDeleted ? (tombstones[0] ?? tenant) : tenant;
  if (damaged !== undefined) throw refusal(`it is damaged (${damaged.problem})`);
  if (owner === undefined || !key.startsWith(tenantPrefix(owner.cell, tenantId)))
    throw refusal('its object does not belong to this tenant');
  // Retention reads the manifests before it deletes, so it would miss a mark that is written in between. A snapshot that
  // it may be deleting now or in the next minutes therefore cannot be kept.
  const soon = new Date(deps.clock.now().getTime() + deletingMs);
  const { expiresAt } = withExpiries(owned, soon).find((each) => each.backupId === backupId)!;
  const mayPrune =
    isOfDeleted || (!hasActivity(tenant, 'hibernated', 'moved', 'vacating') && isPruneDue(tenant, soon));
  if (mayPrune && expiresAt !== null && new Date(expiresAt) <= soon)
    throw refusal('it has expired and is being deleted');
  const [object] = await deps.objectsOf(cellOf(deps, owner)).list(key, { limit: 1 });
  if (object?.key !== key) throw refusal('its object is no longer in the bucket');
}

function stopKeeping(context: Context, owned: OwnBackups, backup: Backup) {
  const now = context.deps.clock.now();
  if (backup.kept === undefined)
    throw new ApiError(
      'conflict',
      `Snapshot ${backup.backupId} is not kept, so there is nothing to release.`,
    );
  return mark(context, owned, backup, { ...backup.kept, until: now.toISOString() });
}

async function mark(
  context: Context,
  owned: OwnBackups,
  { tenantId, backupId }: Backup,
  kept: { name?: string; until: string },
) {
  const { deps, caller } = context;
  const stored = await deps.store.getBackup(tenantId, backupId);
  if (stored === undefined) throw new NotFoundError(`Snapshot ${backupId} has just been deleted.`);
  const now = deps.clock.now();
  // Of two marks, the later one counts. This one must be later than the stored one, even if the clocks disagree.
  const at = new Date(Math.max(now.getTime(), Date.parse(stored.kept?.at ?? '') + 1 || 0)).toISOString();
  const marked = { ...stored, kept: { ...kept, at } };
  await deps.store.putBackup(marked);
  // The backup function takes the mark to the descriptor, from which a rebuild and the second site learn it.
  const [tombstone] = owned.tombstones;
  if (owned.tenant !== undefined) {
    const { tenant } = await changeTenant(deps, tenantId, (newest) => withBackups(newest, { keptAt: at }));
    await requestReconcile(deps, tenant, 'backup');
  } else if (tombstone !== undefined) {
    const messages = [{ controller: 'backup', seconds: 0, isUrgent: false }] as const;
    await send({ dispatcher: deps.dispatcherOf(cellOf(deps, tombstone)) }, tenantId, {
      checkAt: now,
      messages,
    });
  }
  const what = isKeptAt(marked, now) ? `is kept until ${kept.until}` : 'is released';
  await recordRequest(context, tenantId, `Snapshot ${backupId} ${what}, requested by ${caller.arn}`);
  const backups = [marked, ...owned.backups.filter((other) => other.backupId !== backupId)];
  return { status: 200 as const, body: { backup: withExpiries({ ...owned, backups }, now)[0] } };
}
