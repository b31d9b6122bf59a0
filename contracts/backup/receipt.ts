/**
 * A receipt is an empty object next to a full snapshot. Its name holds what the manifest needs. The nanny writes it
 * before it publishes the backup, so a recovery can use a backup whose member was lost before the manifest was written.
 */
export interface Receipt {
  /** Key of the backup. */
  readonly key: string;
  readonly member: string;
  readonly revision: number;
  readonly bytes: number;
  readonly sha256: string;
  readonly contentAt: string;
}

const fullBackup = /\/full\/([0-9A-HJKMNP-TV-Z]{26})\.snap$/;

/** undefined if the key is not that of a full snapshot. */
export const backupIdOfKey = (key: string): string | undefined => fullBackup.exec(key)?.[1];

export const receiptKey = ({ key, member, revision, bytes, sha256, contentAt }: Receipt): string =>
  `${key}.${member}.${revision}.${bytes}.${Date.parse(contentAt)}.${sha256}.receipt`;

/** undefined if the key is not that of a receipt. */
export function readReceiptKey(name: string): Receipt | undefined {
  const [, key, member, revision, bytes, at, sha256] =
    /^(.+\.snap)\.([^./]+)\.(\d+)\.(\d+)\.(\d{1,15})\.([0-9a-f]{64})\.receipt$/.exec(name) ?? [];
  if (key === undefined || backupIdOfKey(key) === undefined) return undefined;
  const contentAt = new Date(Number(at)).toISOString();
  return {
    key,
    member: member!,
    revision: Number(revision),
    bytes: Number(bytes),
    sha256: sha256!,
    contentAt,
  };
}
