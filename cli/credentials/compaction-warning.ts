import type { TenantDocument } from '../../client/api/documents.ts';
import { type ConnectionFormat, formats } from '../../contracts/api/connection/formats.ts';

/** A Kubernetes API server needs the history of the last five minutes, and compacts older revisions itself. */
export function compactionWarning(
  name: ConnectionFormat,
  { tenantId, spec }: TenantDocument,
): string | undefined {
  if (formats[name].compactedBy === undefined) return undefined;
  const isOff = spec.autoCompaction.mode === 'off';
  const resize = (value: string) => `nanny resize ${tenantId} --auto-compaction ${value} --wait`;
  if (formats[name].compactedBy === 'client') {
    if (isOff) return undefined;
    return `Warning: "${tenantId}" has auto-compaction on, but the API server also compacts. Turn it off: ${resize('off')}`;
  }
  if (!isOff) return undefined;
  return `Warning: "${tenantId}" has auto-compaction off, and ${name} does not compact. Unless another client does, turn it on: ${resize('5m')}`;
}
