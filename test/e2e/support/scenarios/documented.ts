import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repoDir } from '../cloud/cloud.ts';

const textOf = (page: string): string => readFileSync(join(repoDir, page), 'utf8');

/** Lines in the page's code blocks that call the CLI, without the prompt `$ ` and without comments. */
export const linesOf = (page: string): string[] =>
  [...textOf(page).matchAll(/^```\w*\n(.*?)^```/gms)]
    .flatMap(([, block = '']) => block.split('\n'))
    .filter((line) => /(?:^ *|^\$ |\$\()nanny /.test(line))
    .map((line) =>
      line
        .replace(/^\$ /, '')
        .replace(/\s+(?:#.*|&&)$/, '')
        .trim(),
    );

/** Commands in the left column of the page's tables. `a|b` in a group gives two commands. */
export const tableCommandsOf = (page: string): string[] =>
  [...textOf(page).matchAll(/^\| (\[?`nanny .*?) \| /gm)]
    .flatMap(([, cell = '']) => [...cell.matchAll(/`(nanny [^`]+)`/g)].map(([, command]) => command!))
    .flatMap((command) => {
      const [, group, words, rest] = /^(nanny \w+) (\w+(?:\\\|\w+)+)(.*)$/.exec(command) ?? [];
      return words === undefined ? [command] : words.split('\\|').map((word) => `${group} ${word}${rest}`);
    });
