import { mkdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Operation, TenantDocument } from '../../../client/api/documents.ts';
import {
  type Connection,
  chosenEndpoints,
  credentialFilesIn,
  type PresentConnection,
} from '../../../contracts/api/connection/connection.ts';
import { kubeApiserverFlags } from '../../../contracts/api/connection/kube-apiserver.ts';
import { httpOf } from '../../../contracts/etcd/addresses.ts';
import {
  type IssuedClient,
  issueClient,
  requireValidTtl,
  writeClient,
} from '../../credentials/client-files.ts';
import { requireUserFor } from '../../credentials/format-access.ts';
import { userName } from '../../credentials/user-name.ts';
import type { Api } from '../../deployment/api.ts';
import {
  chosenConnection,
  chosenOwnName,
  type EndpointOptions,
  withEndpointOptions,
} from '../../options/endpoint-options.ts';
import { type GrpcOption, grpcOption } from '../../options/grpc.ts';
import { durationOption, wholeNumber } from '../../options/values.ts';
import { follow, timeoutOption, type WaitOptions } from '../../options/waiting.ts';
import { clockTime } from '../../output/format.ts';
import { examples } from '../../output/help-text.ts';
import { kubeadmConfiguration } from '../../programs/kubeadm.ts';
import { type Difference, differences, eventsSpec, sizeFor } from '../../programs/kubernetes-size.ts';
import { CliError } from '../../system/errors.ts';
import type { CommandContext } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

const defaultNodes = 10;

interface KubernetesOptions extends WaitOptions, GrpcOption, EndpointOptions {
  readonly nodes?: number;
  readonly objects?: number;
  readonly events?: boolean;
  readonly members?: number;
  readonly version?: string;
  readonly apply?: boolean;
  readonly out?: string;
  readonly serverDir?: string;
  readonly user: string;
  readonly ttl: number;
}

interface TenantResult {
  readonly tenantId: string;
  readonly created: boolean;
  /** Fields that differ from what Kubernetes needs. If `applied`, they have been changed. */
  readonly differences: readonly Difference[];
  readonly applied: boolean;
}

export function defineKubernetes(define: Define): void {
  define<KubernetesOptions>(
    'kubernetes <tenant>',
    (command) =>
      withEndpointOptions(command)
        .description('set up a tenant, certificate and flags for kube-apiserver')
        .option(
          '--nodes <n>',
          `number of Kubernetes nodes, which determines size and quota (default: ${defaultNodes})`,
          wholeNumber,
        )
        .option('--objects <n>', 'number of Kubernetes objects, if unusually high', wholeNumber)
        .option('--events', 'store events in a separate tenant, <tenant>-events')
        .option('--members <n>', 'voting members of a new tenant: 1, 3 or 5 (default: 3)', wholeNumber)
        .option('--version <version>', 'etcd version of a new tenant, or a minor such as 3.6')
        .addOption(grpcOption())
        .option(
          '--apply',
          'apply the recommended settings to an existing tenant instead of only showing them',
        )
        .option('--out <dir>', 'directory for the certificate and flags (default: ./<tenant>-etcd)')
        .option('--server-dir <dir>', 'path of these files on the API server (default: same as --out)')
        .option(
          '--user <name>',
          'user name in the client certificate; only root may compact',
          userName,
          'root',
        )
        .addOption(durationOption('--ttl <time>', 'validity period of the certificate', '1y'))
        .addOption(timeoutOption())
        .addHelpText(
          'after',
          `${examples(
            'kubernetes k8s --nodes 50 --out ./etcd --server-dir /etc/kubernetes/pki/etcd',
            'kubernetes k8s --events        # keep events in a separate tenant',
          )}\n\nSee docs/guides/kubernetes.md.`,
        ),
    // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
    async (context, options, tenantId) => {
      requireValidTtl(options.ttl);
      requireUserFor('kube-apiserver', options.user);
      const api = await context.api();
      const load = {
        nodes: options.nodes ?? defaultNodes,
        ...(options.objects !== undefined && { objects: options.objects }),
      };
      const { warnings, ...size } = sizeFor(load);
      for (const warning of warnings) context.progress(`Warning: ${warning}`);
      const sized = options.nodes !== undefined || options.objects !== undefined;
      const wanted = [
        { tenantId, spec: size, sized },
        ...(options.events ? [{ tenantId: `${tenantId}-events`, spec: eventsSpec(load), sized }] : []),
      ];
      // --dns-name is a name of the main tenant.
      const choiceFor = (id: string) => (id === tenantId ? options : { endpoints: options.endpoints });
      if (options.endpoints === 'own' || options.dnsName !== undefined)
        for (const { tenantId: id } of wanted) chosenOwnName(id, await existing(api, id), choiceFor(id));
      const kept = await ensureTenants(context, api, options, wanted);
      const [main, events] = (await Promise.all(
        kept.map(({ tenantId: id }) => chosenConnection(context, api, id, choiceFor(id))),
      )) as [PresentConnection, PresentConnection | undefined];

      const out = resolve(context.world.cwd, options.out ?? `${tenantId}-etcd`);
      const issued = await credentialsFor(context, api, { ...options, out }, main, events);
      await writeClient(out, issued);
      const files = credentialFilesIn((options.serverDir ?? out).replace(/(?<=.)\/+$/, ''));
      const flags = kubeApiserverFlags({
        endpoints: chosenEndpoints(main, options.endpoints),
        ...(events && { eventEndpoints: chosenEndpoints(events, options.endpoints) }),
        files,
      });
      const written = { flags: join(out, 'kube-apiserver.flags'), kubeadm: join(out, 'kubeadm.yaml') };
      await writeText(written.flags, `${flags.join('\n')}\n`);
      const { spec } = await api.call('getTenant', { tenantId });
      await writeText(written.kubeadm, kubeadmConfiguration(flags, httpOf(spec).httpPort));
      const { user, notAfter } = issued;
      context.print({ tenants: kept, flags, user, notAfter, files, written }, () => {
        context.progress(
          `Wrote a certificate (valid until ${clockTime(notAfter, context.world.now())}), flags and a kubeadm configuration to ${out}. ` +
            `To renew the certificate, ${events ? 'run this command again' : 'use "nanny cert renew"'}. Flags for kube-apiserver:`,
        );
        return flags;
      });
    },
  );
}

interface Wanted {
  readonly tenantId: string;
  readonly spec: ReturnType<typeof eventsSpec> | Omit<ReturnType<typeof sizeFor>, 'warnings'>;
  /** Whether the user specified the size of the Kubernetes cluster. */
  readonly sized: boolean;
}

/** Starts the work on all tenants before waiting for any of them. */
async function ensureTenants(
  context: CommandContext,
  api: Api,
  options: KubernetesOptions,
  wanted: readonly Wanted[],
): Promise<TenantResult[]> {
  const begun = [];
  for (const tenant of wanted) begun.push(await begin(context, api, options, tenant));
  for (const { kept, operation, doing } of begun) {
    if (operation === undefined) continue;
    context.progress(`${doing} "${kept.tenantId}"`);
    await follow(context, api, operation, options);
  }
  return begun.map(({ kept }) => kept);
}

interface Begun {
  readonly kept: TenantResult;
  readonly doing: string;
  /** The operation to wait for. */
  readonly operation?: Pick<Operation, 'tenantId' | 'operationId' | 'kind'>;
}

async function begin(
  context: CommandContext,
  api: Api,
  { members, version, grpc, apply = false }: KubernetesOptions,
  { tenantId, spec, sized }: Wanted,
): Promise<Begun> {
  const found = await existing(api, tenantId);
  if (found === undefined) {
    const wanted = { ...spec, members, version, grpc, autoCompaction: { mode: 'off' } };
    const { operation } = await api.call('putTenant', {
      tenantId,
      query: { ifAbsent: 'true' },
      body: { spec: wanted },
    });
    return {
      kept: { tenantId, created: true, differences: [], applied: false },
      doing: 'Creating',
      operation,
    };
  }
  const needed = differences(found.spec, sized ? spec : undefined);
  const kept = { tenantId, created: false, differences: needed, applied: apply && needed.length > 0 };
  if (kept.applied) {
    const change = Object.fromEntries(needed.map(({ field, to }) => [field, to]));
    const { operation } = await api.call('patchTenant', { tenantId, body: { spec: change } });
    return { kept, doing: 'Changing', operation };
  }
  if (needed.length > 0) context.progress(differenceText(tenantId, needed));
  const { operation } = found;
  return found.phase === 'creating' && operation?.kind === 'create'
    ? { kept, doing: 'Creating', operation: { ...operation, tenantId } }
    : { kept, doing: '' };
}

export async function existing(api: Api, tenantId: string): Promise<TenantDocument | undefined> {
  try {
    return await api.call('getTenant', { tenantId });
  } catch (error) {
    if (error instanceof CliError && error.code === 'not-found') return undefined;
    throw error;
  }
}

const shown = (value: unknown): string => (typeof value === 'object' ? JSON.stringify(value) : String(value));

const differenceText = (tenantId: string, needed: readonly Difference[]): string =>
  [
    `Tenant "${tenantId}" already exists and was not changed. Recommended for Kubernetes:`,
    ...needed.map(({ field, from, to }) => `  ${field}: ${shown(to)} (now ${shown(from)})`),
    ...(needed.some(({ field }) => field === 'autoCompaction')
      ? [
          '  The API server runs its own compaction. If the tenant also compacts, watches can lose history that Kubernetes needs.',
        ]
      : []),
    '  Use --apply to make these changes. Members are replaced one at a time.',
  ].join('\n');

/** kube-apiserver has one certificate and one CA file for all its etcd servers: both tenants accept the same one. */
async function credentialsFor(
  { world }: CommandContext,
  api: Api,
  { user, ttl, out }: KubernetesOptions,
  main: Connection,
  events: Connection | undefined,
): Promise<IssuedClient> {
  const client = { user, ttlSeconds: ttl };
  if (events === undefined) return issueClient(world, api, main.tenantId, client, out);
  const issued = await issueClient(world, api, main.tenantId, { ...client, shareable: true }, out);
  const { certificate, caBundle, notAfter } = await api.call('acceptCredentials', {
    tenantId: events.tenantId,
    body: { issuedFor: main.tenantId, certificate: issued.certificate },
  });
  return { ...issued, certificate, notAfter, caBundle: issued.caBundle + caBundle };
}

async function writeText(file: string, text: string): Promise<void> {
  await mkdir(join(file, '..'), { recursive: true });
  await writeFile(file, text, { mode: 0o600 });
}
