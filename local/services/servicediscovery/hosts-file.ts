import { readFileSync } from 'node:fs';

/** Below the state folder: the machine's hosts file and the DNS records of this cloud. */
export const ownHostsFile = 'hosts';

/**
 * Text of a hosts file (hosts(5)) that local clouds write their DNS records into. Each of their lines ends with a mark
 * that names the cloud, so that it can be recognised even after people or other programs have edited the file.
 */
export interface Owner {
  /** State folder: one cloud at a time works on it. */
  readonly state: string;
  readonly pid: number;
  /** Distinguishes the process from a later one with the same id. */
  readonly processStart: string;
}

/** Name → addresses. */
export type Names = ReadonlyMap<string, readonly string[]>;

interface Line {
  readonly text: string;
  readonly names: readonly string[];
  /** Undefined: not a local cloud's. */
  readonly owner?: Owner;
}

const mark = / # etcd-nanny: process (\d+) started (.+?) with state (.+)$/;
const markOf = ({ pid, processStart, state }: Owner): string =>
  ` # etcd-nanny: process ${pid} started ${processStart} with state ${state}`;

function lineOf(text: string): Line {
  const [, pid, processStart, state] = mark.exec(text) ?? [];
  const [, ...names] = text.replace(/#.*/, '').trim().toLowerCase().split(/\s+/);
  if (pid === undefined || processStart === undefined || state === undefined) return { text, names };
  return { text, names, owner: { pid: Number(pid), processStart, state } };
}

const linesOf = (text: string): Line[] => text.replace(/\n$/, '').split('\n').map(lineOf);
const textOf = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

/** The text of a hosts file, which is empty if the file does not exist. */
export function readHosts(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
    throw error;
  }
}

export const addressesIn = (hosts: string, name: string): string[] =>
  linesOf(hosts)
    .filter(({ names }) => names.includes(name))
    .map(({ text }) => text.trim().split(/\s/)[0]!);

const written = (names: Names, end = ''): string[] =>
  [...names].flatMap(([name, addresses]) => addresses.map((address) => `${address} ${name}${end}`));

/** The machine's hosts file with only this cloud's DNS records, for programs of `nanny local run`. */
export function withOnly(machine: string, names: Names): string {
  const others = linesOf(machine).filter(
    (line) => line.owner === undefined && !line.names.some((name) => names.has(name)),
  );
  return textOf([...others.map(({ text }) => text), ...written(names)]);
}

/**
 * The machine's hosts file with a cloud's DNS records added. A name that another line has already is left alone, so
 * that addresses of two clouds never mix; lines of clouds that have exited are removed.
 * @param isAlive whether the cloud that wrote a line still runs
 */
export function withNamesOf(
  machine: string,
  owner: Owner,
  names: Names,
  isAlive: (owner: Owner) => boolean,
): { text: string; taken: string[] } {
  const all = linesOf(machine);
  const isOwn = (line: Line) => line.owner?.state === owner.state;
  const had = new Set(all.filter(isOwn).flatMap((line) => line.names));
  const others = all.filter((line) => !isOwn(line) && (line.owner === undefined || isAlive(line.owner)));
  // Two clouds that write at the same moment may both have written a name. By this rule both agree which of them keeps
  // it.
  const wins = (line: Line, name: string) =>
    line.owner === undefined || !had.has(name) || line.owner.state < owner.state;
  const taken = [...names.keys()].filter((name) =>
    others.some((line) => line.names.includes(name) && wins(line, name)),
  );
  const own = written(new Map([...names].filter(([name]) => !taken.includes(name))), markOf(owner));
  // Own lines stay where they were: two clouds that each put theirs last would rewrite the file for ever.
  const before = all.slice(0, all.findIndex(isOwn)).filter((line) => others.includes(line)).length;
  const at = had.size === 0 ? others.length : before;
  const texts = others.map(({ text }) => text);
  return { text: textOf([...texts.slice(0, at), ...own, ...texts.slice(at)]), taken };
}
