import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { losses, startLossyProxy } from '../../../cli/support/lossy-proxy.ts';
import type { TestCloud } from './cloud.ts';

/** The same cloud with another `stateDir`. A CLI that is given this one loses the first answer to each API request. */
export async function withLostAnswers(cloud: TestCloud): Promise<TestCloud> {
  const text = readFileSync(join(cloud.stateDir, 'cloud.json'), 'utf8');
  const { url } = JSON.parse(text);
  const lost = new Set<string>();
  const proxy = await startLossyProxy(url, (request) =>
    lost.has(request) ? undefined : lost.add(request) && losses.reset,
  );
  const stateDir = mkdtempSync(join(tmpdir(), 'nanny-lossy-'));
  const [from, to] = [url, proxy.url].map((each) => `:${new URL(each).port}`);
  writeFileSync(join(stateDir, 'cloud.json'), text.replaceAll(from!, to!), { mode: 0o600 });
  onTestFinished(async () => {
    await proxy.close();
    rmSync(stateDir, { recursive: true });
    expect(lost.size).toBeGreaterThan(0);
  });
  return { ...cloud, stateDir };
}
