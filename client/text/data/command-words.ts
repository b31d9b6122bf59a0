import type { Selection, UndoResult } from './documents.ts';

/** The CLI's arguments for a selection. */
export function selectionWords(selection: Selection): string[] {
  const {
    names = [],
    keys = [],
    exclude = [],
    excludePrefixes = [],
    prefix,
    namespace,
    etcdPrefix,
    by,
  } = selection;
  const each = (flag: string, values: readonly (string | undefined)[]) =>
    values.flatMap((value) => (value ? [flag, value] : []));
  return [
    // A leading dash would make it an option.
    ...names.map((name) => name.replace(/^-/, '\\x2d')),
    ...each('--prefix', [prefix]),
    ...each('--key', keys),
    ...each('--namespace', [namespace]),
    ...each('--etcd-prefix', [etcdPrefix]),
    ...each('--exclude', exclude),
    ...each('--exclude-prefix', excludePrefixes),
    ...each('--by', [by]),
  ];
}

export interface UndoRequest extends Selection {
  /** The revision to go back to. A time such as "10m ago" would move. */
  readonly to: number;
  readonly deleteCreated?: boolean | undefined;
  readonly withDependents?: boolean | undefined;
  readonly acceptSuspect?: boolean | undefined;
  /** The URL of a tunnel to the tenant. */
  readonly endpoint?: string | undefined;
  readonly kubeconfig?: string | undefined;
  readonly kubeContext?: string | undefined;
}

/** The request that reverses an undo. An undo writes as `root`, unless it writes through an API server. */
export const reversalOf = (request: Omit<UndoRequest, 'to'>, { asOf, counts }: UndoResult): UndoRequest => ({
  ...request,
  by: request.by && !request.kubeconfig ? 'root' : undefined,
  to: asOf.revision,
  deleteCreated: counts.recreate > 0,
});

export const undoWords = (tenantId: string, request: UndoRequest): string[] => [
  ...['undo', tenantId, ...selectionWords(request)],
  ...(request.withDependents ? ['--with-dependents'] : []),
  ...(request.acceptSuspect ? ['--accept-suspect'] : []),
  ...(request.endpoint ? ['--endpoint', request.endpoint] : []),
  ...(request.kubeconfig ? ['--kubeconfig', request.kubeconfig] : []),
  ...(request.kubeContext ? ['--kube-context', request.kubeContext] : []),
  ...['--to', `revision ${request.to}`],
  ...(request.deleteCreated ? ['--delete-created'] : []),
];
