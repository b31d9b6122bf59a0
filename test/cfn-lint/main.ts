/**
 * `npm run cfn-lint`: checks the templates of every kind of deployment with AWS's cfn-lint, which shares no code with
 * the CDK or with this project. Each distinct template is checked once.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { combinations } from '../deployments.ts';
import { type Json, synthesizeUnchecked } from '../lib/synth.ts';
import { pythonWith } from '../python.ts';

interface Finding {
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

/** The files stay here after the run, so that a finding can be looked up. */
const folder = join(import.meta.dirname, '../../.cache/cfn-lint/templates');
const brokenFile = 'broken.json';

/** @returns the text of each distinct template, by a file name that says where it first occurs */
async function distinctTemplates(): Promise<Map<string, string>> {
  const files = new Map<string, string>();
  for (const { name, settings } of combinations) {
    const context = Object.fromEntries(settings.map((setting) => setting.split(/=(.*)/s, 2)));
    for (const [stack, template] of Object.entries((await synthesizeUnchecked(context)).templates)) {
      const text = JSON.stringify(template);
      if (!files.has(text)) files.set(text, `${name.replace(/\W+/g, '-')}.${stack}.json`);
    }
  }
  return new Map([...files].map(([text, file]) => [file, text]));
}

/** A state stack whose table has a misspelled property. */
function broken(templates: ReadonlyMap<string, string>): string {
  const template: Json = JSON.parse([...templates].find(([file]) => file.endsWith('-state.json'))![1]);
  const table = Object.values<Json>(template.Resources).find(({ Type }) => Type === 'AWS::DynamoDB::Table');
  table.Properties.DeletionProtectionEnable = true;
  return JSON.stringify(template);
}

function lint(program: string, files: readonly string[]): Finding[] {
  const args = ['--format=json', '--ignore-checks', ...Object.keys(ignored), '--', ...files];
  const { stdout, stderr, error } = spawnSync(program, args, {
    cwd: folder,
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  });
  if (error || !stdout.startsWith('[')) throw new Error(`cfn-lint did not run: ${error?.message ?? stderr}`);
  return JSON.parse(stdout);
}

const [programs, templates] = await Promise.all([
  pythonWith('test/cfn-lint/requirements.txt', '.cache/cfn-lint/python'),
  distinctTemplates(),
]);
const files = new Map([...templates, [brokenFile, broken(templates)]]);
rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });
for (const [file, text] of files) writeFileSync(join(folder, file), text);

const findings = lint(join(programs, 'cfn-lint'), [...files.keys()]);
const isOfBroken = ({ Filename }: Finding) => basename(Filename) === brokenFile;
const problems = findings
  .filter((finding) => !isOfBroken(finding))
  .map(
    ({ Filename, Rule, Message, Location }) =>
      `${Filename}: ${Location.Path?.join('/')}: ${Rule.Id} ${Message}`,
  );
const refusal = findings.find((finding) => isOfBroken(finding) && finding.Rule.Id.startsWith('E'));
if (refusal === undefined) problems.push('cfn-lint accepted a template that was broken on purpose.');
else console.log(`The template that was broken on purpose is refused: ${refusal.Rule.Id} ${refusal.Message}`);

for (const problem of problems) console.log(problem);
console.log(
  `${combinations.length} kinds of deployment, ${templates.size} distinct templates, problems: ${problems.length}`,
);
process.exitCode = problems.length === 0 ? 0 : 1;
