import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { repoDir } from '../cloud/cloud.ts';

/** The last commit whose control-plane stack has the functions of all cells. */
const commit = '490bc3b1';

/** Unpacks that commit from the repository's history, with the present dependencies. The caller deletes the folder. */
export function checkOutPreviousRelease(): string {
  const folder = mkdtempSync(join(tmpdir(), 'nanny-release-'));
  const input = execFileSync('git', ['archive', commit], { cwd: repoDir, maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x', '-C', folder], { input });
  symlinkSync(realpathSync(join(repoDir, 'node_modules')), join(folder, 'node_modules'));
  omitPropagateTags(join(folder, 'lambdas/adapters/ecs-task-runtime.ts'));
  return folder;
}

/** That release sends a value that ECS and the local cloud refuse. Without this change it cannot start a task. */
function omitPropagateTags(file: string): void {
  const source = readFileSync(file, 'utf8');
  const line = "    propagateTags: 'NONE',\n";
  if (!source.includes(line)) throw new Error(`${commit} does not send propagateTags. Remove this patch.`);
  writeFileSync(file, source.replace(line, ''));
}

/** Builds the nanny of that checkout. @returns the command of its container */
export async function buildPreviousNanny(checkout: string): Promise<[string, ...string[]]> {
  const url = pathToFileURL(join(checkout, 'node-image/bundle.ts')).href;
  const { bundleNanny, nannyNodeFlags } = await import(/* @vite-ignore */ url);
  const file = join(checkout, 'nanny.mjs');
  await bundleNanny(file);
  return [process.execPath, ...nannyNodeFlags, file];
}
