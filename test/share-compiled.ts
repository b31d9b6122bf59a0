import { flushCompileCache } from 'node:module';
import { beforeAll } from 'vitest';

// Node writes its compile cache only when a process ends (Node's docs, `module.flushCompileCache`). Written early, it
// saves the other workers from stripping and compiling the same sources. one-temp-folder.ts says where it is.
beforeAll(() => flushCompileCache());
