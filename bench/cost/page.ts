import { defaultCostInput } from '../../cli/commands/other/cost.ts';
import { controlPlaneLines, estimateCost, type Line, type Metered } from '../../cli/cost/estimate.ts';
import { assumptions } from '../../contracts/api/cost/assumptions.ts';
import type { Calls } from '../../contracts/api/cost/metered.ts';
import { prices } from '../../contracts/api/cost/prices.ts';

/** What the control plane is meant to cost at most for one idle tenant, USD a month. */
export const controlPlaneBudget = 0.1;

const usd = (value: number): string => `$${value.toFixed(value !== 0 && Math.abs(value) < 1 ? 3 : 2)}`;
const rows = (lines: readonly Line[]): string[] =>
  lines.map(({ what, usd: amount, of }) => `| ${what} | ${usd(amount)} | ${of} |`);
const sum = (lines: readonly Line[]): number => lines.reduce((total, line) => total + line.usd, 0);

const labels: Readonly<Record<keyof Calls, string>> = {
  looks: 'Lambda: reconciles and sweep rounds',
  nannyLooks: 'Lambda: reconciles that call nannies',
  joins: 'Lambda: joins and reports',
  messages: 'SQS: messages',
  dynamoReadUnits: 'DynamoDB: read units',
  dynamoWriteUnits: 'DynamoDB: write units',
  s3Lists: 'S3: lists',
  ecs: 'ECS: calls (free)',
  ec2: 'EC2: calls (free)',
  cloudMap: 'Cloud Map: calls (free)',
};

/** The text between the markers of each page about costs, by its path. */
export function renderPages(metered: Metered): Readonly<Record<string, Readonly<Record<string, string>>>> {
  const { summary, tenant, fixed, ...model } = renderParts(metered);
  return { 'docs/reference/cost.md': { summary, tenant, fixed }, 'docs/development/cost-model.md': model };
}

function renderParts(metered: Metered) {
  const { idle, busy, fleet } = metered;
  const lines = controlPlaneLines(idle);
  const total = sum(lines);
  const { perTenant, fixed } = estimateCost(defaultCostInput, metered);
  const inVpc = estimateCost({ ...defaultCostInput, egress: 'existing' }, metered).fixed;
  const cheapest = estimateCost({ ...defaultCostInput, egress: 'nat-instance' }, metered).fixed;
  return {
    summary: [
      `A tenant with three members costs about **${usd(perTenant.usd)} a month** at the default [size](../guides/sizing.md).`,
      `The deployment adds a fixed **${usd(fixed.usd)} a month** with the default VPC endpoints, or ${usd(cheapest.usd)} with a NAT instance.`,
      `In [your own VPC](../getting-started/deploy.md#use-your-own-vpc), with its existing NAT, the fixed cost is ${usd(inVpc.usd)}.`,
    ].join('\n'),
    meter: [
      '| Calls per hour | Idle tenant | Busy tenant | Empty cell |',
      '|---|---|---|---|',
      ...Object.entries(labels).map(([key, label]) => {
        const at = key as keyof Calls;
        return `| ${label} | ${idle[at]} | ${busy[at]} | ${fleet[at]} |`;
      }),
    ].join('\n'),
    'control-plane': [
      '| Control plane, per idle tenant | Per month | Basis |',
      '|---|---|---|',
      ...rows(lines.filter((line) => line.usd > 0)),
      `| **Total** | **${usd(total)}** | ${total <= controlPlaneBudget ? 'within' : 'above'} the design target of ${usd(controlPlaneBudget)} |`,
    ].join('\n'),
    tenant: [
      '| Item | Per month | Basis |',
      '|---|---|---|',
      ...rows(perTenant.lines),
      `| **Total** | **${usd(perTenant.usd)}** | |`,
    ].join('\n'),
    fixed: [
      '| Item, with one cell | Per month | Basis |',
      '|---|---|---|',
      ...rows(fixed.lines),
      `| **Total** | **${usd(fixed.usd)}** | |`,
    ].join('\n'),
    prices: [
      '| Price | USD | Per | Source |',
      '|---|---|---|---|',
      ...Object.entries(prices).map(
        ([name, { usd: amount, per, checked }]) =>
          `| ${name} | ${Number(amount.toPrecision(6))} | ${per} | ${checked} |`,
      ),
    ].join('\n'),
    assumptions: [
      '| Assumption | Value |',
      '|---|---|',
      ...Object.entries(assumptions).map(([name, value]) => `| ${name} | ${value.toLocaleString('en')} |`),
    ].join('\n'),
  };
}
