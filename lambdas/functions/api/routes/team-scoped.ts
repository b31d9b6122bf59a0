import * as z from 'zod';
import type { Endpoint } from '../../../api-kit/endpoint.ts';
import { listDeletedTenants } from '../../../features/4-lifecycle/deletion/routes/list-deleted.ts';
import { restoreLife } from '../../../features/4-lifecycle/restore/routes/former-tenants.ts';
import { restoreTenant } from '../../../features/4-lifecycle/restore/routes/restore.ts';
import { listAvailability } from '../../../features/5-oversight/availability/routes.ts';
import { listUsage } from '../../../features/5-oversight/usage/routes/list-usage.ts';
import { dryRun } from './dry-run.ts';
import { listTenants } from './read-tenants.ts';

/** The same route below the path of a team, where `withinTeam` confines its caller. */
const forTeam = (original: Endpoint, operationId: string, summary: string): Endpoint => ({
  ...original,
  path: original.path.replace('/v1/', '/v1/teams/{team}/'),
  operationId,
  summary,
  description: `Like \`${original.operationId}\`, but limited to the tenants whose names begin with the team's prefix.`,
  params: z.strictObject({ team: z.string(), ...(original.params as z.ZodObject).shape }),
  refusals: [...new Set([...original.refusals, 404])],
});

/** A team's role has these instead of the routes that list tenants, or that name a new tenant in their body. */
export const teamScopedRoutes: readonly Endpoint[] = [
  forTeam(listTenants, 'listTeamTenants', "List a team's tenants, sorted by name"),
  forTeam(listAvailability, 'listTeamAvailability', "Report the availability of a team's tenants"),
  forTeam(listDeletedTenants, 'listTeamDeletedTenants', "List a team's deleted tenants, sorted by name"),
  forTeam(dryRun, 'dryRunForTeam', "Check a list of a team's new and changed tenants, and change nothing"),
  forTeam(listUsage, 'listTeamUsage', "Report the usage of a team's tenants in a month"),
  forTeam(
    restoreTenant,
    'restoreTeamTenant',
    "Restore a team's tenant, in place or into a new tenant of the team",
  ),
  forTeam(
    restoreLife,
    'restoreTeamLife',
    "Restore a team's deleted tenant, in place or into a new tenant of the team",
  ),
];
