/** `npm run recovery-times` writes the benchmark's results on this machine to docs/reference/recovery-times.md. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repoDir } from './support/cloud/cloud.ts';
import { gapsCommand, renderPage, unmeasuredRows } from './support/recovery-times/page.ts';
import { readGaps } from './support/recovery-times/write-gaps.ts';

const results = readGaps();
const missing = unmeasuredRows(results);
if (missing.length > 0) {
  console.error(`Nothing was written, because these rows are not measured: ${missing.join(',')}`);
  console.error(`To measure all rows, run: ${gapsCommand}`);
  process.exit(1);
}
const file = join(repoDir, 'docs', 'reference', 'recovery-times.md');
writeFileSync(file, renderPage(results));
console.log(`Written: ${file}`);
