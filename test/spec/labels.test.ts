import { expect, test } from 'vitest';
import { problemsOf } from '../../contracts/api/requests/issues.ts';
import { labelsSchema } from '../../contracts/spec/labels.ts';

const many = (count: number) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`k${index}`, '']));

test.each([
  ['words of any alphabet', { Straße: 'Größe 3/4', 'a.b_c:d/e=f+g-h@i': '' }],
  ['the longest that a tag may be', { ['k'.repeat(128)]: 'v'.repeat(256) }],
  ['as many as a resource has room for', many(45)],
])('%s', (_what, labels) => {
  expect(labelsSchema.parse(labels)).toEqual(labels);
});

test.each([
  ['a character that tags do not have', { 'a#': 'b' }, /letters, digits, spaces and/],
  ['a key that is too long', { ['k'.repeat(129)]: '' }, /at most 128 characters/],
  ['a value that is too long', { k: 'v'.repeat(257) }, /at most 256 characters/],
  ['a key of AWS', { 'AWS:x': 'b' }, /must not begin with "aws:"/],
  ['a value like a key of AWS', { x: 'aws:b' }, /must not begin with "aws:"/],
  ['the tag by which disks are found, in any case', { 'Etcd-Nanny:Cell': 'c2' }, /is reserved/],
  ['a tag of ECS', { AmazonECSManaged: 'false' }, /is reserved/],
  ['one too many', many(46), /must be at most 45/],
])('not %s', (_what, labels, message) => {
  const { error } = labelsSchema.safeParse(labels);
  expect(problemsOf(error!).map((problem) => problem.message)).toEqual([expect.stringMatching(message)]);
});
