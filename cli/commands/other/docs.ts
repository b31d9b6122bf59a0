import { Argument } from 'commander';
import { fileOf, findPage, listPages, readPage } from '../../docs/pages.ts';
import { anchorOf, sectionsOf } from '../../docs/sections.ts';
import { examples, notes } from '../../output/help-text.ts';
import { UsageError } from '../../system/errors.ts';
import type { CommandContext } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

export function defineDocs(define: Define): void {
  define(
    'docs',
    (command) =>
      command
        .description('list the pages of the documentation, or print one')
        .addArgument(new Argument('[page]', 'name or path of a page, optionally followed by #section'))
        .addHelpText(
          'after',
          examples('docs', 'docs runbooks', 'docs guides/restore#restore-to-a-point-in-time'),
        )
        .addHelpText(
          'after',
          notes(
            'The pages are Markdown files that come with nanny, so no network is needed. You can also give the path that a message, an alarm or a link in another page names.',
          ),
        ),
    async (context, _options, page: string | undefined) =>
      page === undefined ? list(context) : show(context, page),
  );
}

function list({ world, print }: CommandContext): void {
  const forContributors = (page: string): number => Number(page.startsWith('development/'));
  const pages = listPages(world).sort((a, b) => forContributors(a) - forContributors(b));
  const items = pages.map((page) => ({
    page,
    title: sectionsOf(readPage(world, page))[0]?.title ?? '',
  }));
  const width = Math.max(...items.map(({ page }) => page.length));
  print({ items }, () => [
    ...items.map(({ page, title }) => `${page.padEnd(width)}  ${title}`),
    '',
    'To print a page or a section, run: nanny docs <page>[#<section>]',
  ]);
}

function show({ world, json, print }: CommandContext, typed: string): void {
  const [name = '', heading = ''] = typed.split('#');
  const page = findPage(listPages(world), name);
  // The assertions of the runbooks' tests are not for readers.
  const whole = readPage(world, page)
    .replaceAll(/\n\n<!-- test: .* -->/g, '')
    .trimEnd();
  const sections = sectionsOf(whole);
  const section = sections.find(({ anchor }) => anchor === anchorOf(heading));
  if (heading !== '' && section === undefined) {
    const anchors = sections.map(({ anchor }) => anchor).join(', ');
    throw new UsageError(`The page ${page} has no section "${heading}". Its sections are: ${anchors}.`);
  }
  const text = section?.text ?? whole;
  if (json) print({ page, section: section?.anchor, file: fileOf(world, page), text }, () => []);
  else world.output.out(text, 'document');
}
