import type { Place } from './place.ts';

/**
 * Runs commands with the oldest supported Node against the tenant "demo" of a running local cloud. The types keep newer
 * APIs out of our sources, but not out of the libraries that are bundled with them.
 */
export async function useOldestNode({ run }: Place, node: string): Promise<void> {
  const nanny = async (line: string) => {
    const { output } = await run(`${node} node_modules/etcd-nanny/bin/nanny.mjs ${line}`);
    if (/\(node:\d+\)/.test(output)) throw new Error(`"nanny ${line}" prints a warning of Node:\n${output}`);
    return output;
  };
  for (const _ of [1, 2]) await nanny('connect demo --user oldest');
  const issued = (await nanny('cert list demo')).match(/^oldest /gm)?.length;
  if (issued !== 1) throw new Error(`Two commands have issued ${issued} certificates instead of one.`);
  // It loads the AWS SDK.
  await nanny('check || true');
}
