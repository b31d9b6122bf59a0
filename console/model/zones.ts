import { routes } from '../../client/api/generated/routes.ts';
import type { Plan, Values } from './actions.ts';

export const planZone = (verb: 'evacuate' | 'resume', zone: string, { reason = '' }: Values): Plan => ({
  call: routes[`${verb}Zone`]({ zone, body: reason === '' ? {} : { reason } }),
  words: ['zone', verb, zone, ...(reason === '' ? [] : ['--reason', reason])],
});
