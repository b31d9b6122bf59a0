import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { echoKinds } from '../lambdas/model/tenant-alarm.ts';
import { ruleNumbers } from '../lambdas/safety/rule.ts';

const root = new URL('..', import.meta.url).pathname;
const under = (folder: string): string[] =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => `${folder}/${file}`);
const pages = ['README.md', 'CONTRIBUTING.md', 'CHANGELOG.md', 'SECURITY.md', ...under('docs')].filter(
  (file) => file.endsWith('.md'),
);
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

/** Anchors of a page's headings, as GitHub makes them. */
const anchorsOf = (page: string): string[] =>
  [...read(page).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-'),
  );

/** Whether a path of a page, such as `safety/*.ts`, matches a file. The leading `lambdas/` is optional. */
function exists(path: string): boolean {
  return [path, `lambdas/${path}`].some((candidate) => {
    if (!candidate.includes('*')) return existsSync(join(root, candidate));
    const [folder, pattern] = [
      candidate.slice(0, candidate.lastIndexOf('/')),
      candidate.slice(candidate.lastIndexOf('/') + 1),
    ];
    if (folder.includes('*')) return true;
    const [begin = '', end = ''] = pattern.split('*');
    return (
      existsSync(join(root, folder)) &&
      readdirSync(join(root, folder)).some((file) => file.startsWith(begin) && file.endsWith(end))
    );
  });
}

describe('the documentation', () => {
  it.each(pages)('%s links to pages that are there', (page) => {
    const text = readFileSync(join(root, page), 'utf8');
    const links = [...text.matchAll(/(?:\]\(|<img src=")(?!https?:|#)([^)#"\s]+)/g)].map(([, link]) => link!);
    const missing = links.filter((link) => !existsSync(join(root, page, '..', link)));
    expect(missing).toEqual([]);
  });

  it.each(pages)('%s links to headings that are there', (page) => {
    const links = [...read(page).matchAll(/\]\((?!https?:)([^)#\s]*)#([^)\s]+)\)/g)];
    const missing = links.filter(([, file, anchor]) => {
      const target = file ? join(page, '..', file) : page;
      return target.endsWith('.md') && !anchorsOf(target).includes(anchor!);
    });
    expect(missing.map(([link]) => link)).toEqual([]);
  });

  it('has every page and heading that code and tests refer to', () => {
    const sources = [
      'bin',
      'cli',
      'client',
      'packaging',
      'lib',
      'contracts',
      'lambdas',
      'local',
      'node-image/src',
      'bench',
      'test',
      'examples',
    ]
      .flatMap(under)
      .filter((file) => /\.(ts|json)$/.test(file) && !file.includes('node_modules'));
    const dead = sources.flatMap((file) =>
      [...read(file).matchAll(/\bdocs\/([\w/-]+\.md)(?:#([\w-]+))?/g)]
        .filter(([, page = '', anchor]) => {
          if (page === 'runbooks/x.md') return false;
          const there = existsSync(join(root, 'docs', page));
          return !there || (anchor !== undefined && !anchorsOf(`docs/${page}`).includes(anchor));
        })
        .map(([reference]) => `${file}: ${reference}`),
    );
    expect(dead).toEqual([]);
    const decisions = readdirSync(join(root, 'docs/development/decisions')).map((file) => file.slice(0, 4));
    const gone = sources.flatMap((file) =>
      [...read(file).matchAll(/\bdecisions\/(\d{4})/g)]
        .filter(([, number = '']) => !decisions.includes(number))
        .map(([reference]) => `${file}: ${reference}`),
    );
    expect(gone).toEqual([]);
  });

  it.each(['CONTRIBUTING.md', 'docs/development/backup-code.md'])(
    '%s refers to paths that exist, and links each function to the file that declares it',
    (page) => {
      const text = read(page);
      const paths = [...text.matchAll(/(?<!\[)`([\w.-]+\/[\w/.-]*)`/g)].map(([, path = '']) => path);
      expect(paths).not.toEqual([]);
      expect(paths.filter((path) => !existsSync(join(root, path)))).toEqual([]);

      const links = [...text.matchAll(/\[`(\w+)`\]\(([^)]+\.ts)\)/g)];
      expect(links).not.toEqual([]);
      const undeclared = links.filter(
        ([, name, file = '']) =>
          !new RegExp(`\\b(function\\*?|class|const|interface) ${name}\\b`).test(
            read(join(page, '..', file)),
          ),
      );
      expect(undeclared.map(([link]) => link)).toEqual([]);
    },
  );

  it('lists every design decision in their index', () => {
    const index = read('docs/development/decisions/README.md');
    const records = readdirSync(join(root, 'docs/development/decisions')).filter(
      (file) => file !== 'README.md',
    );
    expect(records.filter((file) => !index.includes(`(${file})`))).toEqual([]);
  });

  it('lists each safety rule for users', () => {
    const listed = [...read('docs/concepts/safety.md').matchAll(/^\| (S\d+) \|/gm)].map(([, rule]) => rule);
    expect(listed).toEqual(ruleNumbers);
  });

  it('names, as proof of each security claim, tests that are there', () => {
    const text = readFileSync(join(root, 'docs/development/security-properties.md'), 'utf8');
    const files = [...text.matchAll(/`(test\/[\w/.*-]+|lib\/[\w/.*-]+|core\/[\w/.*-]+)`/g)].map(
      ([, path]) => path!,
    );
    const topics = [...text.matchAll(/`e2e ([a-z-]+)`/g)].map(([, topic]) => `test/e2e/${topic}.e2e.test.ts`);
    expect(files.length + topics.length).toBeGreaterThan(20);
    expect([...files, ...topics].filter((path) => !exists(path))).toEqual([]);
  });

  it('promises nothing about security without a test, and says of each promise what it does not cover', () => {
    const text = readFileSync(join(root, 'docs/development/security-properties.md'), 'utf8');
    const [, promised = ''] = /^## Security properties$(.*)/ms.exec(text) ?? [];
    const rows = promised.split('\n').filter((line) => /^\| (?!Property )/.test(line));
    expect(rows.length).toBeGreaterThan(20);
    for (const row of rows) {
      const [promise, guard, shownBy, not, ...more] = row.slice(2, -2).split(' | ');
      expect([promise, guard !== '', not !== undefined && not !== '', more]).toEqual([
        promise,
        true,
        true,
        [],
      ]);
      expect([promise, shownBy]).toEqual([promise, expect.stringMatching(/`(test\/|e2e )/)]);
    }
  });

  it('names, for each assumption about AWS, code that has it', () => {
    const [, table = ''] = read('docs/development/aws.md').split('## Not settled by any source');
    const places = [...table.matchAll(/^\| .+? \| (?:`(\w+)` in )?`([\w/.-]+)` \| /gm)];
    expect(places).toHaveLength(table.match(/^\| (?!assumption)/gm)!.length);
    for (const [, name = '', file = ''] of places)
      expect([file, name, read(file).includes(name)]).toEqual([file, name, true]);
  });

  it('names, for each limit, code that is there', () => {
    const text = readFileSync(join(root, 'docs/development/limits.md'), 'utf8');
    const files = [...text.matchAll(/`((?:engine|features|safety|api|lib|contracts|test)\/[\w/.*-]+)`/g)].map(
      ([, path]) => path!,
    );
    expect(files.length).toBeGreaterThan(10);
    expect(files.filter((path) => !exists(path))).toEqual([]);
  });
});

it('the guide to removing a deployment names every alarm that others depend on or that depends on others', () => {
  const [row] = /^\| With `destroyWithTenants`.*$/m.exec(read('docs/getting-started/deploy.md'))!;
  for (const name of [...echoKinds, 'page', 'outage']) expect(row).toContain(`\`${name}\``);
});
