/** How the console shows each form of value. The texts are those of the command line. */
import type { Form } from '../../contracts/spec/spec-field.ts';
import type { Field } from './fields.ts';
import type { TenantDocument } from './types.ts';

type Spec = Required<TenantDocument['spec']>;

interface SettingForm {
  readonly kind: Field['kind'];
  readonly write: (value: never) => string;
}

const number: SettingForm = { kind: 'number', write: String };

function writeCompaction(value: Spec['autoCompaction']): string {
  if (value.mode === 'off') return 'off';
  return value.mode === 'periodic' ? `${value.retentionMinutes}m` : String(value.retentionRevisions);
}

const writeLabels = (labels: Spec['labels']): string =>
  Object.entries(labels)
    .map((label) => label.join('='))
    .join(', ') || 'none';

export const forms: Readonly<Record<Exclude<Form, 'names' | 'files'>, SettingForm>> = {
  yes: { kind: 'check', write: String },
  text: { kind: 'text', write: String },
  count: number,
  seconds: number,
  minutes: number,
  hours: number,
  KiB: number,
  MiB: number,
  GiB: number,
  ceiling: {
    kind: 'text',
    write: (ceilingMiB: number) => (ceilingMiB === 0 ? 'off' : `${ceilingMiB}MiB`),
  },
  compaction: { kind: 'text', write: writeCompaction },
  window: {
    kind: 'text',
    write: ({ days, start, minutes }: Spec['maintenanceWindow']) => `${days.join(',')} ${start} ${minutes}m`,
  },
  sizes: { kind: 'text', write: ({ min, max }: Spec['autoscale']) => `${min}..${max}` },
  labels: { kind: 'text', write: writeLabels },
};
