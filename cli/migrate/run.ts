import type { MigrationDocument, TenantDocument } from '../../client/api/documents.ts';
import type { Body } from '../../client/api/request.ts';
import { shortTime } from '../../client/text/spans.ts';
import { fenceOf } from '../../contracts/api/migration/fence.ts';
import type { Api } from '../deployment/api.ts';
import type { JobContext } from '../deployment/job.ts';
import { CliError, UsageError } from '../system/errors.ts';
import { type Access, type AccessOptions, accessOf, timeoutMsOf } from './access.ts';
import { addressOf, OldTenant, type OldTenantOptions } from './old-tenant.ts';
import { remembered } from './remembered.ts';
import type { RiskOptions } from './risks.ts';
import { Source } from './source.ts';
import { explained } from './source-member.ts';

export interface RunOptions extends AccessOptions, OldTenantOptions, RiskOptions {
  /** Seconds, for each wait outside the pause. */
  readonly timeout: number;
  readonly yes?: boolean;
}

interface Request {
  readonly tenantId: string;
  readonly options: RunOptions;
  wantedSpec(): Promise<Readonly<Record<string, unknown>>>;
}

export type Migrating = TenantDocument & { readonly migration: MigrationDocument };

/** Polling is part of the pause. */
const fastPollMs = 100;
const pollMs = 500;

/** One run of a `nanny migrate` command. All state is in the tenant and in the source, so any run can follow any other. */
export class Run {
  readonly context: JobContext;
  readonly api: Api;
  readonly tenantId: string;
  readonly options: RunOptions;
  /** Reads the fields of the spec that the user has set. */
  readonly wantedSpec: Request['wantedSpec'];
  #source: Source | undefined;
  #access: Access | undefined;
  #oldTenant: OldTenant | undefined;

  private constructor(context: JobContext, api: Api, { tenantId, options, wantedSpec }: Request) {
    this.context = context;
    this.api = api;
    this.tenantId = tenantId;
    this.options = options;
    this.wantedSpec = wantedSpec;
  }

  static async with(context: JobContext, request: Request, act: (run: Run) => Promise<void>): Promise<void> {
    const { options } = request;
    if (options.fromTenant !== undefined && options.endpoints !== undefined)
      throw new UsageError('Specify either --from-tenant or --endpoints.');
    const run = new Run(context, await context.api(), request);
    try {
      await act(run);
    } catch (error) {
      throw explained(error);
    } finally {
      run.#source?.close();
    }
  }

  /** Undefined unless the source is a tenant. @param tenant the new one, if it exists */
  async oldTenant(tenant: Migrating | undefined): Promise<OldTenant | undefined> {
    const { context, api, options } = this;
    const recorded = tenant?.migration.oldTenant ?? undefined;
    if (recorded === undefined && options.fromTenant === undefined) return undefined;
    if (recorded === undefined && tenant !== undefined)
      throw new UsageError(
        `The source of "${this.tenantId}" is no tenant. Leave out --from-tenant, or choose another name.`,
      );
    const fromProfile = options.fromProfile ?? (tenant && (await remembered(api, tenant)).fromProfile);
    this.#oldTenant ??= await OldTenant.open(context.world, api, { ...options, fromProfile }, recorded);
    return this.#oldTenant;
  }

  /** Tells the old tenant, if there is one, how far the attempt has come. */
  async recordDeparture(tenant: Migrating, state: Body<'DepartureRequest'>['state']): Promise<void> {
    const { number, deadline } = tenant.migration.attempt!;
    const old = await this.oldTenant(tenant);
    await old?.record({
      state,
      deadline,
      fence: fenceOf(tenant.id, number),
      to: addressOf(this.api, tenant),
    });
  }

  async access(tenant: Migrating | undefined): Promise<Access> {
    const {
      context: { world },
      api,
      options,
    } = this;
    const old = await this.oldTenant(tenant);
    if ((tenant ?? old ?? options.endpoints ?? world.env.ETCDCTL_ENDPOINTS) === undefined)
      throw this.#notFound();
    const earlier = tenant && {
      endpoints: tenant.migration.source.endpoints.join(),
      ...(await remembered(api, tenant)),
    };
    this.#access ??= await (old
      ? old.access(world, timeoutMsOf(options))
      : accessOf(world, options, earlier));
    return this.#access;
  }

  /** Connects at the first call. */
  async source(tenant: Migrating | undefined): Promise<Source> {
    const old = (await this.oldTenant(tenant))?.document;
    const clusterId = old?.clusterId ?? tenant?.migration.source.clusterId;
    this.#source ??= await Source.connect(await this.access(tenant), clusterId).catch((error: unknown) => {
      if (old === undefined || !(error instanceof CliError) || error.code !== 'source-unreachable')
        throw error;
      const message = `The members of "${old.tenantId}" do not answer at ${old.endpoints.join(', ')}. Run this command in a network from which its clients reach them.`;
      throw new CliError(message, { code: error.code, cause: error });
    });
    return this.#source;
  }

  /** Without a terminal, only `--yes` confirms. @throws CliError */
  async confirm(
    effects: readonly string[],
    question: string,
    declined = 'Nothing was changed.',
  ): Promise<void> {
    effects.forEach(this.context.progress);
    const answer = this.options.yes || (await this.context.ask(question));
    if (answer === undefined) throw new UsageError('To confirm, add --yes to this command.');
    if (!answer) throw new CliError(declined, { code: 'not-confirmed' });
  }

  /** Undefined if there is no such tenant. @throws CliError if it is not the target of a migration */
  async find(): Promise<Migrating | undefined> {
    const { tenantId } = this;
    const tenant = await this.api.call('getTenant', { tenantId }).catch((error: unknown) => {
      if (error instanceof CliError && error.code === 'not-found') return undefined;
      throw error;
    });
    if (tenant === undefined || tenant.migration) return tenant as Migrating | undefined;
    throw new CliError(
      `Tenant "${tenantId}" exists and was not created by a migration. A migration needs a new tenant: choose another name.`,
      { code: 'conflict' },
    );
  }

  async read(): Promise<Migrating> {
    const tenant = await this.find();
    if (tenant === undefined) throw this.#notFound();
    return tenant;
  }

  #notFound(): CliError {
    const begin = `nanny migrate prepare ${this.tenantId} --endpoints <source>`;
    return new CliError(`There is no tenant "${this.tenantId}". To begin a migration: ${begin}`, {
      code: 'not-found',
    });
  }

  /**
   * Polls the tenant. The API may be unreachable in between.
   * @param signal ends the wait in place of `--timeout`
   */
  async until(
    what: string,
    isDone: (tenant: Migrating) => boolean,
    signal?: AbortSignal,
  ): Promise<Migrating> {
    const { world } = this.context;
    const begin = world.now().getTime();
    for (;;) {
      signal?.throwIfAborted();
      const tenant = await this.read().catch((error: unknown) => {
        if (error instanceof CliError && error.code === 'unreachable') return undefined;
        throw error;
      });
      if (tenant !== undefined && isDone(tenant)) return tenant;
      if (tenant?.phase === 'deleting')
        throw new CliError(`Tenant "${this.tenantId}" is being deleted.`, { code: 'deleting' });
      const waitedMs = world.now().getTime() - begin;
      if (signal === undefined && waitedMs > this.options.timeout * 1_000) {
        const message = `Gave up waiting for ${what} after ${shortTime(waitedMs)}. Run the command again to continue. To see why: nanny get ${this.tenantId}`;
        throw new CliError(message, { code: 'timeout' });
      }
      await world.sleep(signal ? fastPollMs : pollMs);
    }
  }
}

/** Rejects as soon as the signal aborts, even if the work hangs in a call. */
export function within<T>(signal: AbortSignal, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) reject(signal.reason);
    signal.addEventListener('abort', () => reject(signal.reason), { once: true });
    work.then(resolve, reject);
  });
}
