import { isFence } from '../../contracts/api/migration/fence.ts';
import type { Fingerprint } from '../../contracts/api/migration/fingerprint.ts';
import { parseJson } from '../../contracts/lib/parse-json.ts';
import { compareVersions } from '../../contracts/lib/version-order.ts';
import { requestLimits } from '../../contracts/spec/etcd-fields.ts';
import { memberNameSchema } from '../../contracts/spec/names.ts';
import { EtcdError } from '../../node-image/src/etcd/errors.ts';
import { hasAuthStatus, refusal, type Source } from './source.ts';
import type { SourceMember } from './source-member.ts';

/** What the tenant's settings depend on. */
export interface SourceFacts {
  readonly version: string;
  readonly revision: number;
  readonly keys: number;
  /** Without free pages, which are not copied. */
  readonly bytes: number;
  readonly quotaBytes: number | undefined;
  /** One more than a tenant's maximum if the source allows more. */
  readonly maxRequestKiB: number;
  readonly maxTxnOps: number;
  /** etcd 3.4 does not report it, so there it means that users exist. */
  readonly hasAuth: boolean;
  /** The HashKV on which the members agree. */
  readonly hashed: Pick<Fingerprint, 'revision' | 'compactRevision' | 'hash'>;
  readonly kubernetes: { readonly nodes: number; readonly objects: number } | undefined;
}

/**
 * Checks that the source can be migrated, and changes nothing in it.
 * @throws CliError, EtcdError
 */
export async function checkSource(source: Source, options: { ignoreV2Keys?: boolean }): Promise<SourceFacts> {
  const { main, version } = source;
  if (compareVersions(version, '3.4.0') < 0)
    throw refusal(
      `The source runs etcd ${version}, and 3.4 is the oldest that can be migrated. Upgrade it first.`,
    );
  // Only the role root may list users, and the snapshot and the fence need that role too.
  const { users } = await main.call('userList', {});
  await requireNoAlarm(source);
  const keys = await count(main, '');
  const status = await main.status();
  const hashed = await requireEqualHashes(source);
  if (!options.ignoreV2Keys && compareVersions(version, '3.6.0') < 0 && (await mayHaveV2Keys(source))) {
    throw refusal(
      'The source has keys in the v2 API, which no snapshot holds and no tenant serves. Move their clients to the v3 API first. To leave these keys behind: --ignore-v2-keys',
    );
  }
  const objects = await count(main, '/registry/');
  return {
    ...{
      version,
      revision: status.revision,
      keys,
      bytes: status.dbSizeInUse,
      quotaBytes: await main.quotaBytes(status),
      hashed,
    },
    hasAuth: hasAuthStatus(version) ? (await main.call('authStatus', {})).enabled : users.length > 0,
    maxRequestKiB: await maxRequestKiB(main),
    maxTxnOps: await maxTxnOps(main),
    // kube-apiserver keeps the time of its last compaction in this key, whatever its --etcd-prefix.
    kubernetes:
      (await count(main, '/registry/namespaces/')) + (await count(main, 'compact_rev_key')) > 0
        ? { nodes: await count(main, '/registry/minions/'), objects }
        : undefined,
  };
}

/** Its control plane would go on repairing it, and a recovery would end the fence. */
export async function refuseTenant({ listed, main }: Source): Promise<void> {
  if (!listed.some(({ name }) => memberNameSchema.safeParse(name).success)) return;
  if ((await main.issuer()) !== 'etcd-nanny') return;
  throw refusal(
    'The source is a tenant of etcd-nanny, whose control plane has to take part in a move. Name it with --from-tenant instead of --endpoints, and its deployment with --from-url if that is another one.',
  );
}

/** NOSPACE may stay: a tenant with a larger quota is the cure. */
export async function requireNoAlarm(source: Source): Promise<void> {
  const corrupt = (await source.alarms()).find(({ alarm }) => alarm === 'CORRUPT');
  if (corrupt === undefined) return;
  throw refusal(
    isFence(corrupt.memberId)
      ? `The source is fenced by a migration into another tenant, which may be serving its data. Finish or abort that migration. If its tenant is gone, lift the fence: ${source.liftCommand}`
      : `The source has the alarm CORRUPT for member ${corrupt.memberId}: its members disagree about the data. Repair the source first.`,
  );
}

async function count(member: SourceMember, prefix: string): Promise<number> {
  const key = Buffer.from(prefix || '\0');
  const rangeEnd = prefix === '' ? key : Buffer.concat([key.subarray(0, -1), Buffer.from([key.at(-1)! + 1])]);
  return Number((await member.call('range', { key, rangeEnd, countOnly: true }, 60_000)).count);
}

/** Only one member is copied, so all must agree. Hashes are comparable only between two compactions. */
async function requireEqualHashes({ reached }: Source): Promise<SourceFacts['hashed']> {
  for (let attempt = 0; attempt < 5; attempt += 1) {
    const revision = Math.min(
      ...(await Promise.all(reached.map(async ({ member }) => (await member.status()).revision))),
    );
    const hashes = await Promise.all(reached.map(({ member }) => member.hashAt(revision)));
    if (hashes.some((each) => each === undefined || each.compactRevision !== hashes[0]?.compactRevision))
      continue;
    if (new Set(hashes.map((each) => each!.hash)).size === 1) return { revision, ...hashes[0]! };
    const list = reached.map(({ member }, index) => `${member.url} has the hash ${hashes[index]!.hash}`);
    throw refusal(
      `The members of the source have different data at revision ${revision}: ${list.join(', ')}. Remove the member that is wrong from the source first.`,
    );
  }
  throw refusal(
    'The members of the source cannot be compared, because they are compacted at different revisions. Try again when all of them have caught up.',
  );
}

/** gRPC may receive this much more than `--max-request-bytes` (`grpcOverheadBytes` in etcd's v3rpc/grpc.go). */
export const grpcOverheadBytes = 512 * 1024;

/** No API reports the limit, but the refusal of a read that is too large names it. */
async function maxRequestKiB(member: SourceMember): Promise<number> {
  const beyond = requestLimits.maxRequestKiB.most + 1;
  const key = Buffer.alloc(beyond * 1024 + grpcOverheadBytes, 1);
  try {
    await member.call('range', { key, countOnly: true, serializable: true }, 60_000);
    return beyond;
  } catch (error) {
    const limit = error instanceof EtcdError && /larger than max \(\d+ vs\. (\d+)\)/.exec(error.message)?.[1];
    if (!limit) throw error;
    return Math.ceil((Number(limit) - grpcOverheadBytes) / 1024);
  }
}

/** Searches with transactions that only compare. */
async function maxTxnOps(member: SourceMember): Promise<number> {
  const comparison = { key: Buffer.from([0]) };
  const accepts = (length: number) =>
    member.call('txn', { compare: Array.from({ length }, () => comparison as never) }).then(
      () => true,
      (error: unknown) => {
        // Older releases refuse every transaction once the database is full.
        if (error instanceof EtcdError && /too many operations|space exceeded/.test(error.message))
          return false;
        throw error;
      },
    );
  let [accepted, refused]: [number, number] = [
    requestLimits.maxTxnOps.least,
    requestLimits.maxTxnOps.most + 2,
  ];
  for (let next = accepted + 1; refused - accepted > 1; next = Math.floor((accepted + refused) / 2)) {
    if (await accepts(next)) accepted = next;
    else refused = next;
  }
  return accepted;
}

/** A source without `--enable-v2` answers 404. With v2 authentication, the keys are hidden but likely to exist. */
async function mayHaveV2Keys({ main }: Source): Promise<boolean> {
  const answer = await main.get('/v2/keys/');
  const root = parseJson(answer?.text ?? '') as { node?: { nodes?: unknown[] } } | undefined;
  return answer?.status === 401 || (root?.node?.nodes?.length ?? 0) > 0;
}
