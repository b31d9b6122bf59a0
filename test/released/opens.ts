import { expect } from 'vitest';
import { parseKnown } from '../../contracts/lib/unknown-fields.ts';
import { withAddedFields } from '../../lambdas/adapters/earlier-formats/added-fields.ts';
import { withCurrentLayout } from '../../lambdas/adapters/earlier-formats/layout.ts';
import { storedRecordSchema } from '../../lambdas/adapters/earlier-formats/stored-record.ts';
import { tenantRecordSchema } from '../../lambdas/model/record/tenant.ts';

/** Expects that every field of a stored record is known, and that it gets all that are required today. */
export function expectOpens(item) {
  const { data, error } = storedRecordSchema.safeParse(withCurrentLayout(item));
  expect(error?.issues).toBeUndefined();
  const record = withAddedFields(data);
  expect(parseKnown(tenantRecordSchema, record).error?.issues).toBeUndefined();
  return record;
}
