import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../cloud/until.ts';

export interface Accepted {
  readonly node: string;
  readonly from: number;
  readonly to: number;
}

/** Keeps offering writes to every node of a program of which only one should accept them. */
export function writeToAll(nodes: readonly string[], write: (node: string) => Promise<unknown>) {
  const accepted: Accepted[] = [];
  let isStopped = false;
  const writing = nodes.map(async (node) => {
    while (!isStopped) {
      const from = Date.now();
      await write(node).then(
        () => accepted.push({ node, from, to: Date.now() }),
        () => {},
      );
      await sleep(500);
    }
  });
  return {
    accepted: accepted as readonly Accepted[],
    /** Waits until a write that begins from now on is accepted. @returns the node */
    async next(): Promise<string> {
      const since = Date.now();
      const write = () => accepted.find(({ from }) => from >= since);
      return (await until('a node to accept a write', write, { deadlineMs: 120_000 })).node;
    },
    /** The writes that a node accepted between two writes of another node. A single change of the writer has none. */
    interleaved: (): Accepted[] =>
      accepted.filter(({ node, from, to }) =>
        nodes.some((other) => {
          const writes = accepted.filter((write) => write.node === other && other !== node);
          return writes.some((write) => write.to < from) && writes.some((write) => write.from > to);
        }),
      ),
    /** The longest time in which no node accepted a write. */
    longestGapMs: (): number => Math.max(0, ...accepted.slice(1).map(({ to }, at) => to - accepted[at]!.to)),
    async stop(): Promise<void> {
      isStopped = true;
      await Promise.all(writing);
    },
  };
}
