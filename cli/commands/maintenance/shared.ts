import { requestFor } from '../../../client/api/request.ts';
import type { PaceOptions } from '../../options/waiting.ts';

export const specRequest = (
  tenantId: string,
  spec: object,
  { fast }: Pick<PaceOptions, 'fast'>,
  query: { readonly ifPlan?: string } = {},
) => requestFor('patchTenant', { tenantId, query, body: { spec, ...(fast && { fast }) } });
