import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { fitLine } from '../../cli/output/fit.ts';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
});
afterEach(() => world.close());

test('--version prints the version of the package', async () => {
  writeFileSync(join(world.dir, 'package.json'), '{"version": "1.2.3"}');
  expect(await world.run(['--version'])).toMatchObject({ code: 0, out: '1.2.3' });
});

describe('--output', () => {
  test('json prints the same as --json, also for failures', async () => {
    const [short, long] = [await world.run(['list', '-o', 'json']), await world.run(['list', '--json'])];
    expect(short.out).toBe(long.out);
    expect((await world.run(['get', 'other', '-o', 'json'])).json.error.code).toBe('not-found');
  });

  test('has the formats yaml, wide and name', async () => {
    expect((await world.run(['list', '-o', 'yaml'])).out).toMatch(/^items:\n {2}- tenantId: acme\n/);
    expect((await world.run(['list', '-o', 'wide'])).out).toMatch(
      /^TENANT .*CELL +NAME\nacme .*acme\.etcd-nanny/,
    );
    expect((await world.run(['list', '-o', 'name'])).out).toBe('acme');
  });

  test.each(['json', 'yaml'])(
    '%s leaves texts as they are, also those that look like a command',
    async (format) => {
      const text = 'nanny delete acme';
      await world.run(['update', 'acme', '--label', `note=${text}`]);
      expect((await world.run(['get', 'acme', '-o', format, '--url', world.url])).out).toContain(text);
    },
  );

  test('refuses any other format', async () => {
    expect(await world.run(['list', '-o', 'xml'])).toMatchObject({ code: 2 });
  });
});

test('YAML output has quotes around text that a reader would take for a number or a boolean', async () => {
  await world.run(['update', 'acme', '--label', 'billed=no', '--label', 'floor=007']);
  const { out } = await world.run(['get', 'acme', '-o', 'yaml']);
  expect(out).toContain('    billed: "no"\n    floor: "007"\n');
});

test('a table fits the terminal: the text of its last column wraps', () => {
  const line = `Ready       True    2 min ago   ${'all members serve and are healthy, '.repeat(3)}`.trimEnd();
  const rows = fitLine(line, 80);
  expect(rows.every((row) => row.length <= 80)).toBe(true);
  expect(rows.slice(1).every((row) => /^ {32}\S/.test(row))).toBe(true);
  expect(rows.map((row) => row.trim()).join(' ')).toBe(line);
  expect(fitLine(line, undefined)).toEqual([line]);
});

describe('completion', () => {
  const complete = async (...words: string[]) => {
    const { out } = await world.run(['completion', 'bash']);
    const script = `nanny() { echo acme; }\n${out}\nCOMP_WORDS=(${words.map((word) => `'${word}'`).join(' ')}); COMP_CWORD=${words.length - 1}; _nanny; printf '%s\\n' "\${COMPREPLY[@]}"`;
    return execFileSync('bash', ['-c', script], { encoding: 'utf8' }).trim().split('\n');
  };

  test('in bash completes commands, options and tenants', async () => {
    expect(await complete('nanny', 'cre')).toEqual(['create']);
    expect(await complete('nanny', 'local', 'st')).toEqual(
      expect.arrayContaining(['start', 'stop', 'status']),
    );
    expect(await complete('nanny', 'create', 'x', '--mem')).toEqual(['--members']);
    expect(await complete('nanny', 'get', '')).toEqual(['acme']);
  });

  test('exists for zsh and fish too', async () => {
    expect((await world.run(['completion', 'zsh'])).out).toMatch(
      /bashcompinit[\s\S]*complete .*-F _nanny nanny/,
    );
    expect((await world.run(['completion', 'fish'])).out).toMatch(/^complete -c nanny .* -a create -d '/m);
    expect((await world.run(['completion', 'tcsh'])).code).toBe(2);
  });
});

describe('commands that keep watching', () => {
  /** A `sleep` that ends an endless command after `count` polls. `meanwhile` runs at each of them. */
  const pollIntervals = (count: number, meanwhile: () => Promise<unknown>) => {
    let left = count;
    return async () => {
      if (left-- === 0) throw new Error('enough');
      await meanwhile();
    };
  };

  test('timeline --follow shows each new event once', async () => {
    const sleep = pollIntervals(3, () => world.run(['pause', 'acme', '--reason', 'looking']));
    const { out } = await world.run(['timeline', 'acme', '--follow'], { sleep });
    expect(out.match(/looking/g)).toHaveLength(1);
    expect(out.match(/Creation requested/g)).toHaveLength(1);
  });

  test('get --watch shows the tenant again when something has changed', async () => {
    const sleep = pollIntervals(3, () => world.run(['pause', 'acme', '--reason', 'looking']));
    const { out } = await world.run(['get', 'acme', '--watch'], { sleep });
    expect(out.match(/^Tenant {6}acme/gm)).toHaveLength(2);
    expect(out).toContain('Paused');
  });
});
