import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { slowWindowsOf } from '../../../../contracts/wire/probes.ts';

/** Judged by the member's own probes only. `diagnose` compares them with its peers'. */
export const reportsSlowness = (status: NannyStatus | undefined): boolean =>
  slowWindowsOf(status?.probes).length > 0;
