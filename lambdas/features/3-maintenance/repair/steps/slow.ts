import { attempt, fencingTokenOf, targetOf } from '../../../../engine/nanny-calls.ts';
import type { NannyClient } from '../../../../engine/ports/nanny.ts';
import type { Handlers } from '../../../../engine/step-handler.ts';
import { withReplaceRequests } from '../../../../model/record/membership.ts';
import { withMitigation } from '../../../../model/record/slowness.ts';

/**
 * How long a slow member stays out of service, which is long enough to replace a large one. If the control plane
 * has not ended that by then, its nanny returns it to service.
 */
const outSeconds = 30 * 60;

/** The steps against a slow member. */
export function slownessHandlers({ nannies }: { readonly nannies: Pick<NannyClient, 'setService'> }) {
  return {
    'note-slowness': async ({ message, change, replace = {} }) => ({
      event: 'decided',
      message,
      mutate: (tenant) => withReplaceRequests(withMitigation(tenant, change), replace),
    }),

    'set-service': ({ member, isOut }, { tenant }) =>
      attempt(async () => {
        const order = { outSeconds: isOut ? outSeconds : 0 };
        await nannies.setService(targetOf(tenant, member)!, fencingTokenOf(tenant), order);
        return {
          message: `${member} ${isOut ? 'sends its clients to the other members' : 'is restarted to accept clients again'}.`,
        };
      }),
  } satisfies Handlers;
}
