/** A caller without the account: `user/alice` for `arn:aws:iam::111122223333:user/alice`. */
export const shortCaller = (caller: string): string =>
  caller.replace(/^arn:[a-z-]+:(?:iam|sts)::\d+:(?:assumed-role\/)?/, '');

/** Everyone who requested an operation, the first caller first. */
export const callersOf = (operation: {
  readonly requestedBy?: string | undefined;
  readonly alsoRequestedBy?: readonly string[] | undefined;
}): string[] => [operation.requestedBy ?? [], operation.alsoRequestedBy ?? []].flat();
