import { spawnStoppable } from '../../node-image/binaries/stoppable.ts';
import { LocalCloudError } from './state.ts';

export type CdkContext = Readonly<Record<string, string | number | boolean | readonly string[]>>;

/** Runs a script that synthesizes the app into `directory`. @throws LocalCloudError with the app's output */
export function runSynth(
  script: string,
  directory: string,
  context: CdkContext,
  options: { readonly cwd: string; readonly signal: AbortSignal | undefined },
): Promise<void> {
  return new Promise((resolve, reject) => {
    const { child } = spawnStoppable(process.execPath, [script, directory, JSON.stringify(context)], options);
    child.stdin.end();
    let output = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8');
      stream.on('data', (text: string) => {
        output = (output + text).slice(-8000);
      });
    }
    child.on('error', reject);
    child.on('close', (code) => {
      if (code === 0) resolve();
      else reject(new LocalCloudError(`The CDK app cannot be synthesized (exit ${code}):\n${output.trim()}`));
    });
  });
}
