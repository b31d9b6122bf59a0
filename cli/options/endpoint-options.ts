import { type Command, Option } from 'commander';
import type { TenantDocument } from '../../client/api/documents.ts';
import {
  type EndpointChoice,
  endpointChoices,
  type PresentConnection,
  withDnsName,
} from '../../contracts/api/connection/connection.ts';
import { plainDnsName } from '../../contracts/spec/dns-names.ts';
import { currentConnection } from '../credentials/client-files.ts';
import type { Api } from '../deployment/api.ts';
import { endpointLimits, isBehindEndpoint, onlyThroughEndpoint } from '../deployment/cell-endpoint.ts';
import { CliError, UsageError, unlessCliError } from '../system/errors.ts';
import type { CommandContext } from '../terminal/context.ts';
import { operationsOf } from '../terminal/show-tenant.ts';

export interface EndpointOptions {
  readonly endpoints: EndpointChoice;
  readonly dnsName?: string | undefined;
}

export const withEndpointOptions = (command: Command): Command =>
  command
    .addOption(
      new Option(
        '--endpoints <which>',
        "use the built-in DNS name, the members' current addresses, or your own name from --dns-names",
      )
        .choices(endpointChoices)
        .default('dns'),
    )
    .addOption(
      new Option('--dns-name <name>', 'which of your own DNS names to use (default: the first)')
        .argParser(plainDnsName)
        .implies({ endpoints: 'own' }),
    );

export const ownNamesOf = (tenant: TenantDocument | undefined): readonly string[] =>
  tenant?.spec.dnsNames ?? [];

/**
 * The name from `spec.dnsNames` that the options choose, or undefined if they choose other endpoints.
 * @param tenant undefined if it does not exist yet
 * @throws CliError if the server certificates would not have that name
 */
export function chosenOwnName(
  tenantId: string,
  tenant: TenantDocument | undefined,
  { endpoints, dnsName }: EndpointOptions,
): string | undefined {
  if (endpoints !== 'own' && dnsName !== undefined)
    throw new UsageError(`Specify either --dns-name or --endpoints ${endpoints}.`);
  if (endpoints !== 'own') return undefined;
  const names = ownNamesOf(tenant);
  const name = dnsName ?? names[0];
  if (name !== undefined && names.includes(name)) return name;
  const add = `nanny resize ${tenantId} --dns-names ${[...names, name ?? '<name>'].join(',')} --wait`;
  throw new CliError(
    tenant === undefined
      ? `There is no tenant "${tenantId}" yet. Run this command with the built-in DNS name first, then add your own: ${add}`
      : `Tenant "${tenantId}" has no DNS name ${dnsName ?? 'of your own'}. To add it: ${add}`,
    { code: 'not-found', about: ['dns-name'] },
  );
}

/**
 * The connection with the DNS name that the options choose. Prints what the user should know about that choice.
 * @param isForThisMachine the client may run here, so a name that does not resolve here is worth a note
 */
export async function chosenConnection(
  { world, progress }: CommandContext,
  api: Api,
  tenantId: string,
  options: EndpointOptions,
  isForThisMachine = false,
): Promise<PresentConnection> {
  const connection = await currentConnection(api, tenantId);
  const read = api.call('getTenant', { tenantId });
  // A caller who may only connect gets no hint.
  const tenant = await (options.endpoints === 'own' ? read : read.catch(unlessCliError));
  const own = chosenOwnName(tenantId, tenant, options);
  const present = { ...connection, ...(tenant?.cellEndpoint && { hasCellEndpoint: true }) };
  const builtIn = present.dnsName;
  const resolves = async (name: string) => !isForThisMachine || (await world.resolves(name));

  if (own !== undefined) {
    for (const note of ownNameNotes(tenant!, own, await resolves(own))) progress(note);
    return withDnsName(present, own);
  }
  if (options.endpoints === 'members' && (await isBehindEndpoint(world, tenant))) {
    progress(
      `Warning: ${onlyThroughEndpoint(tenantId)} These addresses work only for clients that have routes to the members. ` +
        `Omit --endpoints to use ${builtIn}. ${endpointLimits}`,
    );
  } else if (options.endpoints === 'members') {
    progress(
      "Warning: these are the members' current addresses. Each stops working when its member is replaced (by a repair, a " +
        `resize, an upgrade), until the client cannot reach the cluster at all. For a long-running client, omit --endpoints to use ${builtIn}.`,
    );
  } else if (!(await resolves(builtIn))) {
    progress(
      `Note: ${builtIn} does not resolve on this machine. It resolves in the VPC of its cell, in networks associated with its ` +
        'private zone (docs/getting-started/deploy.md), and on a local cloud in programs that "nanny local run" starts. ' +
        "To connect from here, use --endpoints members, or nanny etcdctl, which looks up the members' addresses each time." +
        (present.hasCellEndpoint
          ? " Without routes to the members, connect this VPC to the cell's endpoint (docs/guides/cell-endpoint.md)."
          : ''),
    );
  }
  const [offered] = ownNamesOf(tenant);
  if (offered !== undefined) {
    progress(
      `Note: these settings stop working after a failover. To use ${offered}, which moves with "${tenantId}", pass --endpoints own.`,
    );
  }
  return present;
}

function ownNameNotes(tenant: TenantDocument, own: string, resolves: boolean): string[] {
  const notes: string[] = [];
  if (operationsOf(tenant).some(({ kind }) => kind === 'resize'))
    notes.push(
      `Warning: a resize is not finished. If it adds ${own}, clients cannot use that name before it is.`,
    );
  if (!resolves)
    notes.push(
      `Note: ${own} does not resolve on this machine. It needs a CNAME record for ${tenant.dnsName}.`,
    );
  if (tenant.cellEndpoint && !tenant.cellEndpoint.dnsNames.includes(own))
    notes.push(
      `Note: the cell's endpoint refuses ${own}. For clients behind it, add the name to the setting cellEndpoint.dnsNames.`,
    );
  return notes;
}
