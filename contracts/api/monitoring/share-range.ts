export type Times = Readonly<Record<'ready' | 'down' | 'unknown', number>>;

/** The share of time that a tenant was ready, if all of the unknown time was an outage, and if none of it was. */
export function shareRange({ ready, down, unknown }: Times): { least: number; most: number } | null {
  const all = ready + down + unknown;
  return all === 0 ? null : { least: ready / all, most: (ready + unknown) / all };
}
