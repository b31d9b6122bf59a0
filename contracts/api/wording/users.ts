import { listed, plural } from '../amounts.ts';

const subject = "etcd's users, roles and passwords, and whether authentication is on,";

/** What a restore, clone or failover does to etcd's users. */
export const userEffects = {
  current: `Users are kept: ${subject} are as they are now.`,
  unsaved: `Users are kept: ${subject} are as they are now. A full snapshot is taken first to save them.`,
  newest: `Users are kept: ${subject} are those of the newest usable full snapshot`,
} as const;

/** @param certificates the valid certificates of root, at least one */
export function rootHoldersText(
  certificates: readonly { readonly requestedBy: string; readonly notAfter: string }[],
): string {
  const holders = [...new Set(certificates.map(({ requestedBy }) => requestedBy))].sort();
  const last = certificates
    .map(({ notAfter }) => notAfter)
    .sort()
    .at(-1)!;
  return `root, which can do everything, has ${plural(certificates.length, 'valid certificate')} until ${last.slice(0, 10)}, issued to ${listed(holders)}`;
}
