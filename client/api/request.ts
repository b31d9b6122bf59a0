import type { Calls, Schemas } from '../generated/calls.ts';
import { shapes } from '../generated/shapes.ts';

export interface ApiRequest {
  readonly method: 'GET' | 'PUT' | 'PATCH' | 'POST' | 'DELETE';
  readonly path: string;
  /** Undefined values are not sent. */
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly body?: unknown;
  /** For a response that is not JSON. */
  readonly accept?: 'text/plain';
}

declare const answer: unique symbol;

/** The type of such a request carries the type of its response, which has no counterpart at run time. */
export interface RequestFor<T> extends ApiRequest {
  readonly [answer]: T;
}

type BodyName = Extract<keyof Schemas, `${string}Request`>;

/** The response body with this name in the OpenAPI document. */
export type Answer<Name extends Exclude<keyof Schemas, BodyName>> = Schemas[Name];

/** The request body with this name in the OpenAPI document. */
export type Body<Name extends BodyName> = Sent<Schemas[Name]>;

/** Clients assemble a spec from their users' input and leave its validation to the API. */
type Sent<T> = { readonly [K in keyof T]: K extends 'spec' ? object : DeepReadonly<T[K]> };

type DeepReadonly<T> = T extends object ? { readonly [K in keyof T]: DeepReadonly<T[K]> } : T;

/** The path parameters, query and body of the call with this `operationId`. */
export type Input<Name extends keyof Calls> = WithSentBody<Calls[Name]['input']>;

type WithSentBody<T> = { readonly [K in keyof T]: K extends 'body' ? Sent<T[K]> : T[K] };

/** An input without required fields may be omitted. */
export type InputArgument<T> = Record<never, never> extends T ? [input?: T] : [input: T];

/**
 * Makes the requests of one route from its path parameters, query and body.
 * @param path with its parameters in braces
 */
export function route<Given, T>(method: ApiRequest['method'], path: string) {
  const build = ({ query, body, ...parameters }: Record<string, unknown> = {}) => ({
    method,
    path: path.replaceAll(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(String(parameters[name]))),
    ...(query !== undefined && { query }),
    ...(body !== undefined && { body }),
  });
  return build as unknown as (...input: InputArgument<Given>) => RequestFor<T>;
}

/** The request of a call, for code that passes it on before it is sent. */
export const requestFor = <Name extends keyof Calls>(name: Name, ...input: InputArgument<Input<Name>>) =>
  route<Input<Name>, Calls[Name]['output']>(shapes[name].method, shapes[name].path)(...input);

/** Adds parameters to the query of a request. */
export const withQuery = <R extends ApiRequest>(request: R, query: ApiRequest['query']): R => ({
  ...request,
  query: { ...request.query, ...query },
});

export function pathAndQuery({ path, query = {} }: ApiRequest): string {
  const given = Object.entries(query).filter((entry): entry is [string, string] => entry[1] !== undefined);
  return given.length === 0 ? path : `${path}${path.includes('?') ? '&' : '?'}${new URLSearchParams(given)}`;
}
