import { plural } from '../output/format.ts';
import type { Finding } from './finding.ts';

const marks: Readonly<Record<Finding['level'], string>> = {
  ok: '✓',
  warning: '!',
  problem: '✗',
  unknown: '?',
};

const titleWidth = 20;

/** One line for a check that passed. Otherwise the remedy and a documentation link follow. */
export function findingLines({ level, title, says, remedy, page, checked }: Finding): string[] {
  const line = `${checked === false ? '-' : marks[level]} ${title.padEnd(titleWidth)} ${says}`;
  if (level === 'ok') return [line];
  const below = ' '.repeat(titleWidth + 3);
  return [line, ...(remedy === undefined ? [] : [`${below}${remedy}`]), `${below}See ${page}`];
}

/** Exit code 0 requires that every check ran and none found a problem. */
export const allPassed = (findings: readonly Finding[]): boolean =>
  findings.every(({ level }) => level === 'ok' || level === 'warning');

export function summary(findings: readonly Finding[], left: number): string {
  const count = (level: Finding['level']): number => findings.filter((one) => one.level === level).length;
  const parts = [
    count('problem') > 0 ? plural(count('problem'), 'problem') : undefined,
    count('unknown') > 0 ? `${count('unknown')} could not be checked` : undefined,
    count('warning') > 0 ? plural(count('warning'), 'warning') : undefined,
    left > 0 ? `${left} skipped because the last check must pass first` : undefined,
  ].filter((part) => part !== undefined);
  const passed = findings.filter(({ checked }) => checked !== false).length;
  return parts.length === 0 ? `All ${passed} checks passed.` : `${parts.join(', ')}.`;
}
