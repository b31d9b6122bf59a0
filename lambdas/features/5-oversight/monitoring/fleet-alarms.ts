// The CloudWatch alarms of the control plane, for each cell (an ECS cluster with its own functions) and for the whole
// deployment. A storm is a period in which many tenants of a cell become unhealthy at once. An echo alarm fires during
// a storm or a zone outage and for a while afterwards, and suppresses the pages of single tenants.

import type { FleetAlarm, FleetAlarmSet } from '../../../model/alarm.ts';
import { type EchoKind, echoKinds } from '../../../model/tenant-alarm.ts';
import { anyAlarm, runbookOf } from './alarms.ts';
import { echoAlarmsFor, echoName } from './echo-alarms.ts';

export interface FleetAlarmSettings {
  readonly deploymentName: string;
  readonly runbookUrl: string;
  readonly maxTenantsPerCell: number;
  readonly pageAfterMinutes: number;
}

interface Rule
  extends Pick<FleetAlarm, 'id' | 'metric' | 'above' | 'below' | 'datapoints' | 'isCritical'>,
    Partial<Pick<FleetAlarm, 'statistic' | 'periodSeconds' | 'periods' | 'missingData' | 'pages'>> {
  readonly says: string;
  /** @default the name of the alarm */
  readonly runbook?: string;
}

/** The sweep takes a minute to find the tenants that are due, and a reconcile takes a few seconds. */
const unseenSeconds = 180;
const critical = { pages: true, isCritical: true } as const;

/** Each cell has these alarms. The deployment has them too, on all cells together, but those do not page. */
const cellRules = {
  'operations-failed': {
    id: 'OperationsFailed',
    says: 'Three or more operations have failed within 15 minutes.',
    metric: 'OperationsFailed',
    statistic: 'Sum',
    periodSeconds: 900,
    above: 2,
  },
  'sweep-silent': {
    id: 'SweepSilent',
    says: 'The sweep has not run for five minutes, so tenants are not being health-checked.',
    metric: 'SweepRounds',
    statistic: 'Sum',
    periodSeconds: 300,
    below: 1,
    missingData: 'breaching',
    ...critical,
  },
  'tenants-unseen': {
    id: 'TenantsUnseen',
    says: 'The control plane is slow or cannot reach running members. The health of some tenants is unknown, and their alarms cannot fire.',
    metric: 'UnseenSeconds',
    above: unseenSeconds,
    // The first round after a pause of the sweep still shows the pause, so one high value is no fault.
    periods: 5,
    datapoints: 3,
    ...critical,
  },
  blocked: {
    id: 'Blocked',
    says: 'A repair or an operation has been blocked for three minutes, or a running member is missing from the table.',
    metric: 'Blocked',
    above: 0,
    periods: 5,
    datapoints: 3,
  },
  'unreadable-records': {
    id: 'UnreadableRecords',
    says: 'A stored record cannot be read by this release, so its tenant is not repaired or backed up.',
    metric: 'UnreadableRecords',
    above: 0,
    // Some records are read only every few minutes.
    periods: 15,
    datapoints: 1,
  },
  'storm-stop': {
    id: 'StormStop',
    says: 'Many tenants became unhealthy at once, so repairs are suspended, except for lost quorums and closed zones (rule S8).',
    metric: 'StormStop',
    above: 0,
    ...critical,
  },
} as const satisfies Record<string, Rule>;

/** Every cell reports these incidents, and the maximum over all cells pages once. */
const deploymentRules = {
  'fleet-patch-stopped': {
    id: 'PatchStopped',
    says: 'The fleet patch has stopped because a tenant became unhealthy or was not patched in time.',
    metric: 'PatchStopped',
    above: 0,
    pages: true,
  },
  'zone-outage': {
    id: 'ZoneOutage',
    says: 'Many members in one Availability Zone have failed, and not all of them have been replaced yet.',
    metric: 'ZoneOutage',
    above: 0,
    // A late round of the only affected cell must not end the alarm and page again.
    periods: 5,
    datapoints: 1,
    ...critical,
  },
} as const satisfies Record<string, Rule>;

/**
 * How long an echo alarm outlasts its incident. The tenants have to be repaired first, and their slowest alarms then need
 * five-minute periods to see that they are healthy (docs/development/decisions/0103).
 */
const echoMinutes = 15;
const echo = { above: 0, periods: echoMinutes, datapoints: 1 };

const echoRules: Readonly<Record<EchoKind, Rule>> = {
  'storm-echo': {
    ...echo,
    id: 'StormEcho',
    metric: 'StormStop',
    runbook: 'storm-stop',
    says: `There was a storm within the last ${echoMinutes} minutes, so only a split brain notifies for a single tenant. This alarm does not notify.`,
  },
  // A copy of storm-echo, because an alarm can be in only 150 composite alarms, and each tenant has two of those.
  'outage-echo': {
    ...echo,
    id: 'OutageEcho',
    metric: 'StormStop',
    runbook: 'storm-stop',
    says: 'The same as storm-echo, for the outage alarms of tenants. This alarm does not notify.',
  },
  'zone-echo': {
    ...echo,
    id: 'ZoneEcho',
    metric: 'ZoneOutage',
    runbook: 'zone-outage',
    says: `There was a zone outage within the last ${echoMinutes} minutes, so lost redundancy and delayed work do not notify. This alarm does not notify.`,
  },
};

/** The periods are those of a tenant's `not-writable` alarm, so this alarm fires no later than that one. */
const writesStopped: Rule = {
  id: 'WritesStopped',
  says: 'At least one tenant does not accept writes. This alarm pages only during a storm.',
  runbook: 'not-writable',
  metric: 'WriteMargin',
  statistic: 'Minimum',
  below: 0,
  periodSeconds: 120,
  periods: 3,
  datapoints: 2,
};

/** The counterpart of the tenants' alarms `quorum-at-risk`. To page for each tenant would take a third composite alarm each. */
const quorumAtRisk = ({ pageAfterMinutes }: FleetAlarmSettings): Rule => ({
  id: 'QuorumAtRisk',
  says: 'One more member failure would stop the writes of a tenant, and the automatic repair has not succeeded.',
  metric: 'QuorumAtRiskSeconds',
  above: pageAfterMinutes * 60,
  // A repair that waits reports every five minutes.
  periods: 7,
  datapoints: 1,
});

function alarmOf(settings: FleetAlarmSettings, kind: string, rule: Rule, cellId?: string): FleetAlarm {
  const { says, runbook = kind, id, ...rest } = rule;
  const description = `${says} What to do: ${runbookOf(settings.runbookUrl, runbook)}`;
  return {
    statistic: 'Maximum',
    periodSeconds: 60,
    periods: 1,
    pages: false,
    missingData: 'notBreaching',
    ...rest,
    ...(cellId === undefined
      ? { id, name: `${settings.deploymentName}-${kind}`, description }
      : {
          id: `${id}${cellId.toUpperCase()}`,
          name: `${settings.deploymentName}-${cellId}-${kind}`,
          description: `Cell ${cellId}: ${description}`,
          cellId,
        }),
  };
}

/** The alarms of the deployment on the product's own metrics. They do not depend on the number of cells. */
export function deploymentAlarms(settings: FleetAlarmSettings): FleetAlarmSet {
  return {
    metric: [
      ...Object.entries(cellRules).map(([kind, rule]) => alarmOf(settings, kind, { ...rule, pages: false })),
      ...Object.entries(deploymentRules).map(([kind, rule]) => alarmOf(settings, kind, rule)),
    ],
    composite: [],
  };
}

/**
 * The alarms of one cell on the product's own metrics, and its composite alarms. They depend on no other cell.
 *
 * @param others names of the cell's alarms on AWS's metrics, which page through the same composite alarm
 */
export function cellAlarms(
  settings: FleetAlarmSettings,
  cellId: string,
  others: readonly string[] = [],
): FleetAlarmSet {
  const { deploymentName, runbookUrl } = settings;
  const nameOf = (kind: string): string => `${deploymentName}-${cellId}-${kind}`;
  const firstEcho = (kind: EchoKind): string => anyAlarm([echoName(deploymentName, cellId, kind, 1)]);
  const echoes = echoKinds.flatMap((kind) =>
    Array.from({ length: echoAlarmsFor(settings.maxTenantsPerCell) }, (_, index) => {
      const rule = echoRules[kind];
      return alarmOf(settings, `${kind}-${index + 1}`, { ...rule, id: `${rule.id}${index + 1}` }, cellId);
    }),
  );
  const always = anyAlarm([
    ...['sweep-silent', 'tenants-unseen', 'unreadable-records'].map(nameOf),
    ...others,
  ]);
  const delays = anyAlarm(['blocked', 'operations-failed'].map(nameOf));
  const dataAtRisk = [
    anyAlarm([nameOf('unreadable-records')]),
    `(${anyAlarm([nameOf('blocked')])} AND NOT ${firstEcho('zone-echo')})`,
    `(${anyAlarm([nameOf('quorum-at-risk')])} AND NOT (${firstEcho('zone-echo')} OR ${firstEcho('storm-echo')}))`,
  ];
  return {
    metric: [
      ...Object.entries(cellRules).map(([kind, rule]) => alarmOf(settings, kind, rule, cellId)),
      alarmOf(settings, 'quorum-at-risk', quorumAtRisk(settings), cellId),
      alarmOf(settings, 'writes-stopped', writesStopped, cellId),
      ...echoes,
    ],
    composite: [
      {
        id: `ControlPlane${cellId.toUpperCase()}`,
        name: nameOf('control-plane'),
        description: `The control plane of cell ${cellId} needs attention. Check which of its alarms is firing. What to do: ${runbookOf(runbookUrl, 'README')}`,
        rule: `${always} OR ((${delays}) AND NOT ${firstEcho('zone-echo')})`,
      },
      // No lesser alarm is part of this rule, because CloudWatch notifies only when a state changes.
      {
        id: `DataAtRisk${cellId.toUpperCase()}`,
        name: nameOf('data-at-risk'),
        description: `A tenant of cell ${cellId} is not being repaired, and needs an operator. Check which of its alarms is firing. What to do: ${runbookOf(runbookUrl, 'README')}`,
        rule: dataAtRisk.join(' OR '),
        isCritical: true,
      },
      // A storm suppresses the tenants' own `not-writable` pages. This one page replaces them.
      {
        id: `StormNotWritable${cellId.toUpperCase()}`,
        name: nameOf('storm-not-writable'),
        description: `Tenants of cell ${cellId} do not accept writes during a storm. Find them with nanny list. What to do: ${runbookOf(runbookUrl, 'not-writable')}`,
        rule: `${anyAlarm([nameOf('writes-stopped')])} AND ${firstEcho('storm-echo')}`,
        isCritical: true,
      },
    ],
  };
}
