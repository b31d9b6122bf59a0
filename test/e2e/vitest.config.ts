import { defineConfig } from 'vitest/config';
import { patience } from './support/cloud/runtime.ts';

/** Real etcd on the local cloud. One file at a time: the machine's cores belong to the clusters under test. */
export default defineConfig({
  test: {
    root: new URL('../..', import.meta.url).pathname,
    include: ['test/e2e/**/*.e2e.test.ts'],
    setupFiles: ['test/e2e/support/cloud/share-compiled.ts', 'test/e2e/support/cloud/name-suite.ts'],
    testTimeout: 300_000 * patience,
    hookTimeout: 300_000 * patience,
    fileParallelism: false,
    // Node loads the sources itself, as it does for users. Vite would transform all of them again for each suite, and its
    // module runner makes every call between modules slower, including those of the local cloud.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // Tests in one file that are marked as concurrent run at the same time.
    maxConcurrency: 8,
    // The runner's summary has only the first line of an error, which should hold the values.
    chaiConfig: { truncateThreshold: 300 },
    reporters: ['verbose', './test/e2e/runner/json-reporter.ts'],
  },
});
