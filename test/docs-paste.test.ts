import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { blocksOf, read } from './package/documented/pages.ts';

const folders =
  'docs examples bin cli client console contracts lambdas lib local node-image packaging terraform';
const files = folders
  .split(' ')
  .flatMap((folder) =>
    readdirSync(join(import.meta.dirname, '..', folder), { recursive: true, encoding: 'utf8' }).map(
      (file) => `${folder}/${file}`,
    ),
  )
  .filter(
    (file) =>
      /\.(?:md|tsx?|[cm]js|html|json|ya?ml|service|go)$/.test(file) && !/node_modules|cdk\.out/.test(file),
  )
  .concat('README.md', 'CONTRIBUTING.md', 'SECURITY.md', 'cdk.json');

const findIn = (some: readonly string[], find: (text: string) => string[]): string[] =>
  some.flatMap((file) => find(read(file)).map((line) => `${file}: ${line.trim()}`));

/** npx downloads what is not installed, and neither name of the CLI belongs to this project on the registry. */
const downloads = (text: string): string[] =>
  text
    .split('\n')
    .filter((line) =>
      /\b(?:npx|npm exec|bunx|dlx)(?: (?!--no-install )|$|',)|\bnpm (?:i|install|add) (?:[^\s`]+ )*(?:etcd-)?nanny(?![\w-])/.test(
        line,
      ),
    );

/**
 * Lines with a comment, a history expansion, or a pattern, which is an error in zsh if no file matches it. A block with
 * prompts is a transcript, and a pattern that begins with `./` is meant to match.
 */
const garbledByZsh = (markdown: string): string[] =>
  blocksOf(markdown, (language) => ['', 'sh', 'bash', 'shell'].includes(language))
    .filter((block) => !/^ *\$ /m.test(block))
    .flatMap((block) =>
      block.replaceAll(/'[^']*'|"[^"]*"/g, (quoted) => (/^".*!\w/.test(quoted) ? quoted : '…')).split('\n'),
    )
    .filter((line) => /(?:^|\s)#|!\w|[*?[]/.test(line.replaceAll(/ \.\/\S+/g, '')));

describe('documented and printed commands', () => {
  it('cannot download an unrelated package', () => {
    expect(files.length).toBeGreaterThan(500);
    expect(findIn(files, downloads)).toEqual([]);
  });

  it.each(['npx nanny get', 'npx -y cdk', "['npx', 'nanny']", 'npm install -g etcd-nanny'])(
    'would be refused as %s',
    (line) => expect(downloads(line)).toEqual([line]),
  );
});

describe('the shell blocks of the user pages', () => {
  it('can be pasted into a zsh without settings', () => {
    const pages = files.filter((file) => /^(?!docs\/development\/|CONTRIBUTING).*\.md$/.test(file));
    expect(findIn(pages, garbledByZsh)).toEqual([]);
  });

  it.each(['nanny list # all', 'curl $URL?a=1', 'aws --query Stacks[0]', 'echo "a!b"'])(
    'would be refused with %s',
    (line) => expect(garbledByZsh(['```sh', line, '```'].join('\n'))).toEqual([line]),
  );
});
