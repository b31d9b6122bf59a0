/** Runs before each test file: suites and the CLI share compiled code, which saves each suite seconds at its start. */
import { enableCompileCache, flushCompileCache } from 'node:module';
import { join } from 'node:path';
import { beforeAll } from 'vitest';

enableCompileCache(join(import.meta.dirname, '../../../../.cache/node'));
// Node writes the cache only when a process ends by itself (Node's docs, `module.flushCompileCache`).
beforeAll(() => flushCompileCache());
