import { cp, mkdir, readdir, readFile, readlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { linksOf, withoutSymbols } from './elf.ts';

/** Where Debian's loader looks, besides the folder of the platform (ld.so(8)). */
const libraryFolders = ['/lib', '/usr/lib'];
/** os-release tells scanners which system this is; nsswitch.conf tells the C library how to look up names. */
const settings = ['/etc/os-release', '/etc/nsswitch.conf'];

/**
 * Adds to the root file system of the image in `out` one program of a Debian system, the libraries that it is linked
 * to, their licences, and the package data that scanners read. Nothing of the system is run, because it may be for
 * another platform than this machine.
 * @returns the Debian packages that the program and the libraries belong to
 */
export async function copyProgram(system: string, program: string, out: string): Promise<string[]> {
  const files = await linkedFiles(system, program);
  for (const file of [program, ...files, ...settings]) await copy(system, file, out);
  // Debian's libraries come without symbols. Node comes with 18 MB of them.
  await writeFile(join(out, program), withoutSymbols(await readFile(join(out, program))));
  // A package lists the real file of a program that Debian's alternatives choose, such as awk.
  const real = join('/', relative(system, await inside(system, program)));
  const packages = await packagesOf(system, [real, ...files]);
  await mkdir(join(out, 'var/lib/dpkg/status.d'), { recursive: true });
  for (const { name, status } of packages) {
    // One file per package, as in distroless images, where scanners expect it.
    await writeFile(join(out, 'var/lib/dpkg/status.d', name), `${status}\n`);
    await copy(system, `/usr/share/doc/${name}/copyright`, out);
  }
  return packages.map(({ name }) => name);
}

/** Paths of the loader and of all libraries, as the program and the libraries ask for them. */
async function linkedFiles(system: string, program: string): Promise<string[]> {
  const { interpreter } = linksOf(await readFile(await inside(system, program)));
  if (interpreter === undefined) return [];
  // The platform's own folder of libraries, such as `/usr/lib/x86_64-linux-gnu`: the loader lies in it.
  const home = dirname(join('/', relative(system, await inside(system, interpreter))));
  const found = new Map([[basename(interpreter), interpreter]]);
  const open = [program, interpreter];
  for (let file = open.pop(); file !== undefined; file = open.pop()) {
    for (const name of linksOf(await readFile(await inside(system, file))).needed) {
      if (found.has(name)) continue;
      const library = await firstIn(system, [home, ...libraryFolders], name);
      if (library === undefined) throw new Error(`${file} needs ${name}, which is not in the base image.`);
      found.set(name, library);
      open.push(library);
    }
  }
  return [...found.values()];
}

async function firstIn(system: string, folders: readonly string[], name: string) {
  for (const folder of folders) {
    const there = await readdir(await inside(system, folder)).catch(() => [] as string[]);
    if (there.includes(name)) return join(folder, name);
  }
  return undefined;
}

/**
 * The real file behind a path of `system`. Links are followed within `system`, so that an absolute one does not lead to
 * a file of this machine.
 */
async function inside(system: string, path: string, links = 0): Promise<string> {
  if (links > 20) throw new Error(`The link ${path} leads to itself.`);
  let at = '/';
  const parts = path.split('/').filter(Boolean);
  for (const [index, part] of parts.entries()) {
    const next = join(at, part);
    const target = await readlink(join(system, next)).catch(() => undefined);
    if (target !== undefined) {
      const rest = parts.slice(index + 1);
      return inside(system, join(target.startsWith('/') ? '/' : at, target, ...rest), links + 1);
    }
    at = next;
  }
  return join(system, at);
}

async function copy(system: string, path: string, out: string): Promise<void> {
  await mkdir(join(out, dirname(path)), { recursive: true });
  await cp(await inside(system, path), join(out, path));
}

interface DebianPackage {
  readonly name: string;
  /** Its paragraph of dpkg's database. */
  readonly status: string;
}

async function packagesOf(system: string, files: readonly string[]): Promise<DebianPackage[]> {
  const database = join(system, 'var/lib/dpkg');
  // Debian has merged /lib into /usr/lib, but some packages still list their files with the old paths.
  const merged = (path: string) => path.replace(/^\/usr\//, '/');
  const copied = new Set(files.map(merged));
  const lists = (await readdir(join(database, 'info'))).filter((file) => file.endsWith('.list'));
  const owners = new Set<string>();
  for (const list of lists) {
    const owned = (await readFile(join(database, 'info', list), 'utf8')).split('\n');
    if (owned.some((path) => copied.has(merged(path)))) owners.add(list.replace(/(:\w+)?\.list$/, ''));
  }
  const paragraphs = (await readFile(join(database, 'status'), 'utf8')).trim().split(/\n{2,}/);
  return paragraphs.flatMap((status) => {
    const name = /^Package: (\S+)$/m.exec(status)?.[1] ?? '';
    return owners.has(name) ? [{ name, status }] : [];
  });
}

// @ts-expect-error The sources have the types of Node 20, but the image is built with Node 24.
if (import.meta.main) {
  const [system = '', out = '', ...programs] = process.argv.slice(2);
  for (const program of programs) {
    const packages = await copyProgram(system, program, out);
    console.log(`${program} with files of ${packages.join(', ')}`);
  }
}
