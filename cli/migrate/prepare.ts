import type { TenantDocument } from '../../client/api/documents.ts';
import type { Body } from '../../client/api/request.ts';
import { changedFields, type SpecInput } from '../../contracts/api/requests/spec-input.ts';
import { startFailureLines } from '../deployment/start-failure.ts';
import { describeBytes, plural, valueText } from '../output/format.ts';
import { CliError, UsageError } from '../system/errors.ts';
import { checkSource, refuseTenant, type SourceFacts } from './check.ts';
import { fencesOf, fenceWarnings, liftFences, requireFenceable, whyFenceCannotHold } from './fence.ts';
import { contradictionOf, identityOf } from './identity.ts';
import type { OldTenant } from './old-tenant.ts';
import { remember } from './remembered.ts';
import { takeRisk } from './risks.ts';
import type { Migrating, Run } from './run.ts';
import { specForMove, specForSource } from './settings.ts';
import type { Source } from './source.ts';

export interface PrepareOptions {
  readonly ignoreV2Keys?: boolean;
  readonly cell?: string;
}

type Spec = Readonly<Record<string, unknown>>;

/**
 * Checks and records the source, and creates the tenant unless it exists. Nothing is changed if a check fails.
 * @param known a tenant without an open or committed attempt
 * @param willFence a source that cannot be fenced is refused. Otherwise the user may still stop it instead.
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
export async function prepare(
  run: Run,
  known: Migrating | undefined,
  options: PrepareOptions,
  willFence = false,
) {
  const { context, api, tenantId } = run;
  const wanted = await run.wantedSpec();
  if (known) requireSameSpec(known, wanted);
  const old = await run.oldTenant(known);
  if (old === undefined && (options.cell ?? run.options.fromUrl) !== undefined)
    throw new UsageError('--cell and --from-url need --from-tenant.');
  if (known && options.cell !== undefined && options.cell !== known.cell)
    throw new CliError(
      `"${tenantId}" is already prepared in cell ${known.cell}. To begin again: nanny migrate abort ${tenantId}`,
      { code: 'conflict' },
    );
  await old?.requireMovable(known?.migration.oldTenant?.generation, tenantId);
  const source = await run.source(known);
  const endpoints = source.reached.map(({ member }) => member.url);
  context.progress(`Checking the source, cluster ${source.clusterId} at ${endpoints.join(', ')}`);
  if (old === undefined) await refuseTenant(source);
  if (
    known?.migration.attempt &&
    (await source.alarms()).some(({ memberId }) => fencesOf(known).includes(memberId))
  ) {
    await liftFences(source, fencesOf(known));
    context.progress('Lifted the fence of an earlier attempt, which took effect after its rollback.');
  }
  const found = await checkSource(source, {
    ignoreV2Keys: options.ignoreV2Keys || (known ?? old) !== undefined,
  });
  const facts = old ? { ...found, quotaBytes: old.document.spec.quotaMiB * 2 ** 20 } : found;
  context.progress(describeSource(facts, endpoints.length));
  // A tenant is identified by its id, and may have been restored since.
  const recorded = old ? undefined : known?.migration.identity;
  const contradiction = recorded && (await contradictionOf(source, facts, recorded));
  if (contradiction)
    takeRisk(
      run,
      'other-data',
      `This is not the cluster that "${tenantId}" was prepared for: ${contradiction}.`,
      'Check --endpoints.',
    );
  if (willFence) await requireFenceable(run, source, facts);
  for (const text of await warningsOf(source, facts, willFence)) context.progress(`Warning: ${text}`);

  const identity = await identityOf(source, facts);
  const migrateFrom = {
    clusterId: source.clusterId,
    etcdVersion: facts.version,
    endpoints,
    bytes: facts.bytes,
  };
  let tenant = known ?? (await create(run, { facts, migrateFrom, wanted, old }, options));
  const { fromProfile } = run.options;
  if (old === undefined)
    await remember(api, tenant, { ...source.access.options, endpoints: endpoints.join() });
  else if (fromProfile !== undefined) await remember(api, tenant, { fromProfile });
  tenant = (await api.call('prepareMigration', { tenantId, body: { identity } })) as Migrating;
  return { tenant, source, facts };
}

async function warningsOf(source: Source, facts: SourceFacts, isFenceable: boolean): Promise<string[]> {
  const unreached = isFenceable ? [] : source.unreached();
  return [
    unreached.length > 0 &&
      `These members do not answer, so their data was not compared, and a cutover could not prove its fence on them: ${unreached.join(', ')}.`,
    source.isProxied &&
      'No member answers at its own URL. A load balancer that checks /readyz or /health drops all members under the fence, and the fence then cannot be lifted through it.',
    !isFenceable && (await whyFenceCannotHold(source, facts)),
    ...fenceWarnings(facts),
  ].filter((text) => typeof text === 'string');
}

interface Origin {
  readonly facts: SourceFacts;
  readonly migrateFrom: NonNullable<Body<'ArrivalRequest'>['migrateFrom']>;
  readonly wanted: Spec;
  readonly old: OldTenant | undefined;
}

async function create(
  { context, api, tenantId }: Run,
  { facts, migrateFrom, wanted, old }: Origin,
  { cell }: PrepareOptions,
): Promise<Migrating> {
  const { offered } = await api.call('getVersions');
  let tenant: TenantDocument;
  if (old === undefined) {
    const { spec, warnings } = specForSource(
      facts,
      offered.map(({ minor }) => minor),
      wanted,
    );
    for (const text of warnings) context.progress(`Warning: ${text}`);
    ({ tenant } = await api.call('putTenant', {
      tenantId,
      query: { ifAbsent: 'true' },
      body: { spec, migrateFrom },
    }));
  } else {
    const spec = specForMove(
      old.document.spec,
      offered.map(({ version }) => version),
      wanted,
    );
    const body = { ...(await old.exported()), spec, migrateFrom, ...(cell && { cell }) };
    tenant = await api.call('putArrival', { tenantId, body });
  }
  const { members, version, size, quotaMiB, maxRequestKiB, maxTxnOps, autoCompaction } = tenant.spec;
  context.progress(
    `Created "${tenantId}" in cell ${tenant.cell}: ${plural(members, 'member')}, etcd ${version}, size ${size}, quota ${quotaMiB} MiB, requests up to ${maxRequestKiB} KiB and ${maxTxnOps} operations, automatic compaction ${autoCompaction.mode}.`,
  );
  return tenant as Migrating;
}

function describeSource(
  { version, revision, keys, bytes, kubernetes }: SourceFacts,
  members: number,
): string {
  const use = kubernetes ? ` It is used by Kubernetes, with ${plural(kubernetes.nodes, 'node')}.` : '';
  const compared = members > 1 ? `, the same on ${members} members` : '';
  return `The source runs etcd ${version} and has ${plural(keys, 'key')} in ${describeBytes(bytes)} at revision ${revision}${compared}.${use}`;
}

export function requireSameSpec({ tenantId, spec }: Migrating, wanted: Spec): void {
  const [name] = changedFields(wanted as SpecInput, spec);
  if (name === undefined) return;
  throw new CliError(
    `"${tenantId}" is already prepared with ${name} ${valueText(spec[name])}. Change that after the migration, or begin again: nanny migrate abort ${tenantId}`,
    { code: 'conflict' },
  );
}

/** Returns when all members can start from a copy, so that no launch falls into the pause. */
export async function awaitMembers(run: Run): Promise<Migrating> {
  const { context, api, tenantId } = run;
  await api.call('prepareMigration', { tenantId });
  const shown = new Set<string>();
  return run.until('the members', (tenant) => {
    const { migration, members, spec } = tenant;
    if (migration.stage === 'waiting') return true;
    if (migration.stage !== 'launching')
      throw new CliError(`Another run is migrating "${tenantId}": its stage is ${migration.stage}.`, {
        code: 'conflict',
      });
    const isOld = tenant.migration.attempt !== null && members.some(({ state }) => state === 'leaving');
    const text = isOld
      ? 'Stopping the members that hold the last copy.'
      : `Waiting for ${plural(spec.members, 'member')} to launch.`;
    for (const line of [text, ...startFailureLines(tenant)].filter((each) => !shown.has(each))) {
      shown.add(line);
      context.progress(line);
    }
    return false;
  });
}

export function clientNeeds(tenant: Migrating): string[] {
  const { tenantId, dnsEndpoint, migration } = tenant;
  if (migration.keepsCa) return [`Clients keep their certificates. After the cutover, ${switchOf(tenant)}.`];
  return [
    ...(migration.oldTenant
      ? [
          'The tenant leaves its team, so it gets a new CA, and accepts no certificate or client CA of the old tenant.',
        ]
      : []),
    'After the cutover, clients need:',
    `  the endpoint ${dnsEndpoint}`,
    `  the tenant's CA and a client certificate, which you can issue now: nanny cert issue ${tenantId} --user root --out ${tenantId}-etcd`,
    ...(tenant.spec.auth === 'on' && !migration.oldTenant
      ? [
          `  an etcd user, because the tenant has authentication on: nanny connect ${tenantId} --user <name> creates one`,
        ]
      : []),
    'See docs/guides/migrate.md for Kubernetes, Patroni and other clients.',
  ];
}

/** How the clients of a moved tenant find the new one. */
export const switchOf = ({ spec, dnsName, dnsEndpoint }: Migrating): string =>
  spec.dnsNames.length > 0
    ? `point ${spec.dnsNames.join(', ')} at ${dnsName}`
    : `give the clients the endpoint ${dnsEndpoint}`;
