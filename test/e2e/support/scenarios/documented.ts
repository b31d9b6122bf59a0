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

/** Commands in the page's index, and in the left column of its tables. */
export const listedCommandsOf = (page: string): string[] =>
  [...textOf(page).matchAll(/^- \*\*[^*]+:\*\* \[`nanny .*|^\| `nanny .*? \| /gm)].flatMap(([place]) =>
    [...place.matchAll(/`(nanny [^`]+)`/g)].map(([, command]) => command!),
  );
