import { readFileSync } from 'node:fs';
import { until } from '../e2e/support/cloud/until.ts';
import { linesOf } from '../e2e/support/scenarios/documented.ts';
import type { Place } from './place.ts';

/** What each command of the README has to print, by the words after `npx nanny`. */
const expected: Readonly<Record<string, RegExp>> = {
  create: /Tenant "acme" is available/,
  etcdctl: /^OK$/m,
  get: /AllMembersHealthy/,
  timeline: /Creation asked for/,
  connect: /ETCDCTL_ENDPOINTS/,
  chaos: /stops at once/,
  console: /Console: http:\/\/127\.0\.0\.1:/,
  delete: /Tenant "acme" is being deleted/,
};

/** It needs an AWS account. test/cli/check/pre.test.ts covers it. */
const onAws = 'npx nanny check --pre';

/** Runs the README's commands as they stand there, against a local cloud that the installed package has started. */
export async function followReadme(place: Place): Promise<number> {
  const members = async (): Promise<{ name: string; healthy: boolean; role: string }[]> => {
    await place.run('npx nanny get acme --json > acme.json');
    return JSON.parse(readFileSync(`${place.folder}/acme.json`, 'utf8')).members;
  };
  const lines = linesOf('README.md').filter((line) => line !== onAws);
  for (const line of lines) {
    const verb = line.split(' ')[2]!;
    const says = expected[verb];
    if (says === undefined) throw new Error(`test/package/readme.ts does not know what "${line}" prints.`);
    const victim = line.includes('<member>') ? (await members())[0]!.name : undefined;
    // The console runs until it is interrupted.
    const ran = await place.run(
      line.replace('<member>', victim ?? ''),
      verb === 'console' ? { until: says } : {},
    );
    if (verb === 'console') await ran.interrupt();
    if (!says.test(ran.output)) throw new Error(`"${line}" did not print ${says}:\n${ran.output}`);
    if (victim === undefined) continue;
    await until(
      `${victim} to be replaced`,
      async () =>
        (await members()).filter(({ name, healthy, role }) => name !== victim && healthy && role === 'voting')
          .length === 3,
      { deadlineMs: 120_000, everyMs: 2_000 },
    );
    const { output } = await place.run('npx nanny etcdctl acme -- get hello');
    if (!/^world$/m.test(output)) throw new Error(`The key is gone after the repair:\n${output}`);
  }
  return lines.length;
}
