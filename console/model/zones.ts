import { requestFor } from '../../client/api/request.ts';
import type { Plan, Values } from './actions.ts';

export const planZone = (verb: 'evacuate' | 'resume', zone: string, { reason = '' }: Values): Plan => ({
  call: requestFor(`${verb}Zone`, { zone, body: reason === '' ? {} : { reason } }),
  words: ['zone', verb, zone, ...(reason === '' ? [] : ['--reason', reason])],
});
