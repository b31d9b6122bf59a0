import { realpathSync } from 'node:fs';
import { capabilitiesWithout } from '../containers/capabilities.ts';
import { parseUser } from '../containers/user.ts';
import type { ContainerSpec } from '../runtime.ts';
import type { UnpackedImage } from './unpacked-image.ts';

/** Files of this machine that a container needs besides its image. */
export interface HostFiles {
  readonly rootfs: string;
  readonly networkNamespace: string;
  readonly hosts: string;
  /** A static init program, for `initProcessEnabled`. */
  readonly init: string;
}

const cpuPeriodMicroseconds = 100_000;
const initPath = '/dev/init';

const special = (destination: string, type: string, ...options: string[]) => ({
  destination,
  type,
  source: type,
  options: ['nosuid', ...options],
});
const bind = (destination: string, source: string, readOnly: boolean) => ({
  destination,
  type: 'bind',
  source,
  options: ['rbind', readOnly ? 'ro' : 'rw'],
});

/** The `config.json` of a container that matches its definition (OCI Runtime Specification, config.md). */
export function configurationOf(spec: ContainerSpec, image: UnpackedImage, files: HostFiles) {
  const { user = image.User, readonlyRootFilesystem, initProcess, dropCapabilities } = spec.linux;
  const { uid, gid } = parseUser(user);
  const bounding = capabilitiesWithout(dropCapabilities).map((name) => `CAP_${name}`);
  // Other users lose their capabilities when they execute a program (capabilities(7)).
  const held = uid === 0 ? bounding : [];
  const command =
    spec.entryPoint === undefined
      ? [...image.Entrypoint, ...(spec.command ?? image.Cmd)]
      : [...spec.entryPoint, ...(spec.command ?? [])];
  return {
    ociVersion: '1.0.2',
    // runc refuses a path with a symbolic link in it (`rootfs` in libcontainer/configs/validate/validator.go).
    root: { path: realpathSync(files.rootfs), readonly: readonlyRootFilesystem },
    process: {
      user: { uid, gid },
      args: initProcess ? [initPath, '--', ...command] : command,
      env: [
        ...image.Env.filter((entry) => !Object.hasOwn(spec.environment, entry.split('=', 1)[0]!)),
        ...Object.entries(spec.environment).map(([name, value]) => `${name}=${value}`),
      ],
      cwd: image.WorkingDir || '/',
      capabilities: { bounding, effective: held, permitted: held },
      noNewPrivileges: true,
    },
    mounts: [
      // config-linux.md, "Default Filesystems". The size of /dev/shm is Docker's default.
      special('/proc', 'proc', 'noexec', 'nodev'),
      special('/dev', 'tmpfs', 'mode=755', 'size=64m'),
      special('/dev/pts', 'devpts', 'noexec', 'newinstance', 'ptmxmode=0666'),
      special('/dev/shm', 'tmpfs', 'noexec', 'nodev', 'mode=1777', 'size=64m'),
      special('/sys', 'sysfs', 'noexec', 'nodev', 'ro'),
      special('/sys/fs/cgroup', 'cgroup', 'noexec', 'nodev', 'ro'),
      bind('/etc/hosts', files.hosts, true),
      ...(initProcess ? [bind(initPath, files.init, true)] : []),
      ...spec.mounts.map(({ containerPath, directory, readOnly = false }) =>
        bind(containerPath, directory, readOnly),
      ),
    ],
    linux: {
      namespaces: [
        ...['pid', 'ipc', 'uts', 'mount'].map((type) => ({ type })),
        { type: 'network', path: files.networkNamespace },
      ],
      resources: {
        // runc adds the standard devices, such as /dev/null.
        devices: [{ allow: false, access: 'rwm' }],
        memory: { limit: spec.memoryMiB * 1024 * 1024 },
        cpu: {
          period: cpuPeriodMicroseconds,
          quota: Math.round((spec.cpuUnits / 1024) * cpuPeriodMicroseconds),
        },
      },
      readonlyPaths: ['/proc/sys', '/proc/sysrq-trigger'],
    },
  };
}
