import type { TenantDocument } from '../../client/api/documents.ts';
import { cutOffNotices, usersNotice } from '../../client/text/cut-off.ts';
import { describeShortened, shortenedBy } from '../../contracts/api/backups/shortened.ts';
import { keptValues } from '../../contracts/api/requests/declaration.ts';
import { changedFields, type SpecInput } from '../../contracts/api/requests/spec-input.ts';
import type { Api } from '../deployment/api.ts';
import { valueText } from '../output/format.ts';
import { keptLines } from '../output/kept-values.ts';
import { CliError, UsageError } from '../system/errors.ts';
import { ask, type ConfirmOptions } from './confirm.ts';
import type { CommandContext } from './context.ts';
import { reducedFields } from './reductions.ts';

/** After one of these errors the write would fail too. */
const fatal = ['unreachable', 'no-credentials'];

/** A caller may have the permission for a write, but not for the read before it. */
const unlessRefused = <T>(read: Promise<T>): Promise<T | undefined> =>
  read.catch((error: unknown) => {
    if (error instanceof CliError && !fatal.includes(error.code)) return undefined;
    throw error;
  });

/** Reads a tenant before a write. Undefined if it does not exist or the caller may not read it. */
export const findTenant = (api: Api, tenantId: string): Promise<TenantDocument | undefined> =>
  unlessRefused(api.call('getTenant', { tenantId }));

/** Prints which clients a change of the spec cuts off. @returns whether there are any */
export async function warnOfCutOff(
  context: CommandContext,
  api: Api,
  { tenantId, spec }: Pick<TenantDocument, 'tenantId' | 'spec'>,
  wanted: object,
): Promise<boolean> {
  const notices = cutOffNotices(tenantId, spec, wanted);
  if (notices.length === 0) return false;
  const list = await unlessRefused(api.call('listCredentials', { tenantId }));
  context.progress(`Warning: this change cuts off clients of "${tenantId}".`);
  for (const line of [...notices, ...usersNotice(list?.certificates ?? [])]) context.progress(`  ${line}`);
  return true;
}

/**
 * `nanny create` updates an existing tenant. This shows the changes and asks for confirmation. Without a terminal, only
 * changes that take nothing away need none.
 * @returns whether the tenant will be changed
 * @throws CliError unless the changes are confirmed
 */
export async function confirmChange(
  context: CommandContext,
  api: Api,
  tenant: TenantDocument,
  declared: SpecInput,
  options: ConfirmOptions,
): Promise<boolean> {
  const { tenantId } = tenant;
  for (const line of keptLines(declared, tenant)) context.progress(line);
  const input = { ...declared, ...keptValues(declared, tenant) };
  const names = changedFields(input, tenant.spec);
  if (names.length === 0) return false;
  const changes = names.map((name) => `${name} ${valueText(tenant.spec[name])} → ${valueText(input[name])}`);
  context.progress(`Tenant "${tenantId}" already exists. Changes: ${changes.join(', ')}`);
  await warnOfCutOff(context, api, tenant, input);
  await warnOfShortening(context, api, tenantId, input);
  const isNeeded = reducedFields(input, tenant.spec).length > 0;
  await askToChange(context, 'Change it?', options, isNeeded);
  return true;
}

/**
 * @param needsYes whether the change is refused if nobody can be asked
 * @throws CliError unless the change may be made
 */
export async function askToChange(
  context: CommandContext,
  question: string,
  options: ConfirmOptions,
  needsYes: boolean,
): Promise<void> {
  if ((await ask(context, question, options)) === undefined && needsYes)
    throw new UsageError('Nothing was changed. To confirm, add --yes to this command.');
}

/** Prints which snapshots a change of the spec, or the deletion, makes expire sooner. @returns whether there may be any */
export async function warnOfShortening(
  context: CommandContext,
  api: Api,
  tenantId: string,
  wanted: SpecInput | 'deletion',
): Promise<boolean> {
  if (wanted !== 'deletion' && (wanted.monthlyBackups ?? wanted.backup?.pointInTimeHours) === undefined)
    return false;
  const spec = (await findTenant(api, tenantId))?.spec;
  if (spec === undefined || (wanted === 'deletion' && !spec.monthlyBackups)) return false;
  const after =
    wanted === 'deletion'
      ? wanted
      : {
          monthlyBackups: wanted.monthlyBackups ?? spec.monthlyBackups,
          backup: { pointInTimeHours: wanted.backup?.pointInTimeHours ?? spec.backup.pointInTimeHours },
        };
  const isShorter =
    after === 'deletion' ||
    after.monthlyBackups < spec.monthlyBackups ||
    after.backup.pointInTimeHours < spec.backup.pointInTimeHours;
  if (!isShorter) return false;
  const list = await unlessRefused(api.call('listBackups', { tenantId }));
  const shortened = shortenedBy(list?.backups ?? [], spec, after, context.world.now());
  if (shortened.length > 0)
    context.progress(
      `Warning: ${describeShortened(shortened)}. To keep one: nanny backup keep ${tenantId} ${shortened.at(-1)!.backupId} --keep 1y`,
    );
  else if (list === undefined) context.progress(`Warning: backups of "${tenantId}" may expire sooner.`);
  return shortened.length > 0 || list === undefined;
}
