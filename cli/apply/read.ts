import { readFile } from 'node:fs/promises';
import { isMap, isPair, isScalar, parseAllDocuments, visit } from 'yaml';
import { tenantIdSchema } from '../../contracts/spec/names.ts';
import { CliError } from '../system/errors.ts';
import { decodeText } from '../system/text-file.ts';

/** A file of 300 tenants with every field has 300 KB. */
const maxBytes = 5_000_000;

/** One tenant as a file declares it. */
export interface Stated {
  readonly tenantId: string;
  readonly spec: unknown;
  readonly file: string;
}

/**
 * Reads YAML or JSON files with a `tenants` map of names to specs, or with the output of `nanny list -o yaml`.
 * @throws CliError that names the file and what is wrong with it
 */
export async function readTenants(files: readonly string[]): Promise<Stated[]> {
  const stated: Stated[] = [];
  for (const file of files) {
    for (const entry of tenantsIn(file, await textOf(file))) {
      const other = stated.find(({ tenantId }) => tenantId === entry.tenantId);
      if (other !== undefined) {
        const where = other.file === file ? `twice in ${file}` : `in ${other.file} and in ${file}`;
        throw new CliError(`The tenant "${entry.tenantId}" is declared ${where}. Remove one declaration.`);
      }
      stated.push(entry);
    }
  }
  return stated;
}

async function textOf(file: string): Promise<string> {
  let bytes: Buffer;
  try {
    bytes = await readFile(file === '-' ? '/dev/stdin' : file);
  } catch (cause) {
    throw new CliError(`${file} cannot be read: ${(cause as Error).message}`, { cause });
  }
  if (bytes.length > maxBytes)
    throw new CliError(
      `${file} has ${Math.ceil(bytes.length / 1e6)} MB, and at most ${maxBytes / 1e6} MB are read. Split it: -f may be given more than once.`,
    );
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
  const documents = parseAllDocuments(text, { merge: true });
  const values = [...documents].map((document): unknown => {
    const [error] = document.errors;
    if (error?.code === 'DUPLICATE_KEY') {
      const [key] = /^(?:"[^"]*"|'[^']*'|[^:\n]*)/.exec(text.slice(error.pos[0])) ?? [];
      throw new CliError(
        `${file}, line ${error.linePos?.[0].line}: duplicate key ${key}. Keys must be unique; remove one.`,
      );
    }
    if (error !== undefined) throw new CliError(`${file} is not valid YAML or JSON: ${error.message}`);
    asWritten(document);
    try {
      return document.toJS();
    } catch (cause) {
      throw new CliError(`${file} cannot be read as YAML: ${(cause as Error).message}`, { cause });
    }
  });
  const full = values.filter((value) => value !== null);
  return (full.length === 0 ? [undefined] : full).flatMap((value) => tenantsOf(file, value));
}

/**
 * Without quotes YAML reads `version: 3.10` and labels such as `cost-center: 0042` as numbers. This restores the text
 * as it was typed.
 */
function asWritten(document: ReturnType<typeof parseAllDocuments>[number]): void {
  visit(document as never, {
    Pair(_, { key, value }) {
      if (!isScalar(key)) return;
      const texts =
        key.value === 'version'
          ? [value]
          : key.value === 'labels' && isMap(value)
            ? value.items.map(valueIn)
            : [];
      for (const node of texts) {
        // `null` and `~` stay null, so that validation reports them. An empty value is an empty string.
        if (isScalar(node) && node.source !== undefined && (node.value !== null || node.source === ''))
          node.value = node.source;
      }
    },
  });
}

const valueIn = (pair: unknown): unknown => (isPair(pair) ? pair.value : undefined);

function tenantsOf(file: string, value: unknown): Stated[] {
  if (isObject(value)) {
    const { tenants, items, tenantId } = value;
    if (isObject(tenants)) {
      return Object.entries(tenants).map(([name, spec]) => entryOf(file, name, spec ?? {}));
    }
    if (Array.isArray(items)) return items.flatMap((item) => tenantsOf(file, item));
    if (typeof tenantId === 'string') return [entryOf(file, tenantId, value.spec ?? {})];
  }
  throw new CliError(
    `${file} declares no tenants. Expected format:\n\ntenants:\n  acme:\n    members: 3\n    size: small\n\n` +
      'The output of "nanny list -o yaml" is also accepted.',
  );
}

function entryOf(file: string, tenantId: string, spec: unknown): Stated {
  const name = tenantIdSchema.safeParse(tenantId);
  if (!name.success)
    throw new CliError(
      `${file}: "${tenantId}" is not a valid tenant name: ${name.error.issues[0]?.message}.`,
    );
  return { tenantId, spec, file };
}

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
