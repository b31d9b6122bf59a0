import { copyFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Machine } from '../../../node-image/binaries/machine.ts';
import { type Architecture, must } from '../builder.ts';

/** The packages whose files the Dockerfile runs or copies. apt adds their dependencies. */
const packages = ['base-files', 'coreutils', 'dash', 'libc-bin', 'libstdc++6', 'mawk'];

/** Debian's images have /bin and /lib as links into /usr. Hooks get the new root as $1 (mmdebstrap(1)). */
const mergeUsr = 'for d in bin sbin lib lib64; do mkdir -p "$1/usr/$d" && ln -s "usr/$d" "$1/$d"; done';
/** dpkg's records of the packages and their files, which node-image/image/root-files.ts reads. */
const recordPackages = `for deb in "$1"/var/cache/apt/archives/*.deb; do
  { dpkg-deb --field "$deb"; printf 'Status: install ok unpacked\\n\\n'; } >>"$1/var/lib/dpkg/status"
  dpkg-deb --fsys-tarfile "$deb" | tar -t | cut -c2- >"$1/var/lib/dpkg/info/$(dpkg-deb --field "$deb" Package).list"
done`;

/** Unpacks a small Debian system. None of its programs is run, so it can be for another architecture. */
export async function unpackDebian(
  suite: string,
  architecture: Architecture,
  root: string,
  machine: Machine,
): Promise<void> {
  if ((await machine.which('mmdebstrap')) === undefined)
    throw new Error('There is no mmdebstrap on PATH. On Debian or Ubuntu, .ci/setup installs it.');
  await must(machine, 'mmdebstrap', [
    '--variant=extract',
    '--skip=check/qemu',
    `--architectures=${architecture}`,
    `--include=${packages.join(',')}`,
    `--setup-hook=${mergeUsr}`,
    `--extract-hook=${recordPackages}`,
    suite,
    root,
  ]);
  // The results of the packages' installation scripts that the build depends on.
  await symlink('/usr/bin/mawk', join(root, 'etc/alternatives/awk'));
  await symlink('/etc/alternatives/awk', join(root, 'usr/bin/awk'));
  await copyFile(join(root, 'usr/share/libc-bin/nsswitch.conf'), join(root, 'etc/nsswitch.conf'));
  await writeFile(join(root, 'etc/passwd'), 'root:x:0:0:root:/root:/bin/sh\n');
}
