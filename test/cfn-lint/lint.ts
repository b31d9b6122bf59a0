import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { pythonWith } from '../python.ts';

export interface Finding {
  readonly Filename: string;
  readonly Rule: { readonly Id: string };
  readonly Message: string;
  readonly Location: { readonly Path?: readonly (string | number)[] | null };
}

const ignored = {
  W3005: 'The CDK adds DependsOn where a reference implies it already.',
  W3010: 'The setting `zones` names Availability Zones on purpose.',
  W3011: 'A task definition is retained when it is replaced, but not when its stack is deleted.',
};

/** Installs the pinned cfn-lint if necessary. @returns a function that checks templates in a folder */
export async function cfnLint(): Promise<(folder: string, files: readonly string[]) => Finding[]> {
  const programs = await pythonWith('test/cfn-lint/requirements.txt', '.cache/cfn-lint/python');
  return (cwd, files) => {
    const args = ['--format=json', '--ignore-checks', ...Object.keys(ignored), '--', ...files];
    const { stdout, stderr, error } = spawnSync(join(programs, 'cfn-lint'), args, {
      cwd,
      encoding: 'utf8',
      maxBuffer: 2 ** 28,
    });
    if (error || !stdout.startsWith('['))
      throw new Error(`cfn-lint did not run: ${error?.message ?? stderr}`);
    return JSON.parse(stdout);
  };
}

export const describeFinding = ({ Filename, Rule, Message, Location }: Finding): string =>
  `${Filename}: ${Location.Path?.join('/')}: ${Rule.Id} ${Message}`;
