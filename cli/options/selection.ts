import { type Command, Option } from 'commander';
import type { Selection } from '../../client/text/data/documents.ts';
import type { CommonOptions } from '../terminal/context.ts';
import { notEmpty } from './data.ts';
import { collect } from './values.ts';

/** As commander names them. */
export interface SelectionOptions
  extends Pick<Selection, 'prefix' | 'namespace' | 'etcdPrefix' | 'exclude' | 'by'> {
  readonly key?: readonly string[];
  readonly excludePrefix?: readonly string[];
}

export type DataOptions = CommonOptions & SelectionOptions & { readonly limit: number };

export const keyNote =
  'Unprintable bytes in keys are shown as \\xNN and a backslash as \\\\. Type them the same way.';

export const namesNote =
  'A name is a key, a Kubernetes object such as deployment/web, or a type such as configmaps. Without --namespace, an object is looked for in the namespace "default", and a type in all namespaces.';

export const etcdPrefixOption = (): Option =>
  new Option('--etcd-prefix <path>', "the Kubernetes API server's --etcd-prefix (default: /registry)");

export const withSelection = (command: Command): Command =>
  command
    .option('--prefix <prefix>', 'only the keys with this prefix')
    .option('-n, --namespace <name>', 'only the objects of this Kubernetes namespace')
    .addOption(etcdPrefixOption());

/** For the commands that also take names. */
export const withExactSelection = (command: Command): Command =>
  withSelection(command)
    .option('--key <key>', 'only this key (repeatable)', collect)
    .option('--exclude <name>', 'leave out this key, object or type (repeatable)', collect)
    .option('--exclude-prefix <prefix>', 'leave out the keys with this prefix (repeatable)', collect)
    .option('--by <user>', 'only the changes of this etcd user', notEmpty);

/** @param names a variadic argument, which commander passes as a list */
export function selectionFrom(options: SelectionOptions, names: unknown): Selection {
  const { prefix, namespace, etcdPrefix, key: keys, exclude, excludePrefix: excludePrefixes, by } = options;
  return { prefix, namespace, etcdPrefix, keys, names: names as string[], exclude, excludePrefixes, by };
}
