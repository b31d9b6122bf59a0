import { expect, test } from 'vitest';
import { undoWords } from '../../client/text/data/command-words.ts';
import { commandLine } from '../../console/model/command.ts';
import { ancestorsOf } from '../../console/model/data.ts';
import { dataLink, routeOf } from '../../console/model/route.ts';

test('a link keeps any prefix and key unchanged', () => {
  const data = { prefix: String.raw`/a b/?c=d&e#f+%\xff/`, key: '/é?member=m' };
  expect(routeOf(dataLink('acme', 'changes', data))).toEqual({
    at: 'tenant',
    tenantId: 'acme',
    tab: 'changes',
    data,
  });
});

test.each([
  ['', []],
  ['/registry/pods/', ['/registry/', '/registry/pods/']],
  ['app//con', ['app/', 'app//', 'app//con']],
  ['session:eu:', ['session:', 'session:eu:']],
])('the path to the prefix "%s" has each of its ancestors', (prefix, ancestors) => {
  expect(ancestorsOf(prefix).map((each) => each.prefix)).toEqual(ancestors);
});

test('the equivalent command of an undo names a revision and quotes the prefix', () => {
  expect(commandLine(undoWords('acme', { prefix: '/a; b', to: 7, deleteCreated: true }))).toBe(
    "nanny undo acme --prefix '/a; b' --to 'revision 7' --delete-created",
  );
});
