import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant('--label', 'team=payments');
});
afterEach(() => world.close());

const save = (content: string | Buffer, name = 'tenants.yaml'): string => {
  const file = join(world.dir, name);
  writeFileSync(file, content);
  return file;
};
const specOf = async (tenantId: string) => (await world.api.store.get(tenantId))?.spec;
const dryRun = (content: string | Buffer) => world.run(['apply', '-f', save(content), '--dry-run', '--json']);

const fleet = `
tenants:
  acme:
    members: 5
    deletionProtection: true
  stage:
    members: 1
    storageGiB: 20 GB
`;

describe('nanny apply', () => {
  test('does not send a private key, and names its tenant and file', async () => {
    world.requests.length = 0;
    const file = save('tenants: {acme: {clientCas: ["-----BEGIN EC PRIVATE KEY-----"]}}');
    const { code, err } = await world.run(['apply', '-f', file]);
    expect([code, err]).toEqual([1, expect.stringMatching(/acme contains a private key.*tenants\.yaml/)]);
    expect(world.requests.filter(({ method }) => method !== 'GET')).toEqual([]);
  });

  test('shows the difference with --dry-run, changes nothing and exits with 2', async () => {
    const { code, out } = await world.run(['apply', '-f', save(fleet), '--dry-run']);
    expect([code, out.split('\n')]).toEqual([
      2,
      [
        '~ acme: members 3 → 5, deletionProtection false → true',
        expect.stringMatching(/^ {4}Note: The idle tenant costs about \$[\d.]+ a month instead of \$/),
        '+ stage: new, members 1, storageGiB 20',
        expect.stringMatching(/^ {4}Note: The idle tenant costs about \$[\d.]+ a month\.$/),
        '1 tenant to create, 1 to change, 0 unchanged.',
      ],
    ]);
    expect([(await specOf('acme'))?.members, await specOf('stage')]).toEqual([3, undefined]);
  });

  test('creates and changes tenants, and finds nothing to do the next time', async () => {
    const file = save(fleet);
    const { code, out, err } = await world.run(['apply', '-f', file]);
    expect([code, err]).toEqual([0, expect.stringContaining('~ acme: members 3 → 5')]);
    expect(out).toMatch(/… acme: the scale is in progress\. .*\n… stage: the create is in progress\./);
    expect(await specOf('acme')).toMatchObject({
      members: 5,
      deletionProtection: true,
      labels: { team: 'payments' },
    });
    expect(await specOf('stage')).toMatchObject({ members: 1, storageGiB: 20 });
    const again = await world.run(['apply', '-f', file, '--dry-run']);
    expect([again.code, again.out]).toEqual([0, '0 tenants to create, 0 to change, 2 unchanged.']);
  });

  test('shows each user that changes, warns of those that it removes, and waits until etcd has them', async () => {
    const users = { app: { write: [''] }, old: {}, same: { read: ['/a', '/b'] } };
    await world.api.send('PATCH', '/v1/tenants/acme', { spec: { users } });
    const file = save(
      "tenants: {acme: {users: {app: {write: [/app/]}, new: {read: ['']}, same: {read: [/b, /a], write: []}}}}",
    );
    const { out } = await world.run(['apply', '-f', file, '--dry-run']);
    expect(out.split('\n').slice(0, -1)).toEqual([
      '~ acme: users',
      '    ~ app: reads and writes all keys → reads and writes "/app/"',
      '    + new: reads all keys',
      '    - old: no keys',
      '    Note: These users gain access to keys: new.',
      '    Warning: These users are removed, and their clients lose all keys: old.',
      '    Warning: These users lose access to keys: app.',
      expect.stringContaining('    Warning: To end the watches that lose access'),
    ]);
    expect(await world.run(['apply', '-f', file, '--yes'])).toMatchObject({
      code: 0,
      out: '✓ acme is changed.',
    });
    expect((await world.api.send('GET', '/v1/tenants/acme/users')).body.isApplied).toBe(true);
  });

  test('takes what nanny list -o yaml prints, and then there is no difference', async () => {
    const { out } = await world.run(['list', '-o', 'yaml']);
    expect((await dryRun(out)).json.items).toMatchObject([{ tenantId: 'acme', action: 'none' }]);
  });

  test('names tenants that the file leaves out, and leaves them alone', async () => {
    const { out, code } = await world.run(['apply', '-f', save('tenants: {stage: {}}'), '--dry-run']);
    expect(code).toBe(2);
    expect(out).toContain('Not in the file, left unchanged: acme.\n');
  });

  test('asks on a terminal', async () => {
    const { code, err } = await world.run(['apply', '-f', save(fleet)], { ask: async () => false });
    expect([code, err]).toEqual([1, expect.stringContaining('Nothing was changed.')]);
    expect(await specOf('stage')).toBeUndefined();
  });

  test('changes the version only after other changes that replace members', async () => {
    const older = (await world.run(['versions', '--json'])).json.offered.find(
      ({ version }: { version: string }) => version.startsWith('3.5.'),
    ).version;
    const file = save(`tenants: {acme: {members: 5, version: ${older}}}`);
    const { out, code } = await world.run(['apply', '-f', file]);
    expect([code, out]).toEqual([0, expect.stringContaining('Its version can be changed only afterwards')]);
    expect(await specOf('acme')).toMatchObject({ members: 5, version: expect.stringMatching(/^3\.6/) });
  });

  test('changes nothing if one tenant would refuse its change', async () => {
    await world.run(['scale', 'acme', '--members', '5']);
    const { code, err } = await world.run([
      'apply',
      '-f',
      save('tenants: {stage: {}, acme: {size: medium}}'),
    ]);
    expect([code, err]).toEqual([1, expect.stringMatching(/^Nothing was changed.*: acme: .*scale/)]);
    expect(await specOf('stage')).toBeUndefined();
  });

  test('changes the other tenants when one has become busy since the check', async () => {
    world.hooks.before = async (method) => {
      if (method === 'PATCH') await world.api.send('PATCH', '/v1/tenants/acme', { spec: { members: 5 } });
      return undefined;
    };
    const { code, out } = await world.run([
      'apply',
      '-f',
      save('tenants: {acme: {size: medium}, stage: {}}'),
    ]);
    expect([code, out]).toEqual([
      1,
      expect.stringMatching(/^✗ acme: .*scale.*\n… stage: the create is in progress/),
    ]);
  });

  test.each<[string, string, RegExp]>([
    ['a size above the limit', 'shop-a: {size: xlarge}', /limited to the size medium/],
    [
      'three tenants of two',
      'shop-a: {}, shop-b: {}, shop-c: {}',
      /1 error: shop-c: .*earlier changes add 2/,
    ],
    ['a fixed label', 'shop-a: {labels: {team: other}}', /has the label team=shop/],
    ['a quota that its disk cannot hold', 'plain: {quotaMiB: 8GiB}', /plain\.storageGiB is too small/],
  ])('and its dry run refuse a file with %s, and create nothing', async (_name, tenants, message) => {
    const limits = { tenants: 2, largestSize: 'medium' };
    Object.assign(world.api.deps, {
      teams: [{ name: 'shop', prefix: 'shop-', limits, labels: { team: 'shop' } }],
    });
    for (const option of ['--dry-run', '--yes']) {
      const { code, err } = await world.run([
        'apply',
        '-f',
        save(`tenants: {first: {}, ${tenants}}`),
        option,
      ]);
      expect([code, err]).toEqual([1, expect.stringMatching(message)]);
    }
    expect(await world.api.store.count()).toBe(1);
  });

  test('adds up a file that takes several requests, whose tenants share an anchor', async () => {
    const others = Array.from({ length: 149 }, (_, n) => `  new-${n}: {<<: *standard}\n`);
    const file = `tenants:\n  first: &standard {size: micro}\n${others.join('')}`;
    Object.assign(world.api.deps, { maxTenants: 151, maxTenantsPerCell: 200 });
    expect((await dryRun(file)).json.items).toHaveLength(150);
    Object.assign(world.api.deps, { maxTenants: 150 });
    expect((await dryRun(file)).json.error).toMatchObject({
      code: 'quota-exceeded',
      problems: [{ field: 'new-148' }],
    });
  });

  test('changes nothing without the permission for a dry run, and names it', async () => {
    world.hooks.before = (_method, url) =>
      url === '/v1/dry-run' ? Response.json({ message: 'Forbidden' }, { status: 403 }) : undefined;
    const { code, err } = await world.run(['apply', '-f', save(fleet)]);
    expect([code, err]).toEqual([1, expect.stringMatching(/POST \/v1\/dry-run.*"nanny policy viewer/)]);
    expect(await specOf('stage')).toBeUndefined();
  });
});

describe('a file for nanny apply', () => {
  const wanted = 'tenants:\n  acme:\n    version: 3.6\n    labels:\n      cost-center: 0042\n      on: yes\n';
  test.each([
    ['line ends of Windows', wanted.replaceAll('\n', '\r\n')],
    ['line ends of old Macs', wanted.replaceAll('\n', '\r')],
    ['a byte-order mark', `\ufeff${wanted}`],
    ['UTF-16', Buffer.from(`\ufeff${wanted}`, 'utf16le')],
    ['JSON', '{"tenants": {"acme": {"version": "3.6", "labels": {"cost-center": "0042", "on": "yes"}}}}'],
    ['anchors', 'common: &c {version: 3.6, labels: {cost-center: 0042, on: yes}}\ntenants: {acme: {<<: *c}}'],
    ['an anchor for labels', 'l: &l {cost-center: 0042}\ntenants: {acme: {labels: {<<: *l, on: yes}}}'],
    ['two documents', `---\ntenants: {stage: {}}\n---\n${wanted}`],
  ])('is read: %s', async (_name, content) => {
    const { items } = (await dryRun(content)).json;
    const { changes } = items.find(({ tenantId }: { tenantId: string }) => tenantId === 'acme');
    expect(changes).toEqual([
      { field: 'labels', when: 'now', from: { team: 'payments' }, to: { 'cost-center': '0042', on: 'yes' } },
    ]);
  });

  test('may have words in another case, and numbers in quotes', async () => {
    const { items } = (await dryRun('tenants: {acme: {size: Medium, members: "5", deletionProtection: yes}}'))
      .json;
    expect(items[0].changes.map(({ to }: { to: unknown }) => to)).toEqual([5, 'medium', true]);
  });

  test('may have decomposed accents in labels', async () => {
    const { items } = (await dryRun('tenants: {acme: {labels: {team: cafe\u0301}}}')).json;
    expect(items[0].changes[0].to).toEqual({ team: 'caf\u00e9' });
  });

  test.each<[string, string, RegExp]>([
    ['no tenants', 'acme: {members: 3}', /declares no tenants\. Expected format/],
    ['an empty file', '\n', /declares no tenants/],
    ['broken YAML', 'tenants:\n  acme: {members: 3', /not valid YAML or JSON: .*line 2/],
    ['a duplicate key', 'tenants:\n  acme: {}\n  acme: {}', /line 3: duplicate key acme\./],
    ['a field without a value', 'tenants:\n  acme:\n    members:', /acme\.members has no value/],
    ['a null label', 'tenants: {acme: {labels: {owner: null}}}', /acme\.labels\.owner is null/],
    [
      'an anchor that contains itself',
      'tenants:\n  acme: &a\n    backup: *a',
      /line 3: the anchor &a contains itself/,
    ],
    ['a non-breaking space', 'tenants:\n  acme:\u00a0{}\n  stage: {}', /has non-breaking spaces/],
    ['the fences of Markdown', '```yaml\ntenants: {}\n```', /Remove the lines that begin/],
    ['an alias without an anchor', 'tenants: {acme: *a}', /\*a has no anchor/],
    ['a file above the limit', '#'.repeat(5_000_001), /larger than the limit of 5 MB\. Split it/],
    [
      'a spec above the limit',
      `tenants: {acme: {labels: a=${' '.repeat(200_000)}b}}`,
      /limit of 60 kB for one tenant/,
    ],
    ['a very long name', `{"tenants": {"${'a'.repeat(100_000)}": {}}}`, /"a{63}…" is not a valid/],
    [
      'many mistakes',
      `tenants:\n${Array.from({ length: 50 }, (_, n) => `  t-${n}: {members: 2}\n`).join('')}`,
      /50 errors\. The first 20 are:(\n- t-\d+\.members .*){20}$/,
    ],
    [
      'a tenant in two documents',
      'tenants: {acme: {}}\n---\ntenants: {acme: {}}',
      /"acme" is declared twice in/,
    ],
    [
      'a name that no tenant can have',
      'tenants: {Acme: {}}',
      /"Acme" is not a valid tenant name: must be 2 to 39/,
    ],
    ['a new name that ends in a hyphen', 'tenants: {acme-: {}}', /acme- must end with a letter or a digit/],
    ['an unknown field', 'tenants: {acme: {member: 3}}', /1 error: acme\.member is not a known field/],
    [
      'mistakes in two tenants',
      'tenants: {acme: {members: 4}, stage: {size: huge}}',
      /2 errors:\n- acme\.members .*\n- stage\.size /,
    ],
    ['a size with two readings', 'tenants: {acme: {storageGiB: "1.500"}}', /acme\.storageGiB/],
  ])('is refused with the cause and exit code 1: %s', async (_name, content, message) => {
    const { code, err } = await world.run(['apply', '-f', save(content), '--dry-run']);
    expect([code, err]).toEqual([1, expect.stringMatching(message)]);
  });
});
