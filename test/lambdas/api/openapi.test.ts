import { createConfig, lintFromString } from '@redocly/openapi-core';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { plainBody } from '../../../lambdas/api-kit/plain-body.ts';
import { openApiDocument } from '../../../lambdas/functions/api/openapi.ts';
import { endpoints } from '../../../lambdas/functions/api/routes/index.ts';
import { createWorld } from './world.ts';

test('docs/openapi.json is what the API serves (update it with: npx --no-install vitest run -u --config test/vitest.config.ts openapi)', async () => {
  const { status, body } = await createWorld().send('GET', '/v1/openapi.json');
  expect(status).toBe(200);
  await expect(`${JSON.stringify(body, undefined, 2)}\n`).toMatchFileSnapshot('../../../docs/openapi.json');
});

test('the document passes the rules that Redocly recommends', async () => {
  const { text } = await createWorld().send('GET', '/v1/openapi.json');
  const config = await createConfig({ extends: ['recommended'] });
  const problems = await lintFromString({ source: text, absoluteRef: '/openapi.json', config });
  expect(problems.map(({ ruleId, message, location }) => [ruleId, message, location[0]?.pointer])).toEqual(
    [],
  );
});

test('every route is described, with its refusals as problem+json', async () => {
  const { body } = await createWorld().send('GET', '/v1/openapi.json');
  expect(body.openapi).toBe('3.1.0');
  const routes = Object.entries(body.paths as Record<string, object>).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method} ${path}`),
  );
  expect(routes.sort()).toEqual(endpoints.map(({ method, path }) => `${method} ${path}`).sort());
  expect(body.paths['/v1/tenants/{tenantId}'].put.responses['409'].content).toHaveProperty(
    'application/problem+json',
  );
});

test('the schemas of a new route are named after it, and take no name that is in use', () => {
  const schema = z.object({ text: z.string() });
  const route = {
    ...endpoints[0]!,
    operationId: 'addNote',
    schemaNames: {},
    body: plainBody(schema.strict()),
    answers: { 200: { description: 'The note', schema } },
  };
  const { paths, components } = openApiDocument([route]);
  for (const name of ['AddNoteRequest', 'AddNoteResponse']) {
    expect(components.schemas[name]).toMatchObject({ required: ['text'] });
    expect(JSON.stringify(paths)).toContain(`#/components/schemas/${name}`);
  }
  const renamed = openApiDocument([{ ...route, schemaNames: { response: 'Note' } }]);
  expect(renamed.components.schemas.Note).toEqual(components.schemas.AddNoteResponse);
  expect(() => openApiDocument([{ ...route, operationId: 'restore' }])).toThrow('named RestoreRequest');
});
