/** `update`: spec changes that need no step (e.g. deletion protection). */
export const operationKinds = [
  'create',
  'update',
  'delete',
  /** Members 1 ↔ 3 ↔ 5. */
  'scale',
  /** Size class, storage, quota: rolling surge replacement. */
  'resize',
  /** etcd version (patch, one minor up, one minor down) or image. */
  'patch',
  /** One member, on request. */
  'replace',
  /** CA rotation, in two halves. Between them, clients have time to switch (`grace` in pki.ts). */
  'rotate-ca',
  /** Revokes client certificates and closes the connections that may use them. */
  'withdraw',
  /** A full snapshot on request. Scheduled snapshots appear only in the timeline. */
  'backup',
  /** A test restore on request, which is compared with the running cluster. */
  'drill',
  /** A repair, started by the control plane itself. */
  'remediate',
  /** Quorum was lost: a new incarnation. */
  'recover',
  /** The cluster goes back to an earlier state: a new incarnation from a backup. */
  'restore',
  /** Everything is saved in a snapshot, then all members are stopped. */
  'hibernate',
  'wake',
] as const;
export type OperationKind = (typeof operationKinds)[number];
