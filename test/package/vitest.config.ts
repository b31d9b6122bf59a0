import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';

/** `npm run test:packaged`: the CLI's tests, run against the bundle that the package ships instead of the sources. */
export default defineConfig({
  test: {
    root: new URL('../..', import.meta.url).pathname,
    include: ['test/cli/**/*.test.ts'],
    // The first tests the entry point of a checkout. The second is slow, and bundling does not affect retries.
    exclude: ['test/cli/bin.test.ts', 'test/cli/retries.test.ts'],
    globalSetup: ['test/one-temp-folder.ts', 'test/package/bundle-setup.ts'],
    tags: [{ name: 'exhaustive' }],
    testTimeout: 120_000,
    // Vitest's default leaves one core unused.
    maxWorkers: availableParallelism(),
    isolate: false,
    experimental: { viteModuleRunner: false, nodeLoader: false },
  },
});
