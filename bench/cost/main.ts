import { readFileSync, writeFileSync } from 'node:fs';
import { controlPlaneLines, type Metered } from '../../cli/cost/estimate.ts';
import { fillPage } from '../../packaging/docs/markdown.ts';
import { verdict } from '../report.ts';
import { meterAll } from './meter.ts';
import { controlPlaneBudget, renderPages } from './page.ts';

const root = new URL('../..', import.meta.url).pathname;
const data = `${root}contracts/api/cost/metered.ts`;

/** Meters the control plane and writes the measurements to contracts/api/cost/metered.ts and the pages about costs. */
export async function benchCost(): Promise<string> {
  const metered = await meterAll();
  writeFileSync(data, withMeasurements(readFileSync(data, 'utf8'), metered));
  const pages = renderPages(metered);
  for (const [page, parts] of Object.entries(pages))
    writeFileSync(root + page, fillPage(readFileSync(root + page, 'utf8'), parts));
  const usd = controlPlaneLines(metered.idle).reduce((sum, line) => sum + line.usd, 0);
  return [
    `Control plane of one idle tenant, from one metered hour: $${usd.toFixed(3)} a month, budget $${controlPlaneBudget.toFixed(2)}: ${verdict(usd, controlPlaneBudget)}`,
    `Written: contracts/api/cost/metered.ts, ${Object.keys(pages).join(', ')}`,
  ].join('\n');
}

function withMeasurements(source: string, metered: Metered): string {
  const marker = 'export const metered';
  const entries = Object.entries(metered).map(
    ([name, calls]) =>
      `  ${name}: {\n${Object.entries(calls)
        .map(([key, value]) => `    ${key}: ${value},`)
        .join('\n')}\n  },`,
  );
  return `${source.slice(0, source.indexOf(marker))}${marker}: Readonly<Record<'idle' | 'busy' | 'fleet', Calls>> = {\n${entries.join('\n')}\n};\n`;
}
