import { cpSync, existsSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Assembly, readAssembly } from '../cloudformation/assembly.ts';
import { LocalCloudError, readCloudFile } from '../runtime/state.ts';

/*
 * Two local clouds are peers if the file `peer` of each state folder names the other. They then stand for two Regions
 * of one account.
 */

const linkOf = (stateDir: string): string => join(stateDir, 'peer');

function linkedFrom(stateDir: string): string | undefined {
  try {
    return readFileSync(linkOf(stateDir), 'utf8').trimEnd();
  } catch {
    return undefined;
  }
}

/** The state folder of the peer, whether or not it is running. A folder that was deleted and created again is no peer. */
export function peerOf(stateDir: string): string | undefined {
  const peer = linkedFrom(stateDir);
  return peer !== undefined && linkedFrom(peer) === realpathSync(stateDir) ? peer : undefined;
}

/** Makes two clouds peers. The other one need not restart. @throws LocalCloudError */
export function linkPeers(stateDir: string, region: string, peerDir: string): void {
  const peer = readCloudFile(peerDir);
  if (peer === undefined)
    throw new LocalCloudError(
      `${peerDir} is not the state directory of a local cloud. Check --peer, or start the first site before this one.`,
    );
  if (peer.region === region)
    throw new LocalCloudError(
      `The local cloud of ${peerDir} is in ${region} too. A second site needs its own --state and --region.`,
    );
  writeFileSync(linkOf(stateDir), `${realpathSync(peerDir)}\n`);
  writeFileSync(linkOf(peerDir), `${realpathSync(stateDir)}\n`);
}

/**
 * The peer's app, if it has ever had a stack in this Region, such as the copy of its backups. As on AWS, that stack
 * outlives the peer and the setting that created it, so this state folder keeps a copy of the app.
 */
export function peerAssembly(stateDir: string, region: string): Assembly | undefined {
  const kept = join(stateDir, 'peer.out');
  const peer = peerOf(stateDir);
  const source = peer === undefined ? undefined : join(peer, 'cdk.out');
  if (source !== undefined && readIfThere(source)?.stacks.some((stack) => stack.region === region)) {
    rmSync(kept, { recursive: true, force: true });
    cpSync(source, kept, { recursive: true });
  }
  return readIfThere(kept);
}

const readIfThere = (directory: string): Assembly | undefined =>
  existsSync(join(directory, 'manifest.json')) ? readAssembly(directory) : undefined;

/** Tells the user where the stacks run that are bound to another Region. */
export function notesOnOtherRegions(stateDir: string, region: string, { stacks }: Assembly): string[] {
  const peer = peerOf(stateDir);
  const peerRegion = peer === undefined ? undefined : readCloudFile(peer)?.region;
  return stacks
    .filter((stack) => (stack.region ?? region) !== region)
    .map(({ name, region: other }) =>
      other === peerRegion
        ? `${name} belongs in ${other}: the local cloud of ${peer} provisions it at each start`
        : `${name} belongs in ${other}. To run it, start a second site with its own --state and --port, and with --region ${other} --peer ${stateDir}`,
    );
}
