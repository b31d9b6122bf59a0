import * as z from 'zod';
import { apiCellSchema } from '../../model/cell.ts';
import { jsonText } from '../shared/json-text.ts';

/** Environment of the register function. The CDK construct sets exactly these. */
export const envSchema = z.object({ TABLE_NAME: z.string().min(1), REGISTRATION: jsonText(apiCellSchema) });
