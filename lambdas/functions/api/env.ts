import * as z from 'zod';
import { etcdVersionSchema } from '../../../contracts/spec/names.ts';
import { authoritySchema } from '../../api-kit/authority.ts';
import { tenantDefaultsSchema } from '../../api-kit/tenant-defaults.ts';
import { jsonText } from '../shared/json-text.ts';

/** Environment of the api function. The CDK construct sets exactly these. */
export const envSchema = z.object({
  TABLE_NAME: z.string().min(1),
  KEY_ARN: z.string().min(1),
  UPLOAD_ROLE_ARN: z.string().min(1),
  DOWNLOAD_ROLE_ARN: z.string().min(1),
  BACKUP_BUCKET: z.string().min(1),
  ETCD_VERSIONS: jsonText(
    z.strictObject({ default: etcdVersionSchema, offered: z.array(etcdVersionSchema).min(1) }),
  ),
  TENANT_DEFAULTS: jsonText(tenantDefaultsSchema),
  MAX_TENANTS: z.coerce.number().int().min(1),
  ALLOWED_CIDRS: jsonText(z.array(z.string())),
  AUTHORITY: jsonText(authoritySchema),
  MAX_TENANTS_PER_CELL: z.coerce.number().int().min(1),
  RESTORE_SOURCES: jsonText(z.array(z.string())),
});

export type Env = z.infer<typeof envSchema>;
