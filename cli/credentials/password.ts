// The passwords of clients that etcd cannot identify by a certificate. Only their bcrypt hashes leave this machine.

import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Api } from '../deployment/api.ts';
import { CliError, UsageError, unlessCliError } from '../system/errors.ts';
import { readInput } from '../system/read-input.ts';
import { decodeText } from '../system/text-file.ts';
import { writePrivate } from './client-files.ts';

/** etcd's default (`bcrypt.DefaultCost` in server/embed/config.go). */
const cost = 10;
/** bcrypt ignores what follows. */
const maxBytes = 72;

export const passwordFileIn = (folder: string): string => join(folder, 'password');

export const passwordIn = async (folder: string | undefined): Promise<string | undefined> =>
  folder !== undefined && existsSync(passwordFileIn(folder))
    ? readPassword(passwordFileIn(folder))
    : undefined;

export async function savePassword(folder: string, password: string): Promise<void> {
  if ((await passwordIn(folder).catch(() => undefined)) === password) return;
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await writePrivate(passwordFileIn(folder), `${password}\n`);
}

/** Reads a file that must hold exactly one line. */
export async function readPassword(file: string): Promise<string> {
  let text: string;
  try {
    text = decodeText(await readInput(file, 'password')).replace(/[\r\n]\s*$/, '');
  } catch (cause) {
    throw new CliError(`The password file ${file} cannot be read: ${(cause as Error).message}`, { cause });
  }
  if (text === '' || /[\r\n]/.test(text)) {
    throw new UsageError(`The password file ${file} must hold one line: the password of the user in etcd.`);
  }
  return text;
}

/** It uses the salt of the user's password, if there is one, so that the API can tell whether this is the same password. */
export async function hashFor(api: Api, tenantId: string, user: string, password: string): Promise<string> {
  if (Buffer.byteLength(password) > maxBytes)
    throw new UsageError(`The password is too long: etcd takes at most ${maxBytes} bytes.`);
  const listing = api.call('getUsers', { tenantId }).catch(unlessCliError);
  const [{ hash }, list] = await Promise.all([import('bcryptjs'), listing]);
  return hash(password, list?.users.find(({ name }) => name === user)?.passwordSalt ?? cost);
}
