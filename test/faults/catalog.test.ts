import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { faults, isFastTest } from './catalog.ts';

const read = (file) => readFileSync(join(import.meta.dirname, '../..', file), 'utf8');

test.for(Object.entries(faults))(
  'the fault %s still fits the code, and names tests that exist',
  ([, fault]) => {
    const { file, change, suite, caughtBy, after = '' } = fault;
    expect(read(file).split(change[0])).toHaveLength(2);
    const tests = isFastTest(fault)
      ? read(suite)
      : read(`test/e2e/${suite}.e2e.test.ts`) + read('test/e2e/support/stage.ts');
    expect([caughtBy, after].filter((name) => !tests.includes(name))).toEqual([]);
  },
);
