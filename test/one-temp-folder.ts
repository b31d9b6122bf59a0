import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * Gives the fast tests one folder for temporary files and removes it at the end. The CDK makes a folder for each app
 * and never deletes it.
 */
export default function setup(): () => void {
  const folder = mkdtempSync(join(tmpdir(), 'nanny-tests-'));
  process.env.TMPDIR = folder;
  // Workers and the programs that tests start share compiled code. It is not kept: much of it is of temporary files.
  process.env.NODE_COMPILE_CACHE = join(folder, 'compiled');
  return () => rmSync(folder, { recursive: true, force: true });
}
