import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { LocalFunction } from '../../local/services/lambda/function.ts';

const source = `export async function handler(): Promise<never> {
  const reason: string = 'broken';
  throw new Error(reason);
}
`;

test.for([
  ['--enable-source-maps', /handler\.ts:3:9/],
  ['', /index\.mjs:1:\d+/],
])(
  'with NODE_OPTIONS "%s", the log of a failed function has the position %s',
  async ([NODE_OPTIONS, position]) => {
    const folder = mkdtempSync(join(tmpdir(), 'nanny traces (1)'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const [entry, file] = [join(folder, 'handler.ts'), join(folder, 'index.mjs')];
    writeFileSync(entry, source);
    await build({ entryPoints: [entry], outfile: file, format: 'esm', minify: true, sourcemap: true });
    const lines = [];
    const failing = new LocalFunction(
      {
        name: 'f',
        arn: 'arn:f',
        boot: { file, exportName: 'handler' },
        timeoutMs: 30_000,
        memoryMiB: 128,
        environment: { NODE_OPTIONS },
      },
      {
        credentials: () => ({ accessKeyId: 'a', secretAccessKey: 's', sessionToken: 't' }),
        revoke: () => {},
        onLine: (line) => lines.push(line),
      },
    );
    onTestFinished(() => failing.stop());
    await failing.invoke({});
    expect(JSON.parse(lines.at(-1)).trace[1]).toMatch(position);
  },
);
