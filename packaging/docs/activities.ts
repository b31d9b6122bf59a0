import { readFileSync } from 'node:fs';
import { type ActivityName, activities, type Row } from '../../lambdas/engine/activities.ts';
import { code, fillPage, table } from './markdown.ts';

const meanings: Record<ActivityName, string> = {
  creating: 'The first cluster is being started.',
  migrating:
    'The members of a [migration](migration.md) wait for a copy of the source, or hold one that is not committed.',
  serving: 'No operation or repair is open.',
  changing:
    "An operation works while the cluster serves. This includes preparing a restore's snapshot, and closing an operation whose new cluster is published.",
  preparing:
    'A restore or a hibernation is about to seal the cluster, which still serves but is no longer repaired.',
  replacing: 'A restore, hibernation or wake has stopped the old cluster, or is starting the new one.',
  publishing:
    'The new cluster of a create, restore or wake lacks DNS records because Cloud Map fails. A repair looks after it meanwhile.',
  'awaiting-repair': 'A repair waits for its [turn](fleet.md#order-of-work).',
  repairing: 'A repair works on the cluster.',
  recovering: 'Quorum is lost, and a [handover](handover.md) builds a new cluster or is being undone.',
  superseding:
    'A prepared restore takes over from a recovery, or an operation fails because its new cluster needs a recovery.',
  regrowing: 'The cluster of a recovery serves, and the repair adds its remaining members.',
  hibernated: 'No member runs. This lasts until a wake or a restore begins to start a cluster.',
  moved:
    'Another tenant takes over, or has taken over, by a [move](migration.md#moving-a-tenant). Members that still run are fenced and left alone.',
  vacating: 'The members of a tenant that has moved are being stopped.',
  failed: 'A clone could not be created.',
  deleting: 'The tenant is being removed. Its final backup has been taken, or is not needed.',
};

/** The common transitions, each with its cause. test/simulation/activities.test.ts compares them with histories. */
export const transitions: Record<ActivityName, Partial<Record<ActivityName, string>>> = {
  migrating: { creating: 'commit' },
  creating: { changing: 'published', publishing: 'Cloud Map fails', failed: 'no usable backup' },
  serving: { changing: 'request', repairing: 'fault', moved: 'move', deleting: 'delete, no backup' },
  changing: { serving: 'closed', preparing: 'restore, hibernate, delete', repairing: 'fault' },
  preparing: { replacing: 'seal' },
  replacing: { changing: 'published', hibernated: 'stopped', publishing: 'Cloud Map fails' },
  publishing: { creating: 'DNS works', replacing: 'DNS works' },
  'awaiting-repair': { repairing: 'turn' },
  repairing: {
    serving: 'healthy',
    changing: 'resume',
    'awaiting-repair': 'queue',
    recovering: 'quorum lost',
  },
  recovering: { regrowing: 'formed', repairing: 'undone', superseding: 'restore' },
  superseding: { replacing: 'seal' },
  regrowing: { serving: 'healthy' },
  hibernated: { deleting: 'delete', replacing: 'wake, restore' },
  moved: { serving: 'rollback', vacating: 'finish' },
  vacating: { moved: 'stopped' },
  failed: {},
  deleting: {},
};

const rows = Object.entries(activities) as [ActivityName, Row][];
const yesOrNo = (value: boolean): string => (value ? 'yes' : 'no');
const phases: Partial<Record<Row[1], string>> = { health: 'by health', kept: 'unchanged' };

const rulesTable = (): string =>
  table(
    ['Activity', 'Controller', 'Phase', 'Observed', 'Backed up', 'Service expected', 'Routine', 'Accepts'],
    rows.map(([name, [controller, phase, observed, isBackedUp, service, isRoutine, accepts]]) => [
      code(name),
      controller === 'operation' ? "the operation's" : code(controller),
      phases[phase] ?? code(phase),
      observed.replace('-', ' '),
      ...[yesOrNo(isBackedUp), service, yesOrNo(isRoutine)],
      accepts.map(code).join(', ') || 'nothing',
    ]),
  );

/** Mermaid allows no hyphen in the id of a state. */
const idOf = (name: string): string => name.replaceAll('-', '_');

function diagram(): string {
  const lines = rows.flatMap(([name]) => [
    ...(idOf(name) === name ? [] : [`state "${name}" as ${idOf(name)}`]),
    ...Object.entries(transitions[name]).map(([to, cause]) => `${idOf(name)} --> ${idOf(to)}: ${cause}`),
  ]);
  const withoutService = rows.flatMap(([name, [, , , , service]]) => (service === 'now' ? [] : idOf(name)));
  const style = ['classDef noService stroke-dasharray: 4 4', `class ${withoutService.join(', ')} noService`];
  const body = ['[*] --> creating', '[*] --> migrating', ...lines, 'deleting --> [*]', ...style].map(
    (line) => `  ${line}`,
  );
  return ['```mermaid', 'stateDiagram-v2', ...body, '```'].join('\n');
}

export const activitiesPage = (): string =>
  fillPage(readFileSync(new URL('../../docs/development/activities.md', import.meta.url), 'utf8'), {
    meanings: table(
      ['Activity', 'Meaning'],
      rows.map(([name]) => [code(name), meanings[name]]),
    ),
    rules: rulesTable(),
    diagram: diagram(),
  });
