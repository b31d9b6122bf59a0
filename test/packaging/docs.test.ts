import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { findPage, listPages, readPage } from '../../cli/docs/pages.ts';
import { sectionsOf } from '../../cli/docs/sections.ts';
import { pagesNamedIn } from '../../contracts/api/docs.ts';

const root = join(import.meta.dirname, '../..');
const manual = { repoDir: root };
const read = (file: string): string => readFileSync(join(root, file), 'utf8');

/** Files that appear when an example is run in a checkout. */
const leftovers = ['node_modules/a/README.md', 'cdk.out/cdk.json', 'cdk.context.json', 'a.tgz'].map(
  (file) => `examples/kubernetes-api-server/${file}`,
);

/** The files that npm packs, apart from the build. It packs a copy without scripts, so that nothing is built. */
let packed: string[];
beforeAll(() => {
  const copy = mkdtempSync(join(tmpdir(), 'nanny-packed-'));
  try {
    const filter = (path: string) => !['node_modules', 'cdk.out'].includes(basename(path));
    for (const name of ['docs', 'examples', 'CHANGELOG.md', 'SECURITY.md', '.gitignore'])
      cpSync(join(root, name), join(copy, name), { recursive: true, filter });
    for (const file of leftovers) {
      mkdirSync(dirname(join(copy, file)), { recursive: true });
      writeFileSync(join(copy, file), '{}');
    }
    writeFileSync(
      join(copy, 'package.json'),
      JSON.stringify({ ...JSON.parse(read('package.json')), scripts: {} }),
    );
    const output = execFileSync('npm', ['pack', '--dry-run', '--json', '--offline'], {
      cwd: copy,
      encoding: 'utf8',
    });
    const [{ files }] = Object.values(JSON.parse(output)) as [{ files: { path: string }[] }];
    packed = files.map(({ path }) => path);
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
});

test('the package has every page of the manual', () => {
  expect(listPages(manual).filter((page) => !packed.includes(`docs/${page}.md`))).toEqual([]);
});

test('the package has every file that a user page or an example links to', () => {
  const targets = packed
    .filter((file) => /^(?!docs\/development\/).*\.md$/.test(file))
    .flatMap((page) =>
      [...read(page).matchAll(/\]\(([^)#:\s]+)[)#]/g)].map(([, link = '']) => join(dirname(page), link)),
    );
  const isPacked = (target: string) => packed.some((file) => `${file}/`.startsWith(`${target}/`));
  expect(targets).toContain('examples/renewal/cronjob.yaml');
  expect(targets.filter((target) => !isPacked(target))).toEqual([]);
});

test('the package has no dependencies or output of an example', () => {
  expect(leftovers.filter((file) => packed.includes(file))).toEqual([]);
});

test('nanny docs finds every page by its path', () => {
  const pages = listPages(manual);
  expect(pages.map((page) => findPage(pages, `docs/${page}.md`))).toEqual(pages);
});

test('every page and section that the sources name is in the package', () => {
  const folders = [
    'bin',
    'cli',
    'client',
    'console',
    'contracts',
    'lambdas',
    'lib',
    'local',
    'node-image',
    'packaging',
    'terraform',
  ];
  const named = folders
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true }).map((file) => `${folder}/${file}`),
    )
    .filter((file) => /\.(tsx?|mjs|json|html|go)$/.test(file))
    .flatMap((file) => {
      const text = read(file);
      const inCommands = [...text.matchAll(/['" ]docs ([a-z-]+\/[\w/-]+(?:#[\w-]+)?)/g)].map(
        ([, page]) => page!,
      );
      return [...pagesNamedIn(text), ...inCommands].map((reference) => ({ file, reference }));
    });
  expect(named.length).toBeGreaterThan(40);
  const dead = named.filter(({ reference }) => {
    const [page = '', section] = reference.split('#');
    if (!packed.includes(`docs/${page}.md`)) return true;
    return (
      section !== undefined && !sectionsOf(readPage(manual, page)).some(({ anchor }) => anchor === section)
    );
  });
  expect(dead).toEqual([]);
});
