import { expect } from 'vitest';
import { problemSchema } from '../../../lambdas/api-kit/problem.ts';
import { refusalsOf } from '../../../lambdas/functions/api/openapi.ts';
import { endpoints } from '../../../lambdas/functions/api/routes/index.ts';

const routes = endpoints.map((endpoint) => ({
  endpoint,
  path: new RegExp(`^${endpoint.path.replaceAll(/\{\w+\}/g, '[^/]+')}$`),
}));

/** Validates a response against the OpenAPI description of its route. */
export function expectDocumented(method: string, url: string, status: number, body: unknown): void {
  const [path = ''] = url.split('?');
  const named = `${method} ${path}: ${status}`;
  if (status >= 400) expect(problemSchema.safeParse(body), named).toMatchObject({ success: true });
  const route = routes.find(
    ({ endpoint, path: pattern }) => endpoint.method === method.toLowerCase() && pattern.test(path),
  );
  if (route === undefined) return;
  const { endpoint } = route;
  const documented = [...Object.keys(endpoint.answers).map(Number), ...refusalsOf(endpoint)];
  expect(documented, named).toContain(status);
  if (typeof body === 'string' && endpoint.description?.includes('text/plain')) return;
  const schema = endpoint.answers[status]?.schema;
  if (schema !== undefined) expect(schema.safeParse(body).error?.issues, named).toBeUndefined();
}
