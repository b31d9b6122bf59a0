import type { HonoRequest } from 'hono';
import * as z from 'zod';
import { problemsOf, refuseProblems } from '../../../contracts/api/requests/issues.ts';
import { hasPrivateKey, isTooDeep, maxBodyBytes, maxDepth } from '../../../contracts/api/requests/limits.ts';
import { readFields } from '../../../contracts/api/values/fields.ts';
import { type FieldProblem, InvalidRequestError } from '../../../contracts/lib/errors.ts';
import { ulidSchema } from '../../../contracts/spec/names.ts';
import type { ApiDeps } from '../../api-kit/deps.ts';
import type { BodyReader, Endpoint } from '../../api-kit/endpoint.ts';
import { ApiError } from '../../api-kit/problem.ts';

export const idempotencyKeySchema = z
  .string()
  .regex(/^[\x20-\x7e]{1,128}$/, 'must be 1 to 128 printable ASCII characters');

/**
 * Refuses an empty Idempotency-Key: a script whose variable is empty would believe that its request runs only once.
 * Hono leaves empty headers out, so the Lambda event itself is read.
 * @throws InvalidRequestError
 */
export function requireNoEmptyKey(environment: unknown): void {
  const { event } = (environment ?? {}) as { event?: { headers?: Readonly<Record<string, string>> } };
  const isEmpty = Object.entries(event?.headers ?? {}).some(
    ([name, value]) => name.toLowerCase() === 'idempotency-key' && value.trim() === '',
  );
  if (!isEmpty) return;
  throw new InvalidRequestError(
    'The Idempotency-Key is empty. Send a unique key for each request, or omit the header.',
    [{ field: 'Idempotency-Key header', message: 'is empty' }],
  );
}

export interface ReadInput {
  readonly params: unknown;
  readonly query: unknown;
  readonly body: unknown;
  readonly idempotencyKey: string | undefined;
  /** The raw body. It is part of the request hash that is stored with an Idempotency-Key. */
  readonly bodyText: string;
  /** Restricts the request to the tenant with this id, in case its name has been reused. */
  readonly ifId: string | undefined;
}

/**
 * Parses the path, query, headers and body, and reports all of their problems in one error.
 * @throws InvalidRequestError, or ApiError 413 and 415
 */
export async function readInput(request: HonoRequest, endpoint: Endpoint, deps: ApiDeps): Promise<ReadInput> {
  const problems: FieldProblem[] = [];
  const check = <T>(schema: z.ZodType<T>, value: unknown, prefix = ''): T | undefined => {
    const parsed = schema.safeParse(value);
    if (parsed.success) return parsed.data;
    problems.push(...problemsOf(parsed.error, prefix));
    return undefined;
  };
  const params = check(endpoint.params, request.param());
  const { ifId: requestedId, ...others } = readQuery(request, problems);
  const isOfTenant = endpoint.path.includes('{tenantId}');
  const ifId = isOfTenant && requestedId !== undefined ? check(ulidSchema, requestedId, 'ifId') : undefined;
  const query = check(
    endpoint.query,
    isOfTenant || requestedId === undefined ? others : { ...others, ifId: requestedId },
  );
  const isWrite = endpoint.method !== 'get';
  const key = isWrite ? request.header('idempotency-key') : undefined;
  const idempotencyKey =
    key === undefined ? undefined : check(idempotencyKeySchema, key, 'Idempotency-Key header');
  const bodyText = await readText(request);
  const body = endpoint.body ? readBody(request, endpoint.body, bodyText, deps, problems) : undefined;
  if (endpoint.body === undefined && bodyText !== '' && isWrite) {
    problems.push({ field: 'body', message: 'this request takes no body' });
  }
  refuseProblems(problems);
  return { params, query, body, idempotencyKey, bodyText, ifId };
}

function readQuery(request: HonoRequest, problems: FieldProblem[]): Record<string, string> {
  const entries = Object.entries(request.queries());
  for (const [name, values] of entries) {
    if (values.length > 1) problems.push({ field: name, message: 'is given more than once' });
  }
  return Object.fromEntries(entries.map(([name, values]) => [name, values[0]!]));
}

async function readText(request: HonoRequest): Promise<string> {
  const refuse = () =>
    new ApiError('payload-too-large', `The request body may have at most ${maxBodyBytes} bytes.`);
  if (Number(request.header('content-length') ?? 0) > maxBodyBytes) throw refuse();
  const bytes = await request.arrayBuffer();
  if (bytes.byteLength > maxBodyBytes) throw refuse();
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    throw new InvalidRequestError('The request body is not UTF-8 text. Send JSON in UTF-8.', [
      { field: 'body', message: 'is not UTF-8' },
    ]);
  }
}

function readBody(
  request: HonoRequest,
  reader: BodyReader<unknown>,
  text: string,
  deps: ApiDeps,
  problems: FieldProblem[],
): unknown {
  if (text === '' && !reader.optional) {
    problems.push({ field: 'body', message: 'is missing: send a JSON document' });
    return undefined;
  }
  const type = request.header('content-type')?.split(';')[0]?.trim().toLowerCase();
  if (text !== '' && type !== 'application/json') {
    const received = type === undefined ? 'no content type' : `content type "${type}"`;
    throw new ApiError(
      'unsupported-media-type',
      `The request has ${received}. Send JSON with "Content-Type: application/json".`,
    );
  }
  if (hasPrivateKey(text)) {
    throw new InvalidRequestError(
      'The request contains a private key, which the API never needs. The API has not stored it, but the key has left your machine: generate a new one.',
      [{ field: 'body', message: 'contains a private key' }],
    );
  }
  const { value, problems: found } = readValue(reader, text === '' ? {} : parseJson(text), deps);
  problems.push(...found);
  return value;
}

/** Reads a parsed body, whose values may be written as text. */
export function readValue(reader: BodyReader<unknown>, raw: unknown, deps: ApiDeps) {
  const typed = readFields(raw);
  const { value, problems } = reader.read(typed.value, deps);
  return { value, problems: [...typed.problems, ...problems] };
}

function parseJson(text: string): unknown {
  if (isTooDeep(text)) {
    const message = `has more than ${maxDepth} levels of objects and arrays`;
    throw new InvalidRequestError(`The request body ${message}.`, [{ field: 'body', message }]);
  }
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new InvalidRequestError(`The request body is not JSON: ${(error as Error).message}.`, [
      { field: 'body', message: 'is not JSON' },
    ]);
  }
}
