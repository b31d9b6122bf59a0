import * as z from 'zod';

// What a nanny's probes say about its member's latency (docs/development/slow-members.md).

/** A probe that takes longer than this is late. All are far above the normal times, which are a few milliseconds. */
export const lateAfterMs = {
  /** A linearizable read. It needs the member, the network and the leader. */
  read: 100,
  /** The mean time of the syncs that clients' writes have caused. etcd recommends less than 10 ms. */
  disk: 50,
  /** A read of etcd's metrics, which needs neither the disk nor a peer. */
  processor: 150,
} as const;
export type ProbeKind = keyof typeof lateAfterMs;

/** A probe that fails, or has not finished by then, counts with this time. */
export const unfinishedMs = 2_000;

/** Each probe stands for the time since the one before, because a slow member answers fewer of them. */
const tallySchema = z.strictObject({
  seconds: z.number(),
  lateSeconds: z.number(),
  meanMs: z.number(),
  /** The time of the newest probe, if there is one. */
  lastMs: z.number().optional(),
});
export type Tally = z.infer<typeof tallySchema>;

const windowSchema = z.strictObject({
  read: tallySchema,
  disk: tallySchema,
  processor: tallySchema,
  /** The cores that etcd and the nanny have used. */
  etcdCores: z.number(),
  nannyCores: z.number(),
});
export type ProbeWindow = z.infer<typeof windowSchema>;

/** The short window finds a steady fault quickly, and the long one remembers an intermittent one. */
export const windowSeconds = { recent: 10, minute: 60 } as const;
export const probesSchema = z.strictObject({ recent: windowSchema, minute: windowSchema });
export type ProbeResults = z.infer<typeof probesSchema>;

/** An election makes reads late for up to three seconds, which must not count. */
export const isSlow = ({ seconds, lateSeconds }: Tally): boolean => lateSeconds >= Math.max(7, seconds / 4);

/** Whether clients feel it. The probe of the processor only helps to name the cause. */
export const isSlowIn = ({ read, disk }: ProbeWindow): boolean => isSlow(read) || isSlow(disk);

/** Whether the newest read or sync was late. */
export const isLateNow = (window: ProbeWindow): boolean =>
  (['read', 'disk'] as const).some(
    (kind) => (window[kind].lastMs ?? window[kind].meanMs) > lateAfterMs[kind],
  );

/** The windows in which the member is slow. A nanny reports each change of this at once. */
export const slowWindowsOf = (probes: ProbeResults | undefined): string[] =>
  Object.entries(probes ?? {}).flatMap(([name, window]) => (isSlowIn(window) ? name : []));
