import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { sendSignal } from '../processes/signals.ts';
import { etcdOf, type MemberTask, requireEtcd, requireNanny } from './member-task.ts';

/** Kills the etcd of a member and runs `work` before the nanny can start it again: the nanny is frozen meanwhile. */
export async function whileEtcdIsDown<T>(
  task: MemberTask,
  work: (etcd: EtcdCommand) => Promise<T> | T,
): Promise<T> {
  const pid = requireEtcd(task);
  const nanny = requireNanny(task);
  const etcd = commandOf(pid);
  sendSignal(nanny, 'SIGSTOP');
  try {
    sendSignal(pid, 'SIGKILL');
    for (let tries = 0; etcdOf(task) !== undefined && tries < 200; tries += 1) await sleep(10);
    return await work(etcd);
  } finally {
    sendSignal(nanny, 'SIGCONT');
  }
}

/** How a member's etcd was started. */
export type EtcdCommand = readonly string[];

const commandOf = (pid: number): EtcdCommand =>
  readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').slice(0, -1);
