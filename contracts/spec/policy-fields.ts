import * as z from 'zod';
import { labelsSchema, labelsText } from './labels.ts';
import { sizeSchema, sizesInOrder } from './sizes.ts';
import { field } from './spec-field.ts';

/** A full snapshot is taken every `intervalMinutes`. The changes in between are saved every few seconds. */
const backupSchema = z.strictObject({
  intervalMinutes: z.int().min(5).max(1440),
  /** Every revision and second of the last so many hours can be restored; of older states, what retention keeps. */
  pointInTimeHours: z.int().min(1).max(168),
  /** How often a drill restores the newest backup in a task of its own and compares it with the live cluster. */
  drillHours: z.int().min(1).max(168),
});

const maintenanceWindowSchema = z.strictObject({
  days: z
    .array(z.enum(['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun']))
    .min(1)
    .max(7),
  start: z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, 'must be a UTC time such as 03:30'),
  minutes: z.int().min(30).max(1440),
});

const autoscaleSchema = z
  .strictObject({ min: sizeSchema, max: sizeSchema })
  .refine(({ min, max }) => sizesInOrder.indexOf(min) <= sizesInOrder.indexOf(max), {
    message: 'min must not be larger than max',
  });

/** The fields of the spec that only the control plane reads. They change without any work on the cluster. */
export const policyFields = {
  deletionProtection: field(z.boolean(), {
    inEveryRecord: true,
    default: false,
    change: 'update',
    dialog: 'protection',
    about: 'If true, requests to delete the tenant are refused.',
    flags: [
      {
        flag: '--deletion-protection',
        form: 'yes',
        help: 'protect the tenant from deletion',
        label: 'Deletion protection',
      },
      {
        flag: '--no-deletion-protection',
        form: 'yes',
        help: 'allow deletion again',
        onlyChanges: true,
      },
    ],
    line: 'Protection',
    show: (isProtected) => (isProtected ? 'cannot be deleted' : 'none'),
  }),
  recovery: field(z.enum(['auto', 'approve']), {
    default: 'auto',
    change: 'update',
    about:
      'What happens after a permanent loss of quorum. `auto` rebuilds the cluster from the best available source. `approve` reports the expected data loss and waits for `nanny approve`.',
    flags: [
      {
        flag: '--recovery <policy>',
        form: 'text',
        help: 'after permanent quorum loss: auto, or approve to wait for approval',
        label: 'Recovery after quorum loss',
      },
    ],
    line: 'Recovery',
    quiet: true,
    show: (recovery) => (recovery === 'approve' ? 'only when approved (nanny approve)' : 'automatic'),
  }),
  /** Shorter when ECS confirms a majority STOPPED. */
  quorumLossConfirmSeconds: field(z.int().min(10).max(3600), {
    default: 60,
    change: 'update',
    about:
      'Time without quorum before a recovery starts: 10 to 3600. The wait is shorter if ECS confirms that a majority has stopped.',
    flags: [
      {
        flag: '--quorum-loss-confirm <time>',
        form: 'seconds',
        help: 'time without quorum before a recovery starts',
        label: 'Treat quorum as lost after (seconds)',
      },
    ],
    line: 'Recovery',
    quiet: true,
    show: (seconds) => `after ${seconds} s without quorum`,
  }),
  unreachableSeconds: field(z.int().min(5).max(3600), {
    default: 20,
    change: 'update',
    about:
      'Time for which two independent sources must find a member unreachable before it is replaced: 5 to 3600.',
    flags: [
      {
        flag: '--unreachable <time>',
        form: 'seconds',
        help: 'replace a member that is unreachable for this long',
        label: 'Replace an unreachable member after (seconds)',
      },
    ],
    line: 'Repairs',
    quiet: true,
    show: (seconds) => `members that are unreachable for ${seconds} s`,
  }),
  /** Rule S4. */
  zoneOutageHoldMinutes: field(z.int().min(0).max(1440), {
    default: 30,
    change: 'update',
    about: 'Time to wait in a zone outage before replacing its members in the other zones: 0 to 1440.',
    flags: [
      {
        flag: '--zone-outage-hold <time>',
        form: 'minutes',
        help: 'time to wait in a zone outage before moving members to other zones',
        label: 'Move members out of a failed zone after (minutes)',
      },
    ],
    line: 'Repairs',
    quiet: true,
    show: (minutes) => `zones that are out for ${minutes} min`,
  }),
  /**
   * For this long a client may know only the members that it last looked up. So a member that serves leaves only when
   * its clients know another one (membership/plan/clients.ts). Patroni 4.1 keeps etcd's member list for ten times its
   * `ttl`: 300 s (dcs/etcd.py, set_ttl). gRPC's resolvers look a name up at most every 30 s (grpc-go,
   * MinResolutionInterval).
   */
  clientRefreshSeconds: field(z.int().min(0).max(600), {
    default: 300,
    change: 'update',
    about:
      'Time that your clients need to discover new members: 0 to 600. During planned changes, old members keep serving until clients have had this long.',
    flags: [
      {
        flag: '--client-refresh <time>',
        form: 'seconds',
        help: 'time that clients need to discover new members; planned changes wait this long',
        label: 'Time for clients to discover new members (seconds)',
      },
    ],
    line: 'Clients',
    quiet: true,
    show: (seconds) => `discover new members within ${seconds} s`,
  }),
  backup: field(backupSchema, {
    input: backupSchema.partial(),
    inParts: true,
    default: { intervalMinutes: 60, pointInTimeHours: 24, drillHours: 24 },
    change: 'update',
    about:
      '`intervalMinutes` (5 to 1440) is the time between full snapshots, `pointInTimeHours` (1 to 168) the point-in-time restore window, and `drillHours` (1 to 168) the time between drills. Omitted parts keep their values. See [Backups](../guides/backups.md).',
    flags: [
      {
        flag: '--backup-interval <time>',
        form: 'minutes',
        part: 'intervalMinutes',
        help: 'interval between full snapshots',
        label: 'Full snapshot interval (minutes)',
      },
      {
        flag: '--point-in-time <time>',
        form: 'hours',
        part: 'pointInTimeHours',
        help: 'point-in-time restore window',
        label: 'Point-in-time restore window (hours)',
      },
      {
        flag: '--drill-interval <time>',
        form: 'hours',
        part: 'drillHours',
        help: 'interval between restore drills',
        label: 'Verification interval (hours)',
      },
    ],
    dialog: 'backups',
    line: 'Backups',
    show: ({ intervalMinutes, pointInTimeHours, drillHours }) =>
      `every ${intervalMinutes} min, any second of ${pointInTimeHours} h, verified every ${drillHours} h`,
  }),
  monthlyBackups: field(z.int().min(0).max(120), {
    default: 0,
    change: 'update',
    about:
      'For how many months the first full snapshot of each calendar month (UTC) is retained: 0 to 120. See [Retention](../guides/backups.md#retention).',
    flags: [
      {
        flag: '--monthly-backups <n>',
        form: 'count',
        help: "retain each month's first snapshot for this many months",
        label: 'Monthly snapshots to retain',
      },
    ],
    dialog: 'backups',
    line: 'Monthly',
    quiet: true,
    show: (months) =>
      `the first snapshot of each month is retained for ${months} month${months === 1 ? '' : 's'}`,
  }),
  /** Repairs do not wait for the window. */
  maintenanceWindow: field(maintenanceWindowSchema, {
    meaning: (window) => ({ ...window, days: window.days.toSorted() }),
    clearable: true,
    defaultText: 'always',
    change: 'update',
    about:
      'When upgrades, resizes and defragmentation may start, in UTC: `{"days": ["sat"], "start": "03:30", "minutes": 120}`. Repairs do not wait for the window.',
    flags: [
      {
        flag: '--window <when>',
        form: 'window',
        none: 'none',
        help: 'maintenance window in UTC, such as "sat,sun 03:30 120m", or none',
        label: 'Maintenance window (UTC)',
        hint: 'For example "sat,sun 03:30 120m". With none, maintenance can start at any time.',
      },
    ],
    dialog: 'window',
    line: 'Window',
    show: ({ days, start, minutes }) => `${days.join(', ')} ${start} UTC, ${minutes} min`,
  }),
  /** features/1-cluster/sizing/plan.ts. Without it only a recommendation is shown. */
  autoscale: field(autoscaleSchema, {
    clearable: true,
    defaultText: 'off',
    change: 'update',
    about: 'Lets the size follow the load within a range: `{"min": "small", "max": "large"}`.',
    flags: [
      {
        flag: '--autoscale <sizes>',
        form: 'sizes',
        none: 'off',
        help: 'range for automatic resizing, such as small..large, or off',
        label: 'Autoscaling',
        hint: 'A size range such as small..large, or off.',
      },
    ],
    dialog: 'window',
    line: 'Autoscale',
    show: ({ min, max }) => `${min}..${max}`,
  }),
  /** features/1-cluster/space/growth.ts. */
  autoQuotaMiB: field(z.int().min(0).max(8192), {
    clearable: true,
    defaultText: 'on',
    change: 'update',
    about:
      'Ceiling for the automatic growth of `quotaMiB`: up to 8192, or 0 to turn the growth off. Without it, the quota grows as far as the disk allows. It never lowers the quota. See [Reclaiming space](../guides/operations.md#reclaiming-space).',
    flags: [
      {
        flag: '--auto-quota <size>',
        form: 'ceiling',
        none: 'on',
        help: 'ceiling for automatic growth of the quota, such as 4GiB; off for no growth; on for as much as the disk allows',
        label: 'Automatic growth of the quota',
        hint: 'A ceiling such as 4GiB, off, or on for as much as the disk allows.',
      },
    ],
    dialog: 'window',
    line: 'Auto quota',
    show: (ceilingMiB) => (ceilingMiB === 0 ? 'off' : `up to ${ceilingMiB} MiB`),
  }),
  labels: field(labelsSchema, {
    clearable: true,
    defaultText: 'none',
    change: 'update',
    about:
      'Up to 45 labels, such as `{"team": "payments"}`, which also become [cost allocation tags](cost.md#cost-by-team). A declaration replaces all labels; `nanny label` and `nanny update` change individual ones.',
    flags: [
      {
        flag: '--label <key=value>',
        form: 'labels',
        none: 'none',
        help: 'label and cost allocation tag, such as team=payments; repeatable; none removes all labels',
        label: 'Labels',
        hint: 'For example "team=payments, tier=gold", or none. This list replaces all current labels.',
      },
    ],
    dialog: 'labels',
    line: 'Labels',
    show: labelsText,
  }),
};
