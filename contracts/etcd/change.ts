/** One change of a key. `lease` is etcd's id as a decimal string (int64), `0` for none. */
export type Change =
  | { readonly kind: 'put'; readonly key: Buffer; readonly value: Buffer; readonly lease: string }
  | { readonly kind: 'delete'; readonly key: Buffer };
