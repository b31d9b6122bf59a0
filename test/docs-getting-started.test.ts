import { readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { allJobs } from './ci/jobs.ts';
import { commandsOf, mentionsOf, missingFrom, pages, read } from './package/documented/pages.ts';
import { inCheckout, setUp, steps } from './package/documented/steps.ts';
import { testedCdk } from './package/tested-cdk.ts';

const lines = [...inCheckout, ...setUp, ...steps].map(({ line }) => line);

describe('the commands that `npm run package:matrix` runs', () => {
  it.each(pages)('include every command of %s', (page) => {
    expect(commandsOf(read(page))).not.toEqual([]);
    expect(missingFrom(lines, read(page))).toEqual([]);
  });

  it('are all documented', () => {
    const documented = pages.map(read).flatMap((text) => [...commandsOf(text), ...mentionsOf(text)]);
    expect(lines.filter((line) => !documented.includes(line))).toEqual([]);
  });

  it('state every difference from the documented command', () => {
    const changed = steps.filter(({ as, callsAws }) => as !== undefined || callsAws);
    expect(changed.filter(({ substitution }) => substitution === undefined)).toEqual([]);
  });

  it('are run by CI when their pages change, and start the same local cloud as `npm start`', () => {
    expect(allJobs().find(({ command }) => command === 'npm run package:matrix -- --quick').paths).toEqual(
      expect.arrayContaining(['README.md', 'docs/getting-started/']),
    );
    expect(JSON.parse(read('package.json')).scripts.start).toBe('node bin/nanny.ts local start');
  });

  it('are compared with indented blocks, continuation lines and inline code, but not with output', () => {
    const page = [
      'Run `nanny get`, then `nanny wake acme`.',
      '   ```sh\n   nanny get acme  # a comment\n   aws s3 ls \\\n     --recursive\n   ```',
      '```\ncurl example.com\n```',
      '```text\nsample output\n```',
    ].join('\n\n');
    expect(missingFrom(['nanny get acme'], page)).toEqual([
      'aws s3 ls --recursive',
      'curl example.com',
      'nanny wake acme',
    ]);
  });
});

it.each(['docs/getting-started/deploy.md', 'examples/kubernetes-api-server/README.md'])(
  '%s installs the versions of the CDK that are tested together',
  (page) => expect(read(page)).toContain(`./etcd-nanny-*.tgz ${testedCdk}`),
);

it('the indexes link to every page, apart from individual runbooks and decision records', () => {
  const index =
    read('docs/README.md') + read('docs/development/README.md').replaceAll('](', '](development/');
  const all = readdirSync(new URL('../docs', import.meta.url), { recursive: true, encoding: 'utf8' });
  const listed = all.filter((file) =>
    /^(?!README|runbooks\/[a-z]|development\/decisions\/\d).*\.md$/.test(file),
  );
  expect(listed.filter((file) => !index.includes(`](${file})`))).toEqual([]);
});
