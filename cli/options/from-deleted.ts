import type { Command } from 'commander';
import { ulidSchema } from '../../contracts/spec/names.ts';
import { UsageError } from '../system/errors.ts';

export interface FromDeletedOptions {
  readonly fromDeleted?: string;
}

export const withFromDeleted = (command: Command): Command =>
  command.option(
    '--from-deleted <id>',
    'use the backups of a deleted tenant that had this name (see nanny deleted)',
  );

/** @throws UsageError if the value is not a tenant ID */
export function deletedIdOf({ fromDeleted: id }: FromDeletedOptions, tenantId: string): string | undefined {
  if (id === undefined || ulidSchema.safeParse(id).success) return id;
  throw new UsageError(`"${id}" is not the ID of a deleted tenant. List the IDs: nanny deleted ${tenantId}`);
}
