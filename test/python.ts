import { execFile } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);
const root = join(import.meta.dirname, '..');

/**
 * Installs pinned packages into a virtual environment, unless it has them already. It prefers the system's Python,
 * which users other than root can run too. Both paths are relative to the repository.
 *
 * @returns the folder of the environment's programs
 */
export async function pythonWith(requirements: string, environment: string): Promise<string> {
  const [list, folder] = [join(root, requirements), join(root, environment)];
  const programs = join(folder, 'bin');
  const installed = join(folder, 'installed.txt');
  const wanted = readFileSync(list, 'utf8');
  if (existsSync(installed) && readFileSync(installed, 'utf8') === wanted) return programs;
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true });
  await run(existsSync('/usr/bin/python3') ? '/usr/bin/python3' : 'python3', ['-m', 'venv', folder]);
  await run(join(programs, 'python3'), [
    '-m',
    'pip',
    'install',
    '--disable-pip-version-check',
    '-q',
    '-r',
    list,
  ]);
  writeFileSync(installed, wanted);
  return programs;
}
