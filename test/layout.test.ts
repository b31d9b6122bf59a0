import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join, normalize } from 'node:path';
import { expect, test } from 'vitest';
import { commandGroups } from '../cli/terminal/help.ts';
import { statusSchema, tenantRecordSchema } from '../lambdas/model/record/tenant.ts';
import { fieldsWritten } from './fields-written.ts';

const root = new URL('..', import.meta.url).pathname;

/** Below each of these, folders have no circular imports. */
const withoutCircles = ['contracts', 'node-image/src', 'local', 'cli', 'test/e2e/support'];

/** Imports by file, relative ones only, types too. */
const imports = new Map(
  [
    'bin',
    'cli',
    'client',
    'packaging',
    'lib',
    'contracts',
    'lambdas',
    'node-image',
    'local',
    'console',
    'bench',
    'test/e2e',
    'examples',
  ].flatMap((folder) => sources(folder).map((file) => [file, importsOf(file)] as const)),
);

function sources(folder: string): string[] {
  try {
    return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((file) => /\.tsx?$/.test(file) && !file.includes('node_modules'))
      .map((file) => join(folder, file));
  } catch {
    return []; // a folder that is not there (yet)
  }
}

function importsOf(file: string): string[] {
  const text = readFileSync(join(root, file), 'utf8');
  return [...text.matchAll(/^(?:import|export)\b[^;]*?from\s+'(\.[^']+)'/gm)].map((match) =>
    normalize(join(dirname(file), match[1]!)),
  );
}

/** Each cycle once, as a path (depth first: a node that is reached again on the current path closes a cycle). */
function circles(nodes: Iterable<string>, next: (node: string) => Iterable<string>): string[] {
  const found: string[] = [];
  const done = new Set<string>();
  const way: string[] = [];
  const visit = (node: string): void => {
    const at = way.indexOf(node);
    if (at >= 0) found.push([...way.slice(at), node].join(' -> '));
    if (at >= 0 || done.has(node)) return;
    way.push(node);
    for (const other of next(node)) visit(other);
    way.pop();
    done.add(node);
  };
  for (const node of nodes) visit(node);
  return found;
}

test('a circular import is found, and two paths to the same file are not mistaken for one', () => {
  const graph: Record<string, string[]> = { a: ['b', 'c'], b: ['d'], c: ['d'], d: [], e: ['f'], f: ['e'] };
  expect(circles(Object.keys(graph), (node) => graph[node]!)).toEqual(['e -> f -> e']);
});

test('there are no circular imports between files', () => {
  expect(imports.size).toBeGreaterThan(500);
  expect(circles(imports.keys(), (file) => imports.get(file) ?? [])).toEqual([]);
});

test.each(withoutCircles)('there are no circular imports between the folders of %s', (scope) => {
  const inside = [...imports].filter(([file]) => file.startsWith(`${scope}/`));
  const folders = new Map<string, Set<string>>();
  for (const [file, targets] of inside) {
    const from = dirname(file);
    const into = targets.filter((target) => target.startsWith(`${scope}/`)).map((target) => dirname(target));
    folders.set(from, new Set([...(folders.get(from) ?? []), ...into.filter((folder) => folder !== from)]));
  }
  expect(folders.size).toBeGreaterThan(2);
  expect(circles(folders.keys(), (folder) => folders.get(folder) ?? [])).toEqual([]);
});

const lambdas = [...imports.keys()].filter((file) => file.startsWith('lambdas/'));
const layerOf = (file: string) => Number(/^lambdas\/features\/(\d)-/.exec(file)?.[1]);
const featureOf = (file: string) => /^lambdas\/features\/[^/]+\/([^/]+)\//.exec(file)?.[1];
/** The first name below a feature's folder, such as `plan` for both plan.ts and plan/. */
const roleOf = (file: string) => /^lambdas\/features\/[^/]+\/[^/]+\/([^/.]+)/.exec(file)?.[1];
const hasEffects = (file: string) => ['steps', 'sweep', 'routes'].includes(roleOf(file) ?? '');

/** Every file that these import, directly or through others. */
function reachedFrom(files: readonly string[]): string[] {
  const reached = new Set(files);
  for (const file of reached) for (const target of imports.get(file) ?? []) reached.add(target);
  return [...reached];
}

function importsAmong(isFrom: (file: string) => unknown, isForbidden: (target: string) => unknown): string[] {
  const files = lambdas.filter(isFrom);
  expect(files.length).toBeGreaterThan(0);
  return files.flatMap((file) =>
    imports
      .get(file)!
      .filter(isForbidden)
      .map((target) => `${file} imports ${target}`),
  );
}

const allowedUpward = [
  // A refused launch and its back-off are one save. A drill has no lease, so its back-off is that of the backups.
  'lambdas/features/1-cluster/worker/steps.ts imports lambdas/features/2-records/backup/plan/turn.ts',
];

test('a feature imports no feature of a later layer', () => {
  const upward = [...new Set(lambdas.filter(featureOf).map(layerOf))].flatMap((layer) =>
    importsAmong(
      (file) => layerOf(file) === layer,
      (target) => layerOf(target) > layer,
    ),
  );
  expect(upward, 'See "Features" in CONTRIBUTING.md').toEqual(allowedUpward);
});

test('the features of a layer do not import each other in a circle', () => {
  const importedBy = (feature: string) =>
    lambdas
      .filter((file) => featureOf(file) === feature)
      .flatMap((file) => imports.get(file)!.filter((target) => layerOf(target) === layerOf(file)))
      .map(featureOf)
      .filter((other) => other !== feature);
  const features = new Set(lambdas.filter(featureOf).map(featureOf));
  expect(features).toContain('handover');
  expect(circles(features, (feature) => new Set(importedBy(feature)))).toEqual([]);
});

/** The parts of lambdas/ from the bottom up. Each imports only its own and earlier ones. */
const levels = [
  /^lambdas\/model\//,
  /^lambdas\/engine\/ports\//,
  /^lambdas\/engine\/observe\//,
  /^lambdas\/engine\//,
  /^lambdas\/(features\/(?!.*\/routes[./])|safety\/)/,
  /^lambdas\/reconciler\//,
  /^lambdas\/api-kit\//,
  /^lambdas\/features\//,
  /^lambdas\/adapters\//,
  /^lambdas\/functions\/shared\//,
];
const levelOf = (file: string) => levels.findIndex((level) => level.test(file));
/** Nothing imports a function or the door of the CLI, apart from its own files. */
const topOf = (file: string) => /^lambdas\/(functions\/[^/]+|without-api)\//.exec(file)![0];

/** These put together what the features define, and so import them although they are below them. */
const assemblers = {
  'the stored items': ['engine/ports/buckets.ts', 'engine/ports/fleet.ts', 'engine/ports/tenant-store.ts'],
  'the steps': ['engine/step.ts', 'engine/steps/lifecycle.ts'],
  'what follows from the whole record': [
    'engine/activity-of.ts',
    'engine/save-tenant.ts',
    'engine/schedule.ts',
  ],
};

test('a part of lambdas/ imports only those below it', () => {
  const isAllowed = (file: string, target: string) => {
    if (!target.startsWith('lambdas/')) return true;
    if (levelOf(target) < 0) return file.startsWith(topOf(target));
    return levelOf(file) < 0 || levelOf(target) <= levelOf(file);
  };
  const upward = lambdas.filter((file) => !imports.get(file)!.every((target) => isAllowed(file, target)));
  expect(upward.map((file) => file.slice('lambdas/'.length)).sort()).toEqual(
    Object.values(assemblers).flat().sort(),
  );
});

const importsMatching = (files: RegExp, targets: RegExp): string[] =>
  [...imports].flatMap(([file, all]) =>
    files.test(file)
      ? all.filter((target) => targets.test(target)).map((target) => `${file} imports ${target}`)
      : [],
  );

test('only the commands that work without the API import from lambdas/, each through its own file', () => {
  const doors = [...imports].flatMap(([file, targets]) =>
    targets
      .filter((target) => file.startsWith('cli/') && target.startsWith('lambdas/'))
      .map((target) => `${file.split('/', 2).join('/')} imports ${target}`),
  );
  const commands = ['check', 'purge', 'recover'];
  expect([...new Set(doors)].sort()).toEqual(
    commands.map((name) => `cli/${name} imports lambdas/without-api/${name}.ts`),
  );
  expect(
    sources('lambdas/without-api')
      .map((file) => basename(file, '.ts'))
      .sort(),
  ).toEqual(commands);
});

test('the CLI reaches the nanny only through the stated modules', () => {
  expect(importsMatching(/^cli\//, /^node-image\/(?!binaries|src\/etcd|for-cli)/)).toEqual([]);
});

test('undo, history, migration and snapshots know nothing of the terminal', () => {
  expect(
    importsMatching(/^cli\/(data|migrate|snapshot)\//, /^cli\/(commands|options|terminal|usage)\//),
  ).toEqual([]);
});

test('each group of --help is a folder, in which each command has a file or folder of its name', () => {
  const namesIn = (folder: string) =>
    readdirSync(join(root, 'cli/commands', folder)).map((name) => basename(name, '.ts'));
  const listed = (names: readonly string[]) =>
    names
      .filter((name) => name !== 'shared' && name !== 'help')
      .sort()
      .join();
  const folders = namesIn('').filter((name) => name !== 'program' && name !== 'table');
  expect(folders.map(namesIn).map(listed).sort()).toEqual(Object.values(commandGroups).map(listed).sort());
});

test('in a feature, only steps, sweeps, routes and observers use ports or the reconcile loop', () => {
  const vocabulary =
    /^lambdas\/engine\/(activity-of|age|backoff|decide|observe\/.*|phase|schedule|step|steps\/.*|step-sets|waits)\.ts$/;
  expect(
    importsAmong(
      (file) => featureOf(file) && !hasEffects(file) && roleOf(file) !== 'observe',
      (target) => hasEffects(target) || (/^lambdas\/engine\//.test(target) && !vocabulary.test(target)),
    ),
  ).toEqual([]);
});

test('one feature has the handler of a step', () => {
  const found = (files: readonly string[], pattern: RegExp) =>
    files.flatMap((file) =>
      [...readFileSync(join(root, file), 'utf8').matchAll(pattern)].map(([, kind]) => kind),
    );
  const kinds = [...new Set(found(['lambdas/engine/step-sets.ts'], /'([a-z-]+)'/g))];
  const handled = found(
    lambdas.filter((file) => roleOf(file) === 'steps'),
    /^ {2,4}(?:async )?'?([\w-]+)'?(?:\(|: (?:async )?\()/gm,
  );
  const others = kinds
    .map((kind) => [kind, handled.filter((other) => other === kind).length])
    .filter(([, count]) => count !== 1);
  expect(kinds.length).toBeGreaterThan(90);
  // The loop itself ends an operation and removes a record. A new cluster has its own launch and publication.
  expect(Object.fromEntries(others)).toEqual({
    'boot-new': 0,
    'close-operation': 0,
    'remove-record': 0,
    'launch-members': 2,
    publish: 2,
  });
});

test('the safety rules reach no plan and no step, not even through another file', () => {
  const reached = reachedFrom(lambdas.filter((file) => file.startsWith('lambdas/safety/')));
  expect(reached).toContain('lambdas/engine/step.ts');
  expect(reached.filter((file) => roleOf(file) === 'plan' || hasEffects(file))).toEqual([]);
});

test.each(['backup', 'create', 'delete', 'patch', 'remediate', 'restore', 'scale'])(
  'the folder of the function %s only puts features together',
  (name) => {
    const files = lambdas
      .filter((file) => file.startsWith(`lambdas/functions/${name}/`))
      .map((file) => basename(file));
    expect(files.filter((file) => file !== 'gate.ts').sort()).toEqual(['controller.ts', 'handler.ts']);
  },
);

/** The parts of the tenant record, by the folder that owns them. */
const parts = {
  engine: ['status', 'schedule', 'outbox'],
  '(engine|reconciler)': ['lease', 'fence'],
  'features/2-records/backup': ['backups'],
  'features/1-cluster/consistency': ['consistency'],
  'features/2-records/certificates': ['pki', 'expiries'],
  'features/1-cluster/users': ['users'],
  'features/1-cluster/disks': ['disks'],
  'features/1-cluster/dns': ['dns'],
  'features/4-lifecycle/handover': ['handover'],
  'features/1-cluster/health': ['health'],
  'features/3-maintenance/membership': ['membership'],
  'features/4-lifecycle/migration': ['migration', 'departure'],
  'features/5-oversight/monitoring': ['alarms'],
  'features/1-cluster/operations': ['deferred', 'adjustments', 'paused'],
  'features/4-lifecycle/rebuild': ['descriptor', 'origin'],
  'features/3-maintenance/repair': ['remediation'],
  'features/2-records/restore-source': ['restore'],
  'features/1-cluster/sizing': ['sizing'],
  'features/1-cluster/slowness': ['slowness'],
  'features/1-cluster/space': ['space'],
  'features/1-cluster/worker': ['work'],
  'features/1-cluster/zones': ['zones'],
};
/** The fields that describe the tenant and its cluster. Every feature may change them. */
const shared = [
  ...['schemaVersion', 'tenantId', 'id', 'cell', 'owner', 'createdAt', 'recordVersion', 'generation'],
  ...[
    'observedGeneration',
    'spec',
    'incarnation',
    'firstIncarnation',
    'continues',
    'importedFrom',
    'members',
  ],
  ...['highestRevision', 'operation', 'stackResources'],
];

test('every field of the tenant record is shared or has an owner', () => {
  expect(Object.keys(tenantRecordSchema.shape).sort()).toEqual(
    [...shared, ...Object.values(parts).flat()].sort(),
  );
});

test('only its owner writes a part of the tenant record', () => {
  const writers = new Map(
    lambdas.flatMap((file) =>
      [...readFileSync(join(root, file), 'utf8').matchAll(/const (\w+) = writerOf\('(\w+)'/g)].map(
        ([, writer, part]) => [writer!, part!] as const,
      ),
    ),
  );
  const writes = lambdas
    .filter((file) => !file.startsWith('lambdas/adapters/earlier-formats/'))
    .flatMap((file) =>
      fieldsWritten(readFileSync(join(root, file), 'utf8'), writers).map((field) => ({ file, field })),
    );
  for (const [owner, fields] of Object.entries(parts)) {
    const own = writes.filter(({ field }) => fields.includes(field));
    expect(own.length, `writes of ${fields}`).toBeGreaterThan(0);
    const home = new RegExp(`^lambdas/(${owner}/|model/record/${basename(owner)}\\.ts)`);
    expect(own.filter(({ file }) => !home.test(file))).toEqual([]);
  }
});

/** Also finds a status that is built apart from its record. Other things have a `phase` too, with other values. */
const phaseWritten = new RegExp(
  `\\bphase: '(${statusSchema.options.map(({ shape }) => shape.phase.value).join('|')})'(?! \\|)|\\bstatus: \\{ \\.\\.\\.`,
);

test('every change of a record passes through saveTenant, which writes its events', () => {
  const savers = lambdas.filter((file) => /\bstore\.save\(/.test(readFileSync(join(root, file), 'utf8')));
  // The first is the store that the API gives to saveTenant. It passes each save on unchanged, or refuses it.
  expect(savers).toEqual(['lambdas/api-kit/team-limits.ts', 'lambdas/engine/save-tenant.ts']);
});

test('only engine/phase.ts writes the phase', () => {
  const writers = lambdas.filter((file) => {
    const source = readFileSync(join(root, file), 'utf8');
    return phaseWritten.test(source) || fieldsWritten(source, new Map()).includes('status');
  });
  expect(writers).toEqual(['lambdas/engine/phase.ts']);
});

test.each([
  ["const status = { phase: 'recovering' as const, conditions };", true],
  ['return { status: { ...status, phase } };', true],
  ["interface Health { readonly phase: 'available' | 'degraded' }", false],
  ["const rollover = { phase: 'wanted', since };", false],
])('whether %s writes the phase: %s', (code, writes) => {
  expect(phaseWritten.test(code)).toBe(writes);
});

/** Finds a read of a record's phase, unless it only goes into a message. */
const phaseRead =
  /(?<!\$\{[\w.]*)\bstatus[?!]?\.phase\b|\bphase\b[^{}]*\} = [\w.!]*\bstatus\b|\bstatus: \{[\w, ]*\bphase(,| \})/;

/** Besides the safety rules, which must not depend on the table of activities. */
const phaseReaders = {
  'define the activity and the phase': ['engine/activity-of.ts', 'engine/phase.ts'],
  'are imported by activity-of.ts': ['model/deletion.ts', 'model/record/handover.ts', 'model/members.ts'],
  'answer for a safety rule': ['features/3-maintenance/membership/ownership.ts'],
  'show or store the phase, or notice that it has changed': [
    'adapters/earlier-formats/deletion.ts',
    'adapters/earlier-formats/handover.ts',
    'api-kit/tenant-document.ts',
    'features/2-records/backup/descriptor.ts',
    'features/5-oversight/monitoring/health-log.ts',
    'features/4-lifecycle/restore/routes/sources.ts',
    'functions/sweep/final-steps.ts',
    'features/5-oversight/triage/timeline.ts',
  ],
  'refuse requests': ['api-kit/refusals.ts'],
};

test('only the listed files read the phase', () => {
  const readers = lambdas
    .filter((file) => !file.startsWith('lambdas/safety/'))
    .filter((file) => phaseRead.test(readFileSync(join(root, file), 'utf8')))
    .map((file) => file.slice('lambdas/'.length));
  expect(readers.sort(), 'Ask for the activity: docs/development/activities.md').toEqual(
    Object.values(phaseReaders).flat().sort(),
  );
});

test.each([
  ["if (tenant?.status.phase === 'deleting') return;", true],
  ['const { phase, conditions } = record.status;', true],
  ['const isNew = ({ status: { phase } }) => phases.includes(phase);', true],
  [`The tenant is \${tenant.status.phase}.`, false],
  ["if (rollover.phase === 'grace') return;", false],
])('whether %s reads the phase: %s', (code, reads) => {
  expect(phaseRead.test(code)).toBe(reads);
});

test('a write is found in a copy of the record, in a field that is left out, and in the call of a writer', () => {
  const code = `
    const a = { ...tenant, pki, ...(x && { work }) };
    const { handover, ...rest } = stored;
    const b = withDisks(without(tenant, 'lease'), {});
    const { backups } = tenant, c = { ...observation, dns };`;
  expect(fieldsWritten(code, new Map([['withDisks', 'disks']]))).toEqual([
    'pki',
    'work',
    'handover',
    'disks',
    'lease',
  ]);
});
