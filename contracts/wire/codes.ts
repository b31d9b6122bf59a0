// Programs act on these codes, and people read the sentences beside them. On the wire a code is any string, so that a
// reader accepts codes that were added after it.

/** Why etcd has exited. `memory-kill`: by the kernel. `no-memory`: an allocation has failed. */
export type ExitCause = 'disk-full' | 'no-memory' | 'memory-kill' | 'data-differs' | 'other';

/** Most events have no code. */
export type EventCode = 'certificate-issued' | 'data-read' | 'condition-changed' | 'phase-changed';

/** The part of a request that a refusal is about, if that is no single field. */
export type Subject = 'period' | 'restore-point' | 'source-point' | 'source-bucket';
