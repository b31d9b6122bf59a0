import * as z from 'zod';
import { cellSchema } from '../../model/cell.ts';
import { jsonText } from './json-text.ts';

/** Environment of the functions that reconcile tenants. The CDK construct sets exactly these. */
export const controllerEnvSchema = z.object({
  TABLE_NAME: z.string().min(1),
  CELL: jsonText(cellSchema),
  METRICS_NAMESPACE: z.string().min(1),
});

/** For functions that call nannies. The KMS key decrypts the private key of the control plane's client certificate. */
export const callerEnvSchema = controllerEnvSchema.extend({ KEY_ARN: z.string().min(1) });
