import * as z from 'zod';

/** Environment of the tenant-resource function. The CDK construct sets exactly these. */
export const envSchema = z.object({
  /** Base URL of the provisioning API. */
  API_URL: z.url(),
  /** Name of the function's own role, which identifies the tenants that this stack created. */
  ROLE_NAME: z.string().min(1),
});
