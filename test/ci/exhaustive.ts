import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { featuresOf } from './features.ts';

const root = join(import.meta.dirname, '../..');
/** The ways to tag a test: docs/development/testing.md#quick-and-exhaustive-tests. */
const tagged = /'exhaustive'|@module-tag exhaustive|\bsampleEvery\(/;

/** The folder of a feature or function, or else one directly in test/. */
const folderOf = (file: string): string => /^test\/(lambdas\/(features\/)?)?[^/]+/.exec(file)![0];

/** One job for each folder with exhaustive tests. A change to the source that the folder mirrors runs it first. */
export function exhaustiveJobs() {
  const files = globSync('test/*/**/*.ts', { cwd: root, exclude: ['test/ci', 'test/e2e', 'test/package'] });
  const folders = files.filter((file) => tagged.test(readFileSync(join(root, file), 'utf8'))).map(folderOf);
  return [...new Set(folders)].sort().map((folder) => {
    const name = basename(folder);
    const mirrored = folder.startsWith('test/lambdas/') ? `lambdas/{features/*/,functions/,}${name}` : name;
    const sources = globSync(mirrored, { cwd: root }).map((source) => `${source}/`);
    const results = `.cache/test-results/exhaustive-${name}.json`;
    return {
      name: `exhaustive-${name}`,
      command: `vitest run --config test/vitest.config.ts --tags-filter=exhaustive --outputFile.json=${results} ${folder}/`,
      features: sources.length > 0 ? sources.flatMap(featuresOf) : ['control-plane'],
      paths: [`${folder}/`, ...sources],
    };
  });
}
