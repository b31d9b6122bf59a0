import type { OperationKind } from '../operation-kinds.ts';

const nouns: Partial<Readonly<Record<OperationKind, string>>> = {
  create: 'creation',
  delete: 'deletion',
  patch: 'version change',
  replace: 'member replacement',
  'rotate-ca': 'CA rotation',
  withdraw: 'revocation of access',
  drill: 'backup verification',
  remediate: 'repair',
  recover: 'recovery',
  hibernate: 'hibernation',
  wake: 'wake-up',
};

/** What users call an operation of this kind. */
export const operationNoun = (kind: OperationKind): string => nouns[kind] ?? kind;
