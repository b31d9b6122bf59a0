import * as z from 'zod';
import { limitModes } from '../../../../local/processes/limiter.ts';
import { runtimeNames } from '../../../../local/runtime/runtimes.ts';

/** How members run: as processes, or as containers with `npm run e2e -- --runtime docker` or `runc`. */
export const runtime = z.enum(runtimeNames).default('process').parse(process.env.NANNY_E2E_RUNTIME);

/** Tasks take as long to launch as on Fargate: `npm run e2e -- --launch-like fargate` sets it. */
export const launchLike = z.enum(['fargate']).optional().parse(process.env.NANNY_E2E_LAUNCH_LIKE);

/** Set by `npm run e2e -- --limits`. Otherwise the local cloud's default applies. */
export const limits = z.enum(limitModes).optional().parse(process.env.NANNY_E2E_LIMITS);

/** Distinguishes the suites that run at the same time (`--jobs`). */
export const slot = z.coerce
  .number()
  .pipe(z.int().min(0).max(3))
  .default(0)
  .parse(process.env.NANNY_E2E_SLOT);

/** False with `--ci-cases`, as in CI, where some suites run only part of their cases. */
export const isThorough = process.env.NANNY_E2E_THOROUGH === 'true';

/**
 * Factor for deadlines. Containers get only their task's share of a CPU, and their nannies run without a JIT. On
 * Fargate the launch of a task alone takes longer than a whole repair with local processes.
 */
export const patience = runtime !== 'process' ? 3 : launchLike === 'fargate' ? 4 : 1;
