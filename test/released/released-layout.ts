/** Writes a record as releases 0.2 to 0.7 have stored it. It is independent of the migration that reads that layout. */

/** Stored path and path in the record. */
const movedFields = [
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

function move(fields, [name, ...from], to) {
  if (name === to[0]) {
    const parts = name === '*' ? Object.values(fields) : [fields[name]];
    for (const part of parts) if (part !== undefined) move(part, from, to.slice(1));
    return;
  }
  const [holder, field] = from.length === 0 ? [fields, name] : [fields[name] ?? {}, from[0]];
  if (holder[field] !== undefined) fields[to[0]] = holder[field];
  delete holder[field];
}

export function inReleasedLayout(record) {
  const item = JSON.parse(JSON.stringify(record));
  for (const [stored, path] of movedFields.toReversed()) move(item, path.split('.'), stored.split('.'));
  for (const [duty, at] of Object.entries(item.schedule.messages ?? {}))
    item[duty === 'backup' ? 'recheckBeside' : 'recheck'] = { duty, at };
  delete item.schedule.messages;
  const { turn } = item.remediation ?? {};
  if (turn)
    Object.assign(
      item.remediation,
      turn.name === 'waiting' ? { waitsUntil: turn.until } : { resumedAt: turn.at },
    );
  delete item.remediation?.turn;
  const conditions = [...item.status.conditions.entries()];
  const isLater = ([, { type }]) => type === 'MembersResponsive';
  if (conditions.some(isLater)) item.laterConditions = Object.fromEntries(conditions.filter(isLater));
  item.status.conditions = conditions.filter((entry) => !isLater(entry)).map(([, condition]) => condition);
  return item;
}
