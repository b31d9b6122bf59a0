/**
 * `npm run synth:matrix [-- --only <word>]`: every kind of deployment through the CDK CLI, as `cdk deploy` would do it.
 * Only there do findings of cdk-nag and of CloudFormation's own rules fail a synth. One combination is synthesized
 * twice and compared byte by byte, assets included: anything that differs from synth to synth would show up in every
 * `cdk diff`. Both take the functions' bundles from the cache of builds.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { type Combination, combinations } from './deployments.ts';

const root = resolve(import.meta.dirname, '..');

const [flag, word = ''] = process.argv.slice(2);
const chosen = flag === '--only' ? combinations.filter(({ name }) => name.includes(word)) : combinations;
let failed = 0;
const digests = new Map<Combination, string>();
for (const combination of chosen) {
  const started = process.hrtime.bigint();
  const { digest, problem } = synth(combination);
  digests.set(combination, digest);
  const seconds = (Number(process.hrtime.bigint() - started) / 1e9).toFixed(1);
  console.log(
    `${problem === undefined ? 'clean ' : 'FAILED'} ${combination.name} (${seconds} s, ${digest.slice(0, 12)})`,
  );
  if (problem !== undefined) {
    failed++;
    console.log(problem);
  }
}
const twice = chosen.find(({ settings }) => settings.length === 0) ?? chosen[0];
if (twice !== undefined) {
  const [first, second] = [digests.get(twice), synth(twice).digest];
  const same = first === second && first !== '';
  console.log(`${same ? 'same  ' : 'MOVED '} ${twice.name}, twice`);
  if (!same) failed++;
}
console.log(failed === 0 ? `All ${chosen.length} are clean.` : `${failed} of ${chosen.length} failed.`);
process.exitCode = failed === 0 && chosen.length > 0 ? 0 : 1;

function synth({ settings }: Combination): { digest: string; problem?: string } {
  const output = mkdtempSync(join(tmpdir(), 'etcd-nanny-matrix-'));
  try {
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      [
        join(root, 'node_modules/aws-cdk/bin/cdk'),
        'synth',
        '--quiet',
        '--output',
        output,
        ...settings.flatMap((setting) => ['--context', setting]),
      ],
      { cwd: root, encoding: 'utf8', env: { ...process.env, CI: 'true' } },
    );
    if (status !== 0) return { digest: '', problem: `${stdout}${stderr}`.slice(-4_000) };
    return { digest: digestOf(output) };
  } finally {
    rmSync(output, { recursive: true, force: true });
  }
}

/**
 * Hash of all files: templates, manifests and the functions' code. The report of the checks and the CDK's
 * performance counters, which appear after a slow synth, are left out because they contain times.
 */
function digestOf(directory: string): string {
  const hash = createHash('sha256');
  const files = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !/^(validation-report|performance-counters)\.json$/.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name));
  for (const file of files.sort()) hash.update(file.slice(directory.length)).update(readFileSync(file));
  return hash.digest('hex');
}
