import { ContainerStartError } from '../runtime.ts';

/** Reads `uid` or `uid:gid`. The default is root. @throws ContainerStartError for names */
export function parseUser(user: string | undefined): { uid: number; gid: number } {
  const [, uid, gid = '0'] = /^(\d+)(?::(\d+))?$/.exec(user || '0') ?? [];
  if (uid !== undefined) return { uid: Number(uid), gid: Number(gid) };
  throw new ContainerStartError(
    'CannotStartContainerError',
    `the local cloud supports only numeric users, not "${user}"`,
  );
}
