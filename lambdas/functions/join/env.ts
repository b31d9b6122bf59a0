import * as z from 'zod';
import { cellSchema } from '../../model/cell.ts';
import { jsonText } from '../shared/json-text.ts';

/** Environment of the join function. The CDK construct sets exactly these. */
export const envSchema = z.object({
  TABLE_NAME: z.string().min(1),
  KEY_ARN: z.string().min(1),
  CELL: jsonText(cellSchema),
  METRICS_NAMESPACE: z.string().min(1),
});

export type Env = z.infer<typeof envSchema>;
