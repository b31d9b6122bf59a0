import { meaningOfUsers, permissionsText, type Users } from '../../contracts/spec/users.ts';
import { plural, valueText } from '../output/format.ts';
import { effectLines } from '../terminal/confirm-change.ts';
import type { Step } from './dry-run.ts';

type FieldChange = Step['changes'][number];

const marks = { create: '+', change: '~' } as const;

/**
 * The plan as text: a line for each tenant that differs from the files, and below it its users and effects.
 * @param others the tenants that no file names
 */
export function planLines(steps: readonly Step[], others: readonly string[]): string[] {
  const count = (wanted: string): number => steps.filter(({ action }) => action === wanted).length;
  const lines = steps.flatMap(({ tenantId, action, changes, effects }) =>
    action === 'none'
      ? []
      : [
          `${marks[action]} ${tenantId}: ${changesText(action, changes)}`,
          ...changes.flatMap(userLines),
          ...effectLines({ effects }).map((line) => `    ${line}`),
        ],
  );
  const left = others.length === 0 ? [] : [`Not in the file, left unchanged: ${others.join(', ')}.`];
  const sums = `${plural(count('create'), 'tenant')} to create, ${count('change')} to change, ${count('none')} unchanged.`;
  return [...lines, ...left, sums];
}

const timeText = ({ when, notBefore }: FieldChange): string =>
  when === 'window' ? ` (in the window at ${notBefore})` : when === 'wake' ? ' (when it wakes)' : '';

export function changesText(action: 'create' | 'change', changes: readonly FieldChange[]): string {
  const parts = changes.map((change) => {
    const { field, from, to } = change;
    if (field === 'users' && (action === 'change' || textsOf(to).size > 0)) return field;
    return action === 'create'
      ? `${field} ${valueText(to)}`
      : `${field} ${valueText(from)} → ${valueText(to)}${timeText(change)}`;
  });
  if (action === 'change') return parts.join(', ');
  return parts.length === 0 ? 'new, with all defaults' : `new, ${parts.join(', ')}`;
}

const textsOf = (users: unknown) =>
  new Map(meaningOfUsers((users ?? {}) as Users).map((user) => [user.name, permissionsText(user)]));

function userLines({ field, from, to, adopted }: FieldChange): string[] {
  if (field !== 'users') return [];
  const [before, after] = [textsOf(from), textsOf(to)];
  return [...new Set([...before.keys(), ...after.keys()])].sort().flatMap((name) => {
    const [old, next] = [before.get(name), after.get(name)];
    if (old === next) return adopted?.includes(name) ? `    = ${name}: ${old} (now declared)` : [];
    if (old === undefined) return `    + ${name}: ${next}`;
    return next === undefined ? `    - ${name}: ${old}` : `    ~ ${name}: ${old} → ${next}`;
  });
}
