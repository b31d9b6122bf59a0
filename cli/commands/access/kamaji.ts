import { createPrivateKey, type KeyObject } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { TenantDocument } from '../../../client/api/documents.ts';
import type { SpecInput } from '../../../contracts/api/requests/spec-input.ts';
import { requireValidTtl, writePrivate } from '../../credentials/client-files.ts';
import type { Api } from '../../deployment/api.ts';
import { caOfKey, readCaKey, readClientCas } from '../../options/client-ca-files.ts';
import {
  chosenConnection,
  chosenOwnName,
  type EndpointOptions,
  withEndpointOptions,
} from '../../options/endpoint-options.ts';
import { type GrpcOption, grpcOption } from '../../options/grpc.ts';
import { durationOption, wholeNumber } from '../../options/values.ts';
import { follow, timeoutOption, type WaitOptions } from '../../options/waiting.ts';
import { examples } from '../../output/help-text.ts';
import {
  deliverSecrets,
  type ObjectNames,
  signerOf,
  withObjectNames,
} from '../../programs/kubernetes-secrets.ts';
import { CliError, UsageError } from '../../system/errors.ts';
import type { World } from '../../system/world.ts';
import type { CommandContext } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';
import { existing } from './kubernetes.ts';

/** Kamaji turns the API servers' compaction off. Its own etcd keeps five minutes (deploy/etcd/etcd-cluster.yaml). */
const autoCompaction = { mode: 'periodic', retentionMinutes: 5 } as const;

interface KamajiOptions extends WaitOptions, ObjectNames, GrpcOption, EndpointOptions {
  readonly clientCa?: string;
  readonly clientCaKey?: string;
  readonly members?: number;
  readonly version?: string;
  readonly size?: string;
  readonly apply?: boolean;
  readonly out?: string;
  readonly ttl: number;
}

interface ClientCa {
  readonly certificate: string;
  readonly key: KeyObject;
  /** Writes a newly created CA to disk. A tenant must not trust it before then. */
  readonly save?: () => Promise<void>;
}

export function defineKamaji(define: Define): void {
  define<KamajiOptions>(
    'kamaji <tenant>',
    (command) =>
      withObjectNames(withEndpointOptions(command))
        .description('set up a tenant as a DataStore for Kamaji')
        .option(
          '--client-ca <file>',
          'certificate of the CA that Kamaji signs with (default: create one in --out)',
        )
        .option('--client-ca-key <file>', 'private key of that CA; it goes only into the Secret')
        .option('--members <n>', 'voting members of a new tenant: 1, 3 or 5 (default: 3)', wholeNumber)
        .option('--version <version>', 'etcd version of a new tenant, or a minor such as 3.6')
        .option('--size <size>', 'size of a new tenant (default: small)')
        .addOption(grpcOption())
        .option('--apply', 'change an existing tenant instead of only showing the changes')
        .option('--out <dir>', 'directory for the CA and the manifests (default: ./<tenant>-kamaji)')
        .addOption(durationOption('--ttl <time>', "validity period of Kamaji's own certificate", '1y'))
        .addOption(timeoutOption())
        .addHelpText(
          'after',
          `${examples(
            'kamaji shared --size large --out ./shared',
            'kamaji shared --client-ca client-ca.pem --client-ca-key client-ca-key.pem',
            'kamaji shared --out ./shared    # run again to renew the certificate',
          )}\n\nSee docs/guides/kubernetes-systems.md#kamaji.`,
        ),
    async (context, options, tenantId) => {
      requireValidTtl(options.ttl);
      const { world } = context;
      const out = resolve(world.cwd, options.out ?? `${tenantId}-kamaji`);
      const ca = await clientCaFor(world, options, tenantId, out);
      const api = await context.api();
      const found = await existing(api, tenantId);
      // Refuses an unknown name before anything is changed.
      chosenOwnName(tenantId, found, options);
      if (found === undefined) await create(context, api, options, tenantId, ca);
      else await adapt(context, api, options, found, ca);

      await deliverSecrets(context, api, await chosenConnection(context, api, tenantId, options), {
        ...options,
        format: 'kamaji',
        out,
        client: { user: 'root', ttlSeconds: options.ttl },
        signer: signerOf(ca.certificate, ca.key),
      });
    },
  );
}

/** The CA that the options name, else the one from an earlier run, else a new one. */
async function clientCaFor(
  world: World,
  { clientCa, clientCaKey }: KamajiOptions,
  tenantId: string,
  out: string,
): Promise<ClientCa> {
  if ((clientCa === undefined) !== (clientCaKey === undefined)) {
    throw new UsageError('Give both --client-ca and --client-ca-key, or neither to create a CA.');
  }
  const certificateFile = clientCa ?? join(out, 'client-ca.pem');
  const keyFile = clientCaKey ?? join(out, 'client-ca-key.pem');
  if (clientCa !== undefined || existsSync(certificateFile) || existsSync(keyFile)) {
    const key = await readCaKey(world, keyFile);
    const certificate = caOfKey(await readClientCas(world, certificateFile), key);
    if (certificate !== undefined) return { certificate, key };
    throw new UsageError(`The key in ${keyFile} does not belong to a certificate in ${certificateFile}.`);
  }
  const { createClientCa } = await import('../../credentials/create-client-ca.ts');
  const { certificate, key } = await createClientCa({ clock: world }, `${tenantId} Kamaji CA`);
  const save = async () => {
    try {
      await mkdir(out, { recursive: true, mode: 0o700 });
      await writePrivate(keyFile, key);
      await writePrivate(certificateFile, certificate);
    } catch (cause) {
      throw new CliError(`The CA cannot be written to ${out}: ${(cause as Error).message}`, { cause });
    }
  };
  return { certificate, key: createPrivateKey(key), save };
}

async function create(
  context: CommandContext,
  api: Api,
  options: KamajiOptions,
  tenantId: string,
  ca: ClientCa,
): Promise<void> {
  const { members, version, size, grpc } = options;
  const spec = { members, version, size, grpc, autoCompaction, clientCas: [ca.certificate] };
  await ca.save?.();
  const { operation } = await api.call('putTenant', {
    tenantId,
    query: { ifAbsent: 'true' },
    body: { spec },
  });
  context.progress(`Creating "${tenantId}"`);
  await follow(context, api, operation, options);
}

/** Adds the CA and turns compaction on, if necessary. A retention that the user has chosen is kept. */
async function adapt(
  context: CommandContext,
  api: Api,
  options: KamajiOptions,
  { tenantId, spec: current, operation: running }: TenantDocument,
  ca: ClientCa,
): Promise<void> {
  const { clientCas } = current;
  const spec = {
    ...(caOfKey(clientCas, ca.key) === undefined && { clientCas: [...clientCas, ca.certificate] }),
    ...(current.autoCompaction.mode === 'off' && { autoCompaction }),
  };
  const changes = [
    ...(spec.clientCas
      ? [`trust ${ca.save ? 'a new' : 'this'} CA for clients, which replaces the members`]
      : []),
    ...(spec.autoCompaction ? ['turn auto-compaction on, which replaces the members'] : []),
  ];
  // Without authentication, every control plane could read the keys of all others.
  const switches =
    current.auth === 'on' ? [] : ['turn authentication on, with a user for each valid certificate'];
  const all = [...switches, ...changes];
  if (all.length > 0 && !options.apply) throw notApplied(tenantId, all);
  // An earlier run may have been interrupted while it waited.
  if (running?.kind === 'create' || running?.kind === 'resize') {
    await follow(context, api, { ...running, tenantId }, options);
  }
  const change = async (wanted: SpecInput) => {
    const { operation } = await api.call('patchTenant', { tenantId, body: { spec: wanted } });
    context.progress(`Changing "${tenantId}"`);
    await follow(context, api, operation, options);
  };
  if (switches.length > 0) await change({ auth: 'on' });
  if (changes.length === 0) return;
  await ca.save?.();
  await change(spec);
}

const notApplied = (tenantId: string, changes: readonly string[]): CliError =>
  new CliError(
    [
      `Tenant "${tenantId}" already exists and was not changed. With --apply, this command would:`,
      ...changes.map((change) => `  - ${change}`),
    ].join('\n'),
    { code: 'not-confirmed' },
  );
