import { routes } from '../../../client/api/generated/routes.ts';
import type { PaceOptions } from '../../options/waiting.ts';

export const specRequest = (
  tenantId: string,
  spec: Readonly<Record<string, unknown>>,
  { fast }: Pick<PaceOptions, 'fast'>,
) => routes.patchTenant({ tenantId, body: { spec, ...(fast && { fast }) } });
