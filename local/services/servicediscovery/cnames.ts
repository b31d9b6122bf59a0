import { join } from 'node:path';
import { openStateFile, type StateFile } from '../../aws/state-file.ts';
import { peerOf } from '../../sites/peer.ts';
import { addressesIn, type Names, ownHostsFile, readHosts } from './hosts-file.ts';

/**
 * The CNAME records that a user would keep in a DNS zone outside of the deployment: name → target.
 * `nanny local cname` writes the file, and the running cloud reads it.
 */
export const openCnames = (stateDir: string): StateFile<Record<string, string>> =>
  openStateFile(join(stateDir, 'cnames.json'), {});

/** The addresses that programs of `nanny local run` get for a name. */
export const resolveIn = (stateDir: string, name: string): string[] =>
  addressesIn(readHosts(join(stateDir, ownHostsFile)), name);

/** The addresses of a record's target: a name of this cloud, or else of its peer. */
export function resolveTarget(stateDir: string, target: string, own: readonly string[]): readonly string[] {
  const peer = own.length === 0 ? peerOf(stateDir) : undefined;
  return peer === undefined ? own : resolveIn(peer, target);
}

/** The names of a cloud, and its CNAME records whose targets have addresses. */
export function withCnames(stateDir: string, names: Names): Names {
  const resolved = Object.entries(openCnames(stateDir).state)
    .map(([name, target]) => [name, resolveTarget(stateDir, target, names.get(target) ?? [])] as const)
    .filter(([name, addresses]) => addresses.length > 0 && !names.has(name));
  return new Map([...names, ...resolved]);
}
