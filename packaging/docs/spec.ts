import { defaultOf, fieldsOfSpec } from '../../contracts/spec/spec.ts';
import type { Change } from '../../contracts/spec/spec-field.ts';
import { code, generatedFrom, table } from './markdown.ts';

const defaultText = (value: unknown): string =>
  typeof value === 'object' && value !== null
    ? Object.entries(value)
        .map(([part, each]) => code(`${part}: ${each}`))
        .join(', ')
    : code(String(value));

const fieldTable = (kind: Change): string =>
  table(
    ['Field', 'Default', 'Description', 'CLI option'],
    fieldsOfSpec
      .filter(([, { change }]) => change === kind)
      .map(([name, field]) => [
        code(name),
        field.defaultText ?? defaultText(defaultOf(name)),
        field.about,
        field.flags.map(({ flag }) => code(flag)).join(', '),
      ]),
  );

const sections: Readonly<Record<Change, readonly [title: string, text: string]>> = {
  scale: ['Number of members', '`nanny scale` adds or removes one member at a time.'],
  patch: [
    'Version',
    '`nanny upgrade` moves the members to the new version one at a time. The API calls this operation `patch`. A request that\nchanges the version cannot also scale or resize.',
  ],
  resize: [
    'Member configuration',
    '`nanny resize` replaces the members one at a time. Each new member joins before the old one leaves.',
  ],
  update: ['Policies', 'These fields change immediately, without replacing members.'],
};

const clearable = fieldsOfSpec.filter(([, field]) => field.clearable).map(([name]) => code(name));

const spellings: readonly (readonly [fields: string, ...texts: string[]])[] = [
  ['Every field whose name ends in a unit', '20 GB', '1h'],
  [code('version'), 'v3.6'],
  [code('autoCompaction'), 'off', '1h', '10000'],
  [code('dnsNames'), 'etcd.example.com', 'a.example.com, b.example.com', 'none'],
  [`${code('clientCas')} (the text of the file, not its name)`, '-----BEGIN CERTIFICATE-----…', 'none'],
  [code('maintenanceWindow'), 'sat,sun 03:30 2h', 'none'],
  [code('autoscale'), 'small..large', 'off'],
  [code('autoQuotaMiB'), '4GiB', 'off', 'on'],
  [code('labels'), 'team=payments, tier=gold', 'none'],
];

export const specPage = (): string => `${generatedFrom('contracts/spec')}

# Tenant spec

The spec is the desired configuration of a tenant. The [API](api.md#tenants), \`nanny apply\` and the
[CDK construct](../guides/tenants-as-code.md) use the field names below, and \`nanny create\` and \`nanny update\`
have an option for each.

Every field is optional. An omitted field gets its default in a new tenant and keeps its value in an existing one.
\`null\` clears these fields: ${clearable.join(', ')}.

${Object.entries(sections)
  .map(([change, [title, text]]) => `## ${title}\n\n${text}\n\n${fieldTable(change as Change)}`)
  .join('\n\n')}

## Values as text

Files, the API, the typed client and the construct also accept a value as it is [written on the command line](cli.md#input-formats).
Words such as a size can have any letter case, and numbers can be in quotes. \`false\` and \`no\` mean \`off\`, and \`true\` and \`yes\` mean \`on\`. Answers always have the plain form. Terraform has its own [typed arguments](terraform.md).

${table(
  ['Field', 'Examples'],
  spellings.map(([name, ...texts]) => [name, texts.map(code).join(', ')]),
)}

## Refused values

These values are nearly always a mistake, so they are refused:

- A user's prefix with a wildcard, such as \`/app/*\` or \`/app/*/config\`. A prefix covers every key that begins with it.
- A prefix that begins with a typographic quotation mark.
- A prefix, or a key or value in a map of labels, that begins or ends with white space. In labels that are written as text, such spaces are ignored.

A tenant that already has such a value keeps it, and a request may repeat it. The construct cannot see the tenant, so it always refuses the value.

## Automatic changes

The control plane changes four fields by itself, and lists these changes in the tenant's \`adjustments\`. A *declaration*
(\`PUT\`, \`nanny create\`, \`nanny apply\` or the construct) that still has the earlier value succeeds and does not undo them.

| Field | Changed by | The change stays if the declared value is |
| --- | --- | --- |
| \`quotaMiB\`, \`storageGiB\`, \`size\` | A repair, when the database, the disks or the memory are full | Between the value that you had requested and the raised one |
| \`version\` | A fleet patch | Between the version that you had requested and the patched one |
| \`size\` | Autoscaling | The size that you had requested, and \`autoscale\` stays on |

To set one of these fields to an exact value, for example to lower a raised quota or to take back a patch, use \`nanny update\` or
\`PATCH\`. Changes that users have made in other ways are not kept: the next declaration sets its fields again. A tenant that
is created by a clone, a move, a failover or the restore of a deleted tenant starts without \`adjustments\`, so declare it with its current values.

## Sizes

[Choose a size](../guides/sizing.md) lists the CPU, memory, disk performance and price of each size.
`;
