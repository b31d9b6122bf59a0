import type { TestCloud } from '../cloud/cloud.ts';
import { until } from '../cloud/until.ts';

/** With 60 s, a member that cannot be reached for a moment is not replaced, which would disturb these suites. */
export const patientSpec = { unreachableSeconds: 60 };

/** Helpers shared by the suites of upgrades and downgrades. */
export const changingVersions = (cloud: () => TestCloud, tenantId: string) => ({
  versions: async (): Promise<(string | null)[]> =>
    (await cloud().tenant(tenantId)).members.map(({ version }) => version),

  /** Waits until `changed` members have been changed to `version`. @returns a follower that has not */
  oneOfTheRest: (version: string, changed: number) =>
    until(`${changed} members to run ${version}`, async () => {
      const { members } = await cloud().tenant(tenantId);
      const rest = members.filter(({ made }) => made?.version !== version);
      return members.length - rest.length === changed && rest.find(({ isLeader }) => !isLeader);
    }),
});
