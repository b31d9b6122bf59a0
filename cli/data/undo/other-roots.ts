import { plural } from '../../output/format.ts';
import type { Comparison } from '../comparison.ts';
import type { Selector } from '../selector.ts';
import { textOf } from '../text.ts';
import { commandFor } from './command-line.ts';

/**
 * An extension API server may keep objects of the selected namespace below a root of its own, as OpenShift does below
 * /openshift.io. @returns that root, if the key has the form of such an object
 */
export function otherRootOf(key: Buffer, { namespace, root }: Selector): string | undefined {
  if (namespace === undefined || !key.includes(`/${namespace}/`)) return undefined;
  const [, other, scope] =
    /^(\/.+?\/)(?:[^/.]+\.[^/]+\/)?[^/]+\/([^/]+)\/[^/]+$/.exec(key.toString('latin1')) ?? [];
  return scope === namespace && other !== root && other !== `${root}services/` ? other : undefined;
}

/** @param clusters the roots of whole clusters, whose namespaces only have the same name */
export async function otherRootWarnings(
  tenantId: string,
  comparison: Comparison,
  selector: Selector,
  clusters: ReadonlySet<string>,
  endpoint: string | undefined,
): Promise<string[]> {
  const counts = new Map<string, number>();
  for (let row = 0; row < comparison.rows; row += 1) {
    const root = otherRootOf(comparison.keyOf(row), selector);
    if (root === undefined || [...clusters].some((each) => each !== selector.root && root.startsWith(each)))
      continue;
    if (!comparison.version(row, 'before') || !comparison.kindOf(row)) continue;
    const { decode } = await import('../kubernetes/decode.ts');
    if (decode(comparison.value(row, 'before'), false)) counts.set(root, (counts.get(root) ?? 0) + 1);
  }
  return [...counts].map(([root, count]) => {
    const etcdPrefix = textOf(Buffer.from(root, 'latin1'));
    const command = commandFor(tenantId, {
      namespace: selector.namespace,
      etcdPrefix,
      endpoint,
      to: comparison.from.revision,
    });
    return `This undo leaves out ${plural(count, 'object')} of the namespace below ${etcdPrefix}. Afterwards, run: ${command}`;
  });
}
