import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { withLock } from '../../../node-image/binaries/lock.ts';
import type { Machine } from '../../../node-image/binaries/machine.ts';

const cache = new URL('../../../.cache/e2e-clients', import.meta.url).pathname;

export interface GoProgram {
  /** Folder next to this file. Its go.mod and go.sum name every module with its version and hash. */
  readonly name: string;
  /** Shown to the user during the build. */
  readonly takes: string;
}

/**
 * Builds a program once, and again when its sources change.
 * @returns its path
 * @throws Error that says what to do, where there is no Go or the build fails
 */
export async function buildClient(program: GoProgram, machine: Machine): Promise<string> {
  const folder = join(import.meta.dirname, program.name);
  const sources = readdirSync(folder).sort();
  const hash = createHash('sha256').update(JSON.stringify(program));
  for (const file of sources) hash.update(`${file}\n`).update(readFileSync(join(folder, file)));
  const target = join(cache, `${program.name}-${hash.digest('hex').slice(0, 16)}`);
  if (existsSync(target)) return target;
  const go = await machine.which('go');
  if (go === undefined) {
    throw new Error(
      `The test client "${program.name}" is a Go program, and there is no go on PATH. Install Go 1.26 or later, or run other test suites.`,
    );
  }
  await mkdir(cache, { recursive: true });
  const waits = (holder: string) => console.log(`Process ${holder} builds ${program.name}: waiting for it`);
  await withLock(`${target}.lock`, waits, async () => {
    if (existsSync(target)) return;
    console.log(`Building ${program.name} with Go: ${program.takes} the first time`);
    const args = ['build', '-mod=readonly', '-trimpath', '-buildvcs=false'];
    const { code, stderr } = await machine.exec(
      go,
      [...args, '-ldflags=-s -w', '-o', `${target}.new`, '.'],
      // The user's GOFLAGS and go.work must not change what is built. Without cgo, Go reuses packages of etcd's build.
      { cwd: folder, env: { CGO_ENABLED: '0', GOFLAGS: '', GOWORK: 'off' } },
    );
    if (code !== 0) throw new Error(`Go could not build ${program.name}:\n${stderr.trim()}`);
    await rename(`${target}.new`, target);
  });
  return target;
}
