import { requestFor } from '../../../client/api/request.ts';
import type { PaceOptions } from '../../options/waiting.ts';

export const specRequest = (
  tenantId: string,
  spec: Readonly<Record<string, unknown>>,
  { fast }: Pick<PaceOptions, 'fast'>,
) => requestFor('patchTenant', { tenantId, body: { spec, ...(fast && { fast }) } });
