import { accessText, type ListedUser, type UserList } from '../../client/text/users.ts';
import { type Action, actionNamed } from './actions.ts';
import { settingFor, textOf } from './settings.ts';
import { bytes } from './time.ts';
import type { TenantDocument } from './types.ts';
import { addUser, editUser, removeUser } from './users.ts';

export interface SettingRow {
  readonly name: string;
  /** The current value, or what the action does. */
  readonly text: string;
  readonly action?: Action;
  readonly removal?: Action;
}

export interface SettingSection {
  readonly title: string;
  readonly isDangerous?: boolean;
  readonly rows: readonly SettingRow[];
}

const row = (name: string, text: string, actionId?: string): SettingRow => ({
  name,
  text,
  ...(actionId && { action: actionNamed(actionId) }),
});

const teamText = ({ name, labels }: NonNullable<TenantDocument['team']>): string =>
  [name, ...Object.entries(labels).map((label) => `Fixed label ${label.join('=')}`)].join('\n');

function userRow(user: ListedUser, auth: TenantDocument['spec']['auth']): SettingRow {
  const { name, owner } = user;
  const access = `${auth === 'on' ? '' : 'All keys while authentication is off. Once it is on: '}${accessText(user)}`;
  return {
    name: `User ${name}`,
    text: owner === 'etcd' ? `${access}\nMade in etcd itself.` : access,
    action: editUser(name, user),
    removal: removeUser(name),
  };
}

const accessRows = ({ auth }: TenantDocument['spec'], list: UserList | undefined): SettingRow[] => [
  row(
    'Authentication',
    auth === 'on' ? 'On' : 'Off: every client can use all keys and administer the cluster.',
    'auth',
  ),
  {
    name: 'Users',
    text: list ? (list.note ?? 'root is not listed.') : 'The list has not been loaded.',
    action: addUser,
  },
  ...(list?.users ?? []).map((user) => userRow(user, auth)),
];

/** The Settings tab: each value beside the action that changes it, and the actions that cut off clients last. */
export function settingSections(
  tenant: TenantDocument,
  users?: UserList,
  sizeLabel: string = tenant.spec.size,
): SettingSection[] {
  const { spec, team, paused, hibernated, certificateAuthority: ca } = tenant;
  const text = (field: Parameters<typeof settingFor>[0]) => textOf(settingFor(field), spec);
  const disk = `${spec.storageGiB} GiB ${spec.volume === 'ebs' ? 'EBS' : 'ephemeral'} disk`;
  return [
    {
      title: 'Cluster',
      rows: [
        ...(hibernated ? [row('State', 'Hibernated', 'wake')] : []),
        row('Members', String(spec.members), 'scale'),
        row('Size', `${sizeLabel}\n${disk}, database quota ${bytes(spec.quotaMiB * 2 ** 20)}`, 'resize'),
        row('etcd version', tenant.version, 'upgrade'),
        row('Labels', text('labels'), 'label'),
        ...(team ? [row('Team', teamText(team))] : []),
        row(
          'Certificate authority',
          ca?.rotation ? 'Being rotated' : ca ? `Valid until ${ca.validUntil.slice(0, 10)}` : 'none yet',
          'rotate-ca',
        ),
        row('ID', tenant.id),
      ],
    },
    { title: 'Access', rows: accessRows(spec, users) },
    {
      title: 'Automation',
      rows: [
        paused ? row('Repairs', `Paused by ${paused.by}`, 'resume') : row('Repairs', 'Automatic', 'pause'),
        row('Quorum recovery', spec.recovery === 'auto' ? 'Automatic' : 'Requires approval', 'update'),
        row(
          'Maintenance',
          `Window: ${text('maintenanceWindow')}\nAutoscaling: ${text('autoscale')}\nQuota growth: ${text('autoQuotaMiB')}`,
          'window',
        ),
        row(
          'Backups',
          `Full snapshot every ${spec.backup.intervalMinutes} min, point-in-time restore for ${spec.backup.pointInTimeHours} h`,
          'backups',
        ),
      ],
    },
    {
      title: 'Danger zone',
      isDangerous: true,
      rows: [
        row('Revocation', 'Locks out the clients of one user.', 'revoke'),
        ...(ca?.rotation
          ? [row('CA rotation', 'Locks out the clients that still use the old CA.', 'finish-rotation')]
          : []),
        row('CA retirement', 'Locks out all clients until they have new certificates.', 'retire-ca'),
        ...(hibernated ? [] : [row('Hibernation', 'Stops all members and keeps the data.', 'hibernate')]),
        row('Deletion protection', spec.deletionProtection ? 'On' : 'Off', 'protection'),
        row('Deletion', 'Deletes the cluster, its data and its CA key.', 'delete'),
      ],
    },
  ];
}
