import { toStored } from '../../contracts/lib/unknown-fields.ts';
import { withConditionList } from '../engine/phase.ts';
import { addDeferred, needsNoLease } from '../features/operations/deferred.ts';
import type { ConditionType } from '../model/condition.ts';
import { type TenantRecord, tenantRecordSchema } from '../model/tenant.ts';
import { withReleasedDeletion } from './released-deletion.ts';
import { type ReadableRecord, withReleasedHandover } from './released-handover.ts';

/*
 * The table and the descriptors keep a tenant's record in the layout and with the names of release 0.2, so that a
 * rollback can read it. This file converts between that format and `TenantRecord`. Objects move as a whole, so fields
 * of a newer release stay with them. A field that has no row here is stored where `TenantRecord` has it.
 */

type Fields = Record<string, unknown>;

/** Stored path and path in the record. The rows apply in this order when a record is read. */
export const movedFields: readonly (readonly [stored: string, record: string])[] = [
  ['nextCheckAt', 'schedule.nextCheckAt'],
  ['backoff.duty', 'backoff.controller'],
  ['backoff', 'schedule.backoff'],
  ['queued', 'schedule.queued'],
  ['aside', 'deferred'],
  ['replaceRequests', 'membership.replaceRequests'],
  ['unowned', 'membership.unownedTasks'],
  ['memberTasks', 'membership.tasks'],
  ['startFailure', 'membership.startFailure'],
  ['halfDoneSince', 'membership.halfDoneSince'],
  ['seenAt', 'health.seenAt'],
  ['sickSince', 'health.unhealthySince'],
  ['members.*.seen.sickSince', 'members.*.seen.unhealthySince'],
  ['leftDisks', 'disks.leftSince'],
  ['formerMembers', 'disks.formerMembers'],
  ['unusedDisks', 'disks.unused'],
  ['keptDisks', 'disks.kept'],
  ['nameServiceId', 'dns.serviceId'],
  ['dnsChanges', 'dns.changes'],
  ['badZone', 'zones.bad'],
  ['closedZone', 'zones.closed'],
  ['failedZone', 'zones.failed'],
  ['rebalanceTriedAt', 'zones.rebalanceTriedAt'],
  ['dataBytes', 'space.dataBytes'],
  ['usage', 'space.usage'],
  ['spaceTriedAt', 'space.triedAt'],
  ['backups.doubt', 'backups.failedDrill'],
  ['backups.distrusted', 'backups.suspectMembers'],
  ['pki.withdrawn', 'pki.revoked'],
];

const moves = movedFields.map(([stored, record]) => [stored.split('.'), record.split('.')] as const);

/** Brings a stored record into today's layout. The result still has to be validated. */
export function fromStoredLayout(stored: unknown): unknown {
  if (!isObject(stored)) return stored;
  const record = moves.reduce((fields, [from, to]) => moved(fields, from, to), stored);
  return readConditions(readTurn(readMessages(record)));
}

/** Converts open work that an earlier release has begun. */
export function withReleasedWork(stored: ReadableRecord): TenantRecord {
  const tenant = withReleasedDeletion(withReleasedHandover(stored));
  // Release 0.1 has a backup or a drill as the record's operation.
  if (tenant.operation === undefined || !needsNoLease(tenant.operation)) return tenant;
  const { operation, ...rest } = tenant;
  return addDeferred(rest, operation);
}

/**
 * Validates a record, and returns it as it is stored, with the unknown fields that it was read with.
 * @throws ZodError
 */
export const toStoredRecord = (record: TenantRecord): Fields =>
  toStoredLayout(toStored(tenantRecordSchema, record));

export const toStoredLayout = (record: TenantRecord): Fields =>
  moves.reduceRight(
    (fields, [to, from]) => moved(fields, from, to),
    writeTurn(writeMessages(writeConditions(record))),
  );

const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Paths have a common beginning, where `*` stands for every field. After that, one of them has one name left. */
function moved(fields: Fields, from: readonly string[], to: readonly string[]): Fields {
  const [[source = '', ...fromRest], [target = '', ...toRest]] = [from, to];
  if (source === target) {
    const inner = (value: unknown) => (isObject(value) ? moved(value, fromRest, toRest) : value);
    const names = source === '*' ? Object.keys(fields) : source in fields ? [source] : [];
    return { ...fields, ...Object.fromEntries(names.map((name) => [name, inner(fields[name])])) };
  }
  const [value, rest] = taken(fields, source, fromRest[0]);
  return value === undefined ? fields : put(rest, target, toRest[0], value);
}

/** Removes a field, or a field of a part. A part that becomes empty is removed too. */
function taken(fields: Fields, name: string, inner: string | undefined): [unknown, Fields] {
  const { [name]: value, ...rest } = fields;
  if (inner === undefined) return [value, rest];
  if (!isObject(value)) return [undefined, fields];
  const { [inner]: field, ...part } = value;
  return [field, Object.keys(part).length === 0 ? rest : { ...rest, [name]: part }];
}

const put = (fields: Fields, name: string, inner: string | undefined, value: unknown): Fields => ({
  ...fields,
  [name]: inner === undefined ? value : { ...(fields[name] as Fields), [inner]: value },
});

/** `recheckBeside` is the message for the backup function, and `recheck` that for any other. */
function readMessages({ recheck, recheckBeside, ...fields }: Fields): Fields {
  const messages = [recheck, recheckBeside].filter(isObject).map(({ duty, at }) => [duty, at]);
  return messages.length === 0 ? fields : put(fields, 'schedule', 'messages', Object.fromEntries(messages));
}

function writeMessages({ schedule: { messages = {}, ...schedule }, ...record }: TenantRecord) {
  const stored = Object.entries(messages).map(([duty, at]): [string, Fields] => [
    duty === 'backup' ? 'recheckBeside' : 'recheck',
    { duty, at },
  ]);
  return { ...record, schedule, ...Object.fromEntries(stored) };
}

function readTurn(fields: Fields): Fields {
  if (!isObject(fields.remediation)) return fields;
  const { waitsUntil: until, resumedAt: at, ...remediation } = fields.remediation;
  if (until === undefined && at === undefined) return fields;
  const turn = until === undefined ? { name: 'taken', at } : { name: 'waiting', until };
  return { ...fields, remediation: { ...remediation, turn } };
}

function writeTurn(record: Pick<TenantRecord, 'remediation'>): Fields {
  if (record.remediation?.turn === undefined) return record;
  const { turn, ...remediation } = record.remediation;
  const stored = turn.name === 'waiting' ? { waitsUntil: turn.until } : { resumedAt: turn.at };
  return { ...record, remediation: { ...remediation, ...stored } };
}

/** Release 0.5 rejects a record with one of these in `status.conditions`. They are stored apart, by their positions. */
const laterConditionTypes: readonly ConditionType[] = ['MembersResponsive'];

function readConditions({ laterConditions, ...fields }: Fields): Fields {
  const { status } = fields;
  if (!isObject(laterConditions) || !isObject(status) || !Array.isArray(status.conditions)) return fields;
  const conditions = [...status.conditions];
  for (const [position, condition] of Object.entries(laterConditions)) {
    // A newer release computes its own conditions again.
    if (isObject(condition) && laterConditionTypes.some((type) => type === condition.type))
      conditions.splice(Number(position), 0, condition);
  }
  return put(fields, 'status', 'conditions', conditions);
}

function writeConditions(record: TenantRecord): TenantRecord & { laterConditions?: Fields } {
  const { status } = record;
  const later = [...status.conditions.entries()].filter(([, { type }]) => laterConditionTypes.includes(type));
  if (later.length === 0) return record;
  const conditions = status.conditions.filter(({ type }) => !laterConditionTypes.includes(type));
  return { ...withConditionList(record, conditions), laterConditions: Object.fromEntries(later) };
}
