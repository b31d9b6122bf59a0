// Root's changes, as the calls that etcdctl makes for them (etcdctl/ctlv3/command/{user,role,auth}_command.go).

import { hashSync } from 'bcryptjs';
import type { Etcd } from './site.ts';
import type { Edit } from './steps.ts';

const hashes = new Map<string, string>();

/** With bcrypt's lowest cost. */
export function hashOf(password: string): string {
  if (!hashes.has(password)) hashes.set(password, hashSync(password, 4));
  return hashes.get(password)!;
}

function rangeOf(prefix: string) {
  if (prefix === '') return { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };
  return { key: Buffer.from(prefix), rangeEnd: Buffer.from(prefix.replace(/\/$/, '0')) };
}

const permissionOf = (prefix: string, level: string) => ({
  type: level === 'read' ? 0 : 2,
  ...rangeOf(prefix),
});

function callsOf(edit: Edit): [call: string, request: object][] {
  if (edit.kind === 'auth') return [[edit.isOn ? 'authEnable' : 'authDisable', {}]];
  const { user } = edit;
  const ownRole = `etcd-nanny:${user}`;
  const setPassword = (password: string): [string, object] => [
    'userChangePassword',
    { name: user, hashedPassword: btoa(hashOf(password)) },
  ];
  switch (edit.kind) {
    case 'add':
      return [['userAdd', { name: user, password: edit.password }], setPassword(edit.password)];
    case 'passwd':
      return [setPassword(edit.password)];
    case 'delete':
      return [['userDelete', { name: user }]];
    case 'grant-role':
      return [['userGrantRole', { user, role: edit.role }]];
    case 'revoke-role':
      return [['userRevokeRole', { user, role: edit.role }]];
    case 'revoke-own-role':
      return [['userRevokeRole', { user, role: ownRole }]];
    case 'grant-permission':
      return [['roleGrantPermission', { name: ownRole, permission: permissionOf(edit.prefix, edit.level) }]];
    case 'revoke-permission':
      return [['roleRevokePermission', { name: ownRole, ...rangeOf(edit.prefix) }]];
  }
}

/** @returns etcd's refusal, if there is nothing to change */
async function send(etcd: Etcd, calls: [string, object][]): Promise<string | undefined> {
  try {
    for (const [call, request] of calls) await etcd.asRoot(call, request);
    return undefined;
  } catch (error) {
    if (/not found|already exists|not granted/.test(String(error))) return String(error);
    throw error;
  }
}

/** @returns as `send` */
export async function etcdctl(etcd: Etcd, edit: Edit): Promise<string | undefined> {
  if (edit.kind === 'grant-role' && edit.role === 'team')
    await send(etcd, [
      ['roleAdd', { name: 'team' }],
      ['roleGrantPermission', { name: 'team', permission: permissionOf('/t/', 'write') }],
    ]);
  return send(etcd, callsOf(edit));
}
