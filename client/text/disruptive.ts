import { zoneEffects } from '../../contracts/api/wording/zones.ts';

export interface DisruptiveAction {
  /** What clients will notice. */
  readonly effect: string;
  /** What the command does without a terminal and without `--yes`. Released scripts depend on this. */
  readonly unattended: 'runs' | 'refuses';
}

const table = {
  trust: {
    effect:
      'Every member whose data differs from that of this member is replaced. Its data is lost unless it has an EBS volume, which is kept for seven days.',
    unattended: 'refuses',
  },
  approve: {
    effect:
      'Builds a new cluster from the most recent data that survives. Writes that are missing from this data are lost.',
    unattended: 'runs',
  },
  revoke: {
    effect:
      'Members reject revoked certificates within seconds. etcd then restarts on one member at a time to close open connections. You cannot undo this.',
    unattended: 'runs',
  },
  'retire-ca': {
    effect:
      'Members reject all existing certificates within minutes. Clients cannot connect until they have new certificates.',
    unattended: 'runs',
  },
  'finish-rotation': {
    effect:
      'Members reject all certificates from the old CA within minutes. Every client must already use its new certificate and the new ca.pem.',
    unattended: 'runs',
  },
  release: {
    effect: 'Retention may delete the snapshot as soon as it is released.',
    unattended: 'refuses',
  },
  hibernate: {
    effect: 'Saves a snapshot and stops all members. Clients cannot connect until you wake the tenant.',
    unattended: 'runs',
  },
  delete: {
    effect:
      'Deletes the cluster, its data and its CA key. For 35 days, you can restore its backups into a new tenant, whose clients need new certificates. After that, only kept snapshots remain.',
    unattended: 'refuses',
  },
  restore: {
    effect:
      'Discards all writes after the restore point. The cluster serves until the restored data is ready. Clients then reconnect.',
    unattended: 'refuses',
  },
  failover: {
    effect:
      'Starts a second cluster with the name and the CA of the old one. No client may be able to write to the old cluster.',
    unattended: 'refuses',
  },
  'evacuate-zone': { effect: zoneEffects.evacuate, unattended: 'refuses' },
  'resume-zone': { effect: zoneEffects.resume, unattended: 'refuses' },
} as const satisfies Record<string, DisruptiveAction>;

export type DisruptiveId = keyof typeof table;

/** The actions that cut off clients, discard data or move many members. The CLI and the console ask before each. */
export const disruptiveActions: Readonly<Record<DisruptiveId, DisruptiveAction>> = table;

export const isDisruptive = (id: string): id is DisruptiveId => Object.hasOwn(table, id);
