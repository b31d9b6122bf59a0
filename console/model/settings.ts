import { type Field, sizes } from './fields.ts';
import type { TenantDocument } from './types.ts';

type Spec = TenantDocument['spec'];

/** A tenant setting: its form field, its part of the spec and its CLI option. */
interface Setting extends Pick<Field, 'label' | 'hint' | 'kind' | 'options'> {
  readonly current: (spec: Spec) => string;
  /** The part of the spec that sets it to this value. */
  readonly spec: (value: string) => Readonly<Record<string, unknown>>;
  readonly words: (value: string) => readonly string[];
}

type Key = keyof Spec;

const text = (name: Key, label: string, flag: string, options?: readonly string[]): Setting => ({
  label,
  kind: options ? 'choice' : 'text',
  ...(options && { options }),
  current: (spec) => String(spec[name] ?? ''),
  spec: (value) => ({ [name]: value }),
  words: (value) => [flag, value],
});

/** @param unit the suffix that the CLI option requires */
const number = (name: Key, label: string, flag: string, unit = ''): Setting => ({
  label,
  kind: 'number',
  current: (spec) => String(spec[name]),
  spec: (value) => ({ [name]: Number(value) }),
  words: (value) => [flag, `${value}${unit}`],
});

const backup = (name: keyof Spec['backup'], label: string, flag: string, unit: string): Setting => ({
  label,
  kind: 'number',
  current: ({ backup: current }) => String(current[name]),
  spec: (value) => ({ backup: { [name]: Number(value) } }),
  words: (value) => [flag, `${value}${unit}`],
});

/** Unrecognized text is sent unchanged, so that the API reports the error. */
function compaction(value: string): unknown {
  if (value === 'off') return { mode: 'off' };
  if (/^\d+m$/.test(value)) return { mode: 'periodic', retentionMinutes: Number(value.slice(0, -1)) };
  return /^\d+$/.test(value) ? { mode: 'revision', retentionRevisions: Number(value) } : value;
}

function window(value: string): unknown {
  if (value === 'none') return null;
  const [, days = '', start, minutes] = /^([a-z]{3}(?:,[a-z]{3})*) (\d\d:\d\d) (\d+)m$/.exec(value) ?? [];
  return start === undefined ? value : { days: days.split(','), start, minutes: Number(minutes) };
}

function range(value: string): unknown {
  if (value === 'off') return null;
  const [, min, max] = /^([a-z]+)\.\.([a-z]+)$/.exec(value) ?? [];
  return min === undefined ? value : { min, max };
}

/** Splits `team=payments, tier=gold` into its labels. */
const labelTexts = (value: string): string[] => value.split(/\s*,\s*/).filter((label) => label !== '');

export const settings = {
  members: { ...number('members', 'Members', '--members'), kind: 'choice', options: ['1', '3', '5'] },
  version: text('version', 'etcd version', '--version', []),
  size: text('size', 'Size', '--size', sizes),
  storageGiB: number('storageGiB', 'Disk per member (GiB)', '--storage'),
  volume: text('volume', 'Volume type', '--volume', ['ebs', 'ephemeral']),
  quotaMiB: number('quotaMiB', 'Database quota (MiB)', '--quota', 'MiB'),
  autoCompaction: {
    label: 'Automatic compaction',
    hint: 'A duration such as 60m, a number of revisions, or off.',
    kind: 'text',
    current: ({ autoCompaction: current }) =>
      current.mode === 'off'
        ? 'off'
        : current.mode === 'periodic'
          ? `${current.retentionMinutes}m`
          : String(current.retentionRevisions),
    spec: (value) => ({ autoCompaction: compaction(value) }),
    words: (value) => ['--auto-compaction', value],
  },
  maxRequestKiB: number('maxRequestKiB', 'Maximum request size (KiB)', '--max-request', 'KiB'),
  maxTxnOps: number('maxTxnOps', 'Maximum operations per transaction', '--max-txn-ops'),
  grpc: text('grpc', 'gRPC server (native moves HTTP to port 2377)', '--grpc', ['shared', 'native']),
  deletionProtection: {
    label: 'Deletion protection',
    kind: 'check',
    current: (spec) => String(spec.deletionProtection),
    spec: (value) => ({ deletionProtection: value === 'true' }),
    words: (value) => [value === 'true' ? '--deletion-protection' : '--no-deletion-protection'],
  },
  recovery: text('recovery', 'Recovery after quorum loss', '--recovery', ['auto', 'approve']),
  unreachableSeconds: number(
    'unreachableSeconds',
    'Replace an unreachable member after (seconds)',
    '--unreachable',
    's',
  ),
  quorumLossConfirmSeconds: number(
    'quorumLossConfirmSeconds',
    'Treat quorum as lost after (seconds)',
    '--quorum-loss-confirm',
    's',
  ),
  zoneOutageHoldMinutes: number(
    'zoneOutageHoldMinutes',
    'Move members out of a failed zone after (minutes)',
    '--zone-outage-hold',
    'm',
  ),
  clientRefreshSeconds: number(
    'clientRefreshSeconds',
    'Time for clients to discover new members (seconds)',
    '--client-refresh',
    's',
  ),
  backupMinutes: backup('intervalMinutes', 'Full snapshot interval (minutes)', '--backup-interval', 'm'),
  pointInTimeHours: backup(
    'pointInTimeHours',
    'Point-in-time restore window (hours)',
    '--point-in-time',
    'h',
  ),
  drillHours: backup('drillHours', 'Verification interval (hours)', '--drill-interval', 'h'),
  maintenanceWindow: {
    label: 'Maintenance window (UTC)',
    hint: 'For example "sat,sun 03:30 120m". With none, maintenance can start at any time.',
    kind: 'text',
    current: ({ maintenanceWindow: current }) =>
      current ? `${current.days.join(',')} ${current.start} ${current.minutes}m` : 'none',
    spec: (value) => ({ maintenanceWindow: window(value) }),
    words: (value) => ['--window', value],
  },
  autoscale: {
    label: 'Autoscaling',
    hint: 'A size range such as small..large, or off.',
    kind: 'text',
    current: ({ autoscale: current }) => (current ? `${current.min}..${current.max}` : 'off'),
    spec: (value) => ({ autoscale: range(value) }),
    words: (value) => ['--autoscale', value],
  },
  labels: {
    label: 'Labels',
    hint: 'For example "team=payments, tier=gold", or none. This list replaces all current labels.',
    kind: 'text',
    current: ({ labels = {} }) =>
      Object.entries(labels)
        .map((label) => label.join('='))
        .join(', ') || 'none',
    spec: (value) => ({
      labels:
        value === 'none'
          ? null
          : Object.fromEntries(
              labelTexts(value).map((label) => {
                const at = label.indexOf('=');
                return at < 0 ? [label, ''] : [label.slice(0, at), label.slice(at + 1)];
              }),
            ),
    }),
    words: (value) =>
      value === 'none' ? ['--label', 'none'] : labelTexts(value).flatMap((label) => ['--label', label]),
  },
} as const satisfies Readonly<Record<string, Setting>>;

export type SettingName = keyof typeof settings;

const known: Readonly<Record<SettingName, Setting>> = settings;

export const fieldsOf = (names: readonly SettingName[], spec: Spec): Field[] =>
  names.map((name) => {
    const { label, hint, kind, options, current } = known[name];
    return {
      name,
      label,
      kind,
      ...(options && { options }),
      ...(hint && { hint }),
      ...(name === 'size' && { members: spec.members }),
      value: current(spec),
    };
  });

/** Converts the filled-in fields to a spec for the API and to CLI arguments. */
export function settingsOf(names: readonly SettingName[], values: Readonly<Record<string, string>>) {
  const spec: Record<string, unknown> = {};
  const words: string[] = [];
  for (const name of names) {
    const value = values[name];
    if (value === undefined || value === '') continue;
    for (const [key, part] of Object.entries(known[name].spec(value)))
      spec[key] = key === 'backup' ? { ...(spec.backup as object | undefined), ...(part as object) } : part;
    words.push(...known[name].words(value));
  }
  return { spec, words };
}
