import type { Recovery } from '../../model/remediation.ts';

/** The recovery may need a worker, to make a snapshot from a disk or from a backup. */
export const isFromStore = (recovery: Recovery | undefined): recovery is Recovery =>
  recovery?.disks !== undefined || recovery?.pin !== undefined;
