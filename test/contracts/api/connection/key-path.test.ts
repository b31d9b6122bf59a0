import { expect, test } from 'vitest';
import { choosePath, keyLayouts, type UserAccess } from '../../../../contracts/api/connection/key-path.ts';

type Client = keyof typeof keyLayouts;
const choose = (client: Client, access: UserAccess) => choosePath(client, keyLayouts[client], 'app', access);

test.each<[Client, UserAccess, string]>([
  ['vault', { write: [''] }, '/vault/'],
  ['vault', { write: ['/a/', '/vault'] }, '/vault/'],
  ['vault', { write: ['/team-a'] }, '/team-a/'],
  ['vault', { write: ['/vault/a/'], read: [''] }, '/vault/a/'],
  ['vault', { write: ['/a/'], roles: ['root'] }, '/vault/'],
  ['vault', { write: ['/a/'], roles: ['secrets'] }, '/vault/'],
  ['patroni', { write: ['/team-a/'] }, '/team-a/'],
  ['patroni', { write: ['/service/one-scope/'] }, '/service/'],
  ['apisix', { write: ['/team-a/'] }, '/team-a/apisix'],
  ['apisix', { read: ['/gateway'] }, '/gateway'],
  ['coredns', { read: ['/dns/'] }, '/dns/'],
  ['coredns', { read: ['/skydns/local/'] }, '/skydns/'],
  ['traefik', { read: [''], write: ['a/'] }, 'traefik'],
  ['traefik', { read: ['team-a/'] }, 'team-a/traefik'],
  ['cilium', { write: ['cilium/'] }, 'cilium/'],
])('%s with %j uses %s', (client, access, path) => {
  expect(choose(client, access)).toMatchObject({ keys: { path } });
});

test.each<[Client, UserAccess, string]>([
  ['vault', {}, 'no path'],
  ['vault', { read: [''] }, 'no path'],
  ['vault', { write: ['team-a/'] }, 'no path'],
  ['vault', { write: ['/a//b/'] }, 'no path'],
  ['vault', { write: ['/a/../b/'] }, 'no path'],
  ['vault', { write: ['/a/', '/b/'] }, 'more than one path'],
  ['patroni', { read: ['/service/'] }, 'may write the prefix "/service/"'],
  ['apisix', { write: ['/apisix/'] }, 'the prefix "/apisix"'],
  ['coredns', { read: ['/team-a/dns/'] }, 'no path'],
  ['traefik', { read: ['/traefik'] }, 'may read the prefix "traefik"'],
  ['traefik', { read: ['traefik/'] }, 'may read the prefix "traefik"'],
  ['cilium', { write: ['/cilium/'] }, 'the prefix "cilium/"'],
])('%s cannot work with %j', (client, access, reason) => {
  expect(choose(client, access)).toEqual({ problem: expect.stringContaining(reason) });
});

test('permissions that may not cover the path get a note', () => {
  expect(choose('vault', { write: [''] })).not.toHaveProperty('note');
  expect(choose('vault', { roles: ['secrets'] })).toHaveProperty('note', expect.stringContaining('etcdctl'));
  expect(choose('patroni', { write: ['/service/a/'] })).toHaveProperty(
    'note',
    expect.stringContaining('scope'),
  );
});
