import { differenceOf } from '../../contracts/api/migration/fingerprint.ts';
import { EtcdError } from '../../node-image/src/etcd/errors.ts';
import { CliError } from '../system/errors.ts';
import type { Access } from './access.ts';
import type { Migrating, Run } from './run.ts';
import { changeOfUsers } from './source.ts';
import { SourceMember, unlessOfEtcd } from './source-member.ts';
import { urlsOf } from './stopped-source.ts';

const timeoutMs = 2_000;

interface Answer {
  readonly member: SourceMember;
  readonly etcdId: string;
  /** Undefined if the write had no answer, as without a quorum. */
  readonly refusesWrites: boolean | undefined;
  readonly change: string | undefined;
}

export interface Survey {
  readonly answers: readonly Answer[];
  /** The voters that have not refused a write, by URL or ID. */
  readonly unproven: readonly string[];
  /** Something has answered that does not accept the credentials, or whose certificate is not trusted. */
  readonly refusal: EtcdError | undefined;
}

/** Observes the source after the commit, at every URL that it is known by. It needs no member to answer. */
export class SourceWatch {
  readonly #run: Run;
  readonly #tenant: Migrating;
  readonly #access: Access;
  readonly #clusterId: string;
  readonly #members: readonly SourceMember[];
  /** A member has accepted a write, in this run or an earlier one. */
  isUnfenced: boolean;

  private constructor(run: Run, tenant: Migrating, access: Access, clusterId: string) {
    [this.#run, this.#tenant, this.#access, this.#clusterId] = [run, tenant, access, clusterId];
    const { migration } = tenant;
    const urls = new Set([...access.endpoints, ...(migration.oldTenant ? [] : urlsOf(migration))]);
    this.#members = [...urls].map((url) => new SourceMember(url, access));
    this.isUnfenced = migration.unfenced === true || migration.diverged !== null;
  }

  static async with<T>(run: Run, tenant: Migrating, use: (watch: SourceWatch) => Promise<T>): Promise<T> {
    const clusterId = (await run.oldTenant(tenant))?.document.clusterId ?? tenant.migration.source.clusterId;
    const watch = new SourceWatch(run, tenant, await run.access(tenant), clusterId);
    try {
      return await use(watch);
    } finally {
      for (const member of watch.#members) member.close();
    }
  }

  /** Asks every member, and records a lost fence. @throws CliError if the source has changed since the cutover */
  async survey(): Promise<Survey> {
    const { api, tenantId } = this.#run;
    const { identity } = this.#tenant.migration;
    const results = await Promise.all(
      this.#members.map((member) =>
        this.#ask(member).catch((error: EtcdError) => unlessOfEtcd(error) ?? error),
      ),
    );
    const answers = results.flatMap((each) => (each === undefined || each instanceof EtcdError ? [] : each));
    const change = answers.find((answer) => answer.change)?.change;
    if (change !== undefined) await diverged(this.#run, this.#tenant, change, this.#access.etcdctl);
    if (!this.isUnfenced && answers.some(({ refusesWrites }) => refusesWrites === false)) {
      this.isUnfenced = true;
      await api.call('finishMigration', { tenantId, body: { source: 'unfenced' } });
    }
    const proven = answers.filter(({ refusesWrites }) => refusesWrites);
    const unproven = identity
      ? identity.members.flatMap(({ id, url = id, isLearner }) =>
          isLearner || proven.some(({ etcdId }) => etcdId === id) ? [] : url,
        )
      : this.#members.flatMap((each) => (proven.some(({ member }) => member === each) ? [] : each.url));
    const refusal = results
      .filter((each) => each instanceof EtcdError)
      .find(({ retryable, message }) => !retryable || /certificate|SSL routines/.test(message));
    return { answers, unproven, refusal };
  }

  async #ask(member: SourceMember): Promise<Answer | undefined> {
    const { attempt, source } = this.#tenant.migration;
    const expected = attempt!.expected!;
    const { clusterId, etcdId, revision, isLearner } = await member.status(timeoutMs);
    // The source's name may already lead to the tenant.
    if (clusterId !== this.#clusterId) return undefined;
    // Some releases report their status to any client, so only the write shows that the credentials are refused.
    const unlessRefused = (error: unknown) =>
      error instanceof EtcdError && error.retryable ? undefined : Promise.reject(error);
    const refusesWrites = isLearner ? undefined : await member.refusesWrites(timeoutMs).catch(unlessRefused);
    // A member that is behind has taken no other write.
    let change = revision > expected.revision ? differenceOf({ ...expected, revision }, expected) : undefined;
    if (refusesWrites !== undefined)
      change ??= await changeOfUsers(member, source.etcdVersion, expected, timeoutMs).catch(unlessOfEtcd);
    return { member, etcdId, refusesWrites, change };
  }
}

/** Records that the source has changed since the cutover. @throws CliError always */
export async function diverged(
  { api, tenantId }: Run,
  { migration }: Migrating,
  change: string,
  etcdctl = 'etcdctl',
): Promise<never> {
  const problem = `it ${change}`;
  await api.call('finishMigration', { tenantId, body: { source: 'changed', problem } });
  const { oldTenant, attempt } = migration;
  const { revision } = attempt!.expected!;
  const next = oldTenant
    ? `The old tenant's backups have them, after revision ${revision}. To stop its members: nanny migrate finish ${tenantId} --accept-risk missing-writes`
    : `To list changed keys: ${etcdctl} watch --prefix "" --rev ${revision + 1}. Then stop the source and run: nanny migrate finish ${tenantId} --source-stopped`;
  throw new CliError(
    `THE SOURCE HAS TAKEN WRITES SINCE THE CUTOVER, and "${tenantId}" lacks them: ${problem}. Move its remaining clients, and repeat those writes on the tenant. ${next}`,
    { code: 'source-diverged' },
  );
}
