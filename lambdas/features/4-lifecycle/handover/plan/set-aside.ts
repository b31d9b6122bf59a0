import type { Situation } from './situation.ts';

/**
 * Whether a source has failed and is not tried for now. A change of the spec gives it another chance.
 * @param source the key of a saved snapshot, `backup <id>`, `seed <member>` or `snapshot <member>`
 */
export const isSetAside = ({ tenant, now, handover }: Situation, source: string): boolean =>
  (handover.setAside ?? []).some(
    ({ what, until, generation = tenant.generation }) =>
      what === source &&
      generation === tenant.generation &&
      (until === undefined || now.getTime() < Date.parse(until)),
  );
