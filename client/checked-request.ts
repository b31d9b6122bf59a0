import { type ApiRequest, route } from './api/request.ts';
import { callRules, hasFields } from './check-options.ts';
import { type Shape, shapes } from './generated/shapes.ts';

type Fields = Record<string, unknown>;

/** @throws TypeError */
export function shapeOf(name: string): Shape {
  if (!Object.hasOwn(shapes, name)) throw new TypeError(`The API has no call "${name}".`);
  return shapes[name as keyof typeof shapes];
}

/**
 * The request for a call. JavaScript callers have no types, so this refuses everything that would not arrive as it was
 * written. The API refuses unknown fields inside `query` and `body` itself, and may know more of them than this client.
 * @throws TypeError
 */
export function checkedRequest(name: string, input: unknown = {}): ApiRequest {
  const shape = shapeOf(name);
  const parameters = [...shape.path.matchAll(/\{(\w+)\}/g)].map(([, parameter]) => parameter!);
  if (!hasFields(input))
    throw new TypeError(`The input of ${name} must be an object. ${takes(shape, parameters)}`);
  refuseUnknownFields(name, shape, parameters, input);
  for (const parameter of parameters) {
    const value = input[parameter];
    // A URL drops a segment of dots, which would turn the request into another one.
    if (!['string', 'number'].includes(typeof value) || /^\.*$/.test(String(value)))
      throw new TypeError(`${name} needs a ${parameter}.`);
  }
  for (const part of ['query', 'body']) {
    if (input[part] !== undefined && !hasFields(input[part]))
      throw new TypeError(`The ${part} of ${name} must be a plain object.`);
    refuseLostValues(name, part, input[part]);
  }
  const values = Object.fromEntries([...parameters, 'query', 'body'].map((field) => [field, input[field]]));
  const request = route<Fields, unknown>(shape.method, shape.path)(values);
  const isText = name === 'getConnection' && (request.query?.format ?? 'json') !== 'json';
  return isText ? { ...request, accept: 'text/plain' } : request;
}

function takes({ query, body }: Shape, parameters: readonly string[]): string {
  const fields = [...parameters, ...(query.length > 0 ? ['query'] : []), ...(body ? ['body'] : [])];
  return fields.length === 0 ? 'It takes no input.' : `It takes: ${fields.join(', ')}.`;
}

/** A tenant or an operation from a response may serve as input, as in `call('getOperation', operation)`. */
const isDocument = (input: Fields): boolean =>
  [
    ['tenantId', 'phase', 'spec'],
    ['operationId', 'kind', 'state'],
  ].some((fields) => fields.every((field) => field in input));

function refuseUnknownFields(name: string, shape: Shape, parameters: readonly string[], input: Fields): void {
  const known = [...parameters, 'query', ...(shape.body || input.body === undefined ? ['body'] : [])];
  for (const field of Object.keys(input).filter((each) => !known.includes(each))) {
    const place = placeOf(field, shape);
    const isPartOfDocument = place === undefined || (place === 'body' && input.body !== undefined);
    if (field !== 'body' && isDocument(input) && isPartOfDocument) continue;
    const advice = place === undefined ? takes(shape, parameters) : `Put it into ${place}.`;
    throw new TypeError(`The input of ${name} has no field "${field}". ${advice}`);
  }
}

function placeOf(field: string, { query, body }: Shape): string | undefined {
  if (query.includes(field)) return 'query';
  if (body?.includes(field)) return 'body';
  return Object.hasOwn(callRules, field) ? 'the options, which are the third argument' : undefined;
}

/** JSON turns NaN into null, which removes a setting, and a Map or a Promise into `{}`. It omits a function. */
function refuseLostValues(name: string, path: string, value: unknown): void {
  // An invalid Date converts itself to null.
  const sent = (value as { toJSON?(): unknown } | undefined)?.toJSON?.() ?? value;
  if (hasFields(sent) || Array.isArray(sent)) {
    for (const [field, inner] of Object.entries(sent)) refuseLostValues(name, `${path}.${field}`, inner);
    return;
  }
  const isKept = ['undefined', 'string', 'boolean'].includes(typeof sent) || sent === null;
  if (isKept || Number.isFinite(sent)) return;
  const what = typeof sent === 'number' ? sent : `this ${Object(sent).constructor.name}`;
  throw new TypeError(`${name} cannot send ${what} as ${path}. Use a JSON value.`);
}
