import path from 'node:path';

export type Controller = 'memory' | 'cpu';

export interface Cgroup {
  readonly version: 1 | 2;
  readonly directory: string;
}

/**
 * Finds the cgroup of a process in the hierarchy that has the controller. A version 1 hierarchy takes precedence,
 * because a controller that is bound to one is not available in version 2 (cgroups(7)).
 *
 * @param membership the text of /proc/<pid>/cgroup
 * @param mountinfo the text of /proc/<pid>/mountinfo (proc_pid_mountinfo(5))
 */
export function ownCgroup(controller: Controller, membership: string, mountinfo: string): Cgroup | undefined {
  const groups = membership.split('\n').flatMap((line) => {
    const [, controllers, name] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
    return name === undefined ? [] : [{ controllers: controllers!.split(','), name }];
  });
  const legacy = groups.find(({ controllers }) => controllers.includes(controller));
  const group = legacy ?? groups.find(({ controllers }) => controllers[0] === '');
  if (group === undefined) return undefined;
  for (const line of mountinfo.split('\n')) {
    const [mount = '', fileSystem = ''] = line.split(' - ');
    const [, , , root = '', mountPoint = ''] = mount.split(' ');
    const [type, , options = ''] = fileSystem.split(' ');
    const matches = legacy
      ? type === 'cgroup' && options.split(',').includes(controller)
      : type === 'cgroup2';
    if (!matches) continue;
    // In a container, the mount can show a subtree of the hierarchy.
    const below = path.relative(root, group.name);
    if (!below.startsWith('..')) return { version: legacy ? 1 : 2, directory: path.join(mountPoint, below) };
  }
  return undefined;
}
