import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { shortened } from '../../contracts/api/requests/limits.ts';
import { tenantIdSchema } from '../../contracts/spec/names.ts';
import { CliError } from '../system/errors.ts';
import { InputTooLarge, readInput } from '../system/read-input.ts';
import { decodeText } from '../system/text-file.ts';
import { yamlValues } from './yaml-values.ts';

/** In all files of one run. */
const maxTenants = 10_000;

/** One tenant as a file declares it. */
export interface Stated {
  readonly tenantId: string;
  readonly spec: unknown;
  /** As messages name it. */
  readonly file: string;
  /** The spec comes from a tenant's status, as in the output of `nanny list -o yaml`. */
  readonly isStatus?: true;
}

/**
 * Reads YAML or JSON files, or folders of them, with a `tenants` map of names to specs or with the status of tenants.
 * @throws CliError that names the file and what is wrong with it
 */
export async function readTenants(paths: readonly string[]): Promise<Stated[]> {
  const stated = new Map<string, Stated>();
  for (const file of (await Promise.all(paths.map(filesAt))).flat()) {
    const name = file === '-' ? 'standard input' : file;
    for (const entry of tenantsIn(name, await textOf(file, name))) {
      const other = stated.get(entry.tenantId);
      if (other !== undefined) {
        const where = other.file === name ? `twice in ${name}` : `in ${other.file} and in ${name}`;
        throw new CliError(`The tenant "${entry.tenantId}" is declared ${where}. Remove one declaration.`);
      }
      if (stated.set(entry.tenantId, entry).size > maxTenants) {
        throw new CliError(
          `With ${name}, there are more than ${maxTenants.toLocaleString('en')} tenants. Apply them in several runs.`,
        );
      }
    }
  }
  return [...stated.values()];
}

async function filesAt(path: string): Promise<string[]> {
  // Any error is reported when the file is read.
  const found = path === '-' ? undefined : await stat(path).catch(() => undefined);
  if (!found?.isDirectory()) return [path];
  const files = await filesIn(path).catch((cause: Error) => {
    throw new CliError(`${path} cannot be read: ${cause.message}`, { cause });
  });
  if (files.length === 0) throw new CliError(`${path} has no file that ends in .yaml, .yml or .json.`);
  return files.sort();
}

/** Hidden entries belong to Git or to an editor. Links to folders are not followed, because they may form a cycle. */
async function filesIn(folder: string): Promise<string[]> {
  const files: string[] = [];
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    if (entry.name.startsWith('.')) continue;
    if (entry.isDirectory()) files.push(...(await filesIn(join(folder, entry.name))));
    else if (/\.(ya?ml|json)$/i.test(entry.name)) files.push(join(folder, entry.name));
  }
  return files;
}

async function textOf(path: string, file: string): Promise<string> {
  const bytes = await readInput(path, 'tenants').catch((cause: Error) => {
    const advice = cause instanceof InputTooLarge ? '. Split it: -f may be given more than once.' : '';
    throw new CliError(`${file} cannot be read: ${cause.message}${advice}`, { cause });
  });
  try {
    // Old Macs ended lines with a carriage return alone, which YAML does not know.
    return decodeText(bytes).replaceAll(/\r\n?/g, '\n');
  } catch (cause) {
    throw new CliError(`${file} is neither UTF-8 nor UTF-16 text with a byte-order mark. Save it as UTF-8.`, {
      cause,
    });
  }
}

function tenantsIn(file: string, text: string): Stated[] {
  const full = yamlValues(file, text).filter((value) => value !== null);
  return (full.length === 0 ? [undefined] : full).flatMap((value) => tenantsOf(file, value));
}

function tenantsOf(file: string, value: unknown): Stated[] {
  if (isObject(value)) {
    const { tenants, items, tenantId } = value;
    if (isObject(tenants)) {
      return Object.entries(tenants).map(([name, spec]) => entryOf(file, name, spec ?? {}));
    }
    if (Array.isArray(items)) return items.flatMap((item) => tenantsOf(file, item));
    if (typeof tenantId === 'string')
      return [{ ...entryOf(file, tenantId, value.spec ?? {}), isStatus: true }];
  }
  throw new CliError(
    `${file} declares no tenants. Expected format:\n\ntenants:\n  acme:\n    members: 3\n    size: small\n\n` +
      'To export the existing tenants: nanny list --export',
  );
}

function entryOf(file: string, tenantId: string, spec: unknown): Stated {
  const name = tenantIdSchema.safeParse(tenantId);
  if (!name.success)
    throw new CliError(
      `${file}: "${shortened(tenantId, 64)}" is not a valid tenant name: ${name.error.issues[0]?.message}.`,
    );
  return { tenantId, spec, file };
}

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
