/** Makes one change through each of the five clients, and reports what that client has told its user. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { App, Stack } from 'aws-cdk-lib';
import { Template } from 'aws-cdk-lib/assertions';
import { createClient } from '../../../../client/api/client.ts';
import { pathAndQuery } from '../../../../client/api/request.ts';
import { type Action, createFields, planCreate, type Values } from '../../../../console/model/actions.ts';
import { changedValues, namePattern, problemOf } from '../../../../console/model/fields.ts';
import { asReviewed, reviewOf } from '../../../../console/model/review.ts';
import { EtcdTenant } from '../../../../lib/index.ts';
import type { ApiOnFakes } from './api-on-fakes.ts';
import type { Workspace } from './opentofu.ts';

export interface Change {
  /** Of a new tenant. Without it, "acme" changes. */
  readonly name?: string;
  /** The spec of "acme" before the change. */
  readonly before: object;
  /** The fields that a file or code changes. */
  readonly spec: object;
  readonly command: string;
  /** The console's form and its inputs. A new tenant has no action. */
  readonly form: readonly [Action | undefined, Values];
}

/** `refusal` is the text that says where the mistake is. Only the CLI and the console have `asks`. */
export type Verdict = { readonly refusal: string } | { readonly effects: string[]; readonly asks?: boolean };

type Client = (change: Change, world: ApiOnFakes, tofu: Workspace) => Promise<Verdict>;

const codesOf = (effects: readonly { code: string }[]) => [...new Set(effects.map(({ code }) => code))];

/** The whole declaration, as it stands in a file or in code after the change. */
const declared = ({ name, before, spec }: Change) => ({ ...(name === undefined && before), ...spec });

/** Runs without a terminal, and again with --yes if the CLI demands that. */
async function byCli(words: string[], world: ApiOnFakes): Promise<Verdict> {
  const before = JSON.stringify(await world.spec());
  const first = await world.run([...words, '--json']);
  const asks = first.code !== 0 && /add --yes/.test(first.out + first.err);
  if (asks && JSON.stringify(await world.spec()) !== before) throw new Error('It has not waited for --yes.');
  const { code, json, out, err } = asks ? await world.run([...words, '--json', '--yes']) : first;
  return code === 0 ? { effects: codesOf((json.items?.[0] ?? json).effects), asks } : { refusal: out + err };
}

const options: Client = ({ command }, world) => byCli(command.split(' '), world);

const file: Client = (change, world) => {
  const path = join(world.dir, 'tenants.json');
  writeFileSync(path, JSON.stringify({ tenants: { [change.name ?? 'acme']: declared(change) } }));
  return byCli(['apply', '-f', path], world);
};

const form: Client = async ({ name = 'acme', form: [action, typed] }, world) => {
  const api = createClient(async (request) => {
    const answer = await world.api.send(request.method, pathAndQuery(request), request.body);
    if (answer.status >= 400) throw answer.body;
    return answer;
  });
  const [tenant, versions] = [
    await api.call('getTenant', { tenantId: 'acme' }),
    await api.call('getVersions'),
  ];
  const nameField = { name: 'name', label: 'Name', kind: 'text', pattern: namePattern } as const;
  const fields = action
    ? (action.fields?.({ tenant, versions }) ?? [])
    : [nameField, ...createFields(versions)];
  for (const field of fields) {
    const problem = problemOf(field, { name, ...typed }[field.name]);
    if (problem !== undefined) return { refusal: `${field.name}: ${problem}` };
  }
  const plan = (action?.plan ?? planCreate)(name, changedValues(fields, typed));
  const review = await reviewOf(api, plan.wish!).catch((problem) => JSON.stringify(problem));
  if (typeof review === 'string') return { refusal: review };
  const { effects } = (await api.call(asReviewed(plan, review).call)) as { effects: { code; message }[] };
  const shown = effects.filter(({ message }) => [...review.warnings, ...review.notes].includes(message));
  return { effects: codesOf(shown), asks: review.needsConfirmation };
};

/** The properties of the custom resource, with every scalar as text, as CloudFormation sends them. */
function synthesize(tenantName: string, spec: object) {
  const stack = new Stack(new App({ context: { 'aws:cdk:bundling-stacks': [] } }), 'app');
  new EtcdTenant(stack, 'Etcd', { tenantName, ...spec });
  const [resource] = Object.values(Template.fromStack(stack).findResources('Custom::EtcdTenant'));
  const { TenantId, Spec } = resource!.Properties;
  return JSON.parse(JSON.stringify({ TenantId, Spec }), (_, value) =>
    typeof value === 'object' ? value : String(value),
  );
}

const construct: Client = async (change, { resource }) => {
  let properties: object;
  try {
    properties = synthesize(change.name ?? 'acme', declared(change));
  } catch (error) {
    return { refusal: (error as Error).message };
  }
  const answer = await (change.name === undefined
    ? resource.update({ ...properties, Adopt: 'true' }, synthesize('acme', change.before))
    : resource.create(properties));
  if (answer?.Status !== 'SUCCESS') return { refusal: answer!.Reason };
  return { effects: [...new Set(answer.Reason.match(/\b[a-z]+-[a-z]+(?=: )/g))] };
};

/** The names of users and labels in the table have no capitals, so every key can be converted. */
const snakeCase = (value: unknown) =>
  JSON.parse(
    JSON.stringify(value).replaceAll(/"\w+":/g, (key) =>
      key.replace(/[GMK]iB|[A-Z]/g, (part) => `_${part.toLowerCase()}`),
    ),
  );

const terraform: Client = async (change, world, tofu) => {
  rmSync(join(tofu.cwd, 'terraform.tfstate'), { force: true });
  const body = Object.entries({ name: change.name ?? 'acme', ...snakeCase(declared(change)) })
    .map(([name, value]) => `${name} = ${JSON.stringify(value)}`)
    .join('\n');
  const imported = change.name === undefined ? 'import {\nto = etcdnanny_tenant.it\nid = "acme"\n}' : '';
  tofu.write(
    `provider "etcdnanny" { url = "${world.url}" }\nresource "etcdnanny_tenant" "it" {\n${body}\n}\n${imported}`,
  );
  const { code, stdout } = await tofu.run('plan', '-json', '-out=saved');
  const diagnostics = stdout
    .trim()
    .split('\n')
    .flatMap((line) => JSON.parse(line).diagnostic ?? []);
  if (code !== 0) {
    const { snippet, detail } = diagnostics.find(({ severity }) => severity === 'error');
    return { refusal: `${snippet?.code}: ${detail}` };
  }
  await tofu.succeeds('apply', 'saved');
  return { effects: diagnostics.map(({ summary }) => summary.replace(/^Tenant "[\w-]+": /, '')) };
};

export const clients = { options, file, form, construct, terraform };
