// Up to release 0.7, a record was stored in the layout and with the names of release 0.2. Objects move as a whole, so
// unknown fields stay with them.

import { conditionSchema } from '../../model/record/condition.ts';

type Fields = Record<string, unknown>;

/** Stored path and path in the record. The rows apply in this order when a record is read. */
const movedFields: readonly (readonly [stored: string, record: string])[] = [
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

/** Notes about nannies of release 0.5 and earlier, which nothing reads any more. */
const droppedFields = [
  'handover.unsealable',
  'consistency.dispute.cannotBlockWrites',
  'members.*.seen.slowSince',
].map((path) => path.split('.'));

/** Brings a stored record into today's layout. The result still has to be validated. */
export function withCurrentLayout(stored: unknown): unknown {
  if (!isObject(stored)) return stored;
  const record = moves.reduce((fields, [from, to]) => moved(fields, from, to), stored);
  return readConditions(readTurn(readMessages(droppedFields.reduce(dropped, record))));
}

const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Changes the object in the field `name`, where `*` stands for every field. */
function within(fields: Fields, name: string, change: (part: Fields) => Fields): Fields {
  const names = (name === '*' ? Object.keys(fields) : [name]).filter((each) => isObject(fields[each]));
  if (names.length === 0) return fields;
  return { ...fields, ...Object.fromEntries(names.map((each) => [each, change(fields[each] as Fields)])) };
}

const dropped = (fields: Fields, [name = '', ...rest]: readonly string[]): Fields =>
  rest.length === 0 ? taken(fields, name, undefined)[1] : within(fields, name, (part) => dropped(part, rest));

/** Paths have a common beginning. After that, one of them has one name left. */
function moved(fields: Fields, from: readonly string[], to: readonly string[]): Fields {
  const [[source = '', ...fromRest], [target = '', ...toRest]] = [from, to];
  if (source === target) return within(fields, source, (part) => moved(part, fromRest, toRest));
  const [value, rest] = taken(fields, source, fromRest[0]);
  return value === undefined ? fields : put(rest, target, toRest[0], value);
}

/** Removes a field, or a field of a part. A part that becomes empty is removed too. */
function taken(fields: Fields, name: string, inner: string | undefined): [unknown, Fields] {
  if (!(name in fields)) return [undefined, fields];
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

function readTurn(fields: Fields): Fields {
  if (!isObject(fields.remediation)) return fields;
  const { waitsUntil: until, resumedAt: at, ...remediation } = fields.remediation;
  if (until === undefined && at === undefined) return fields;
  const turn = until === undefined ? { name: 'taken', at } : { name: 'waiting', until };
  return { ...fields, remediation: { ...remediation, turn } };
}

/** Conditions of the newer types were stored apart, by their positions. */
function readConditions({ laterConditions, ...fields }: Fields): Fields {
  const { status } = fields;
  if (!isObject(laterConditions) || !isObject(status) || !Array.isArray(status.conditions)) return fields;
  const conditions = [...status.conditions];
  for (const [position, condition] of Object.entries(laterConditions)) {
    if (isObject(condition) && conditionSchema.shape.type.safeParse(condition.type).success)
      conditions.splice(Number(position), 0, condition);
  }
  return put(fields, 'status', 'conditions', conditions);
}
