import * as z from 'zod';
import { ControlPlaneError, TransientError } from '../../../contracts/lib/errors.ts';
import { withoutFullStop } from '../../../contracts/lib/full-stop.ts';
import { parseJson } from '../../../contracts/lib/parse-json.ts';
import type { Credentials } from '../../../contracts/s3/credentials.ts';
import { sha256Hex, signed } from '../../../contracts/s3/sigv4.ts';
import {
  type IssuedCertificates,
  issuedCertificatesSchema,
  type JoinAnswer,
  type JoinRequest,
  joinAnswerSchema,
  type RenewRequest,
  type ReportAnswer,
  type ReportRequest,
  reportAnswerSchema,
  timeHeader,
} from '../../../contracts/wire/join.ts';
import { type StopAnswer, type StopRequest, stopAnswerSchema } from '../../../contracts/wire/stop.ts';
import {
  type StorageAnswer,
  storageAnswerSchema,
  type WorkReport,
  type WorkReportAnswer,
  workReportAnswerSchema,
} from '../../../contracts/wire/work.ts';
import type { Exchange } from '../lib/clock.ts';
import { httpCall } from '../lib/http.ts';

// The nanny's client for the control plane's join function. Each call is a POST to API Gateway, signed with the task
// role.

/** The control plane refused the call. It is still retried, because ECS lists a new task only after a delay. */
export class JoinRefusedError extends ControlPlaneError {
  constructor(message: string) {
    super('join-refused', message, { retryable: true });
  }
}

/** @throws JoinRefusedError for a 4xx response, TransientError for any transient failure */
export interface JoinClient {
  /** @param onSent called when the request has been sent */
  join(request: JoinRequest, onSent?: () => void): Promise<JoinAnswer>;
  report(request: ReportRequest): Promise<ReportAnswer>;
  renew(request: RenewRequest): Promise<IssuedCertificates>;
  storage(request: { tenantId: string; memberName: string }): Promise<StorageAnswer>;
  work(request: WorkReport): Promise<WorkReportAnswer>;
  stop(request: StopRequest): Promise<StopAnswer>;
}

export interface JoinClientOptions {
  readonly baseUrl: string;
  readonly region: string;
  readonly credentials: () => Promise<Credentials>;
  /** The task's own address. Join compares the caller's address with the one that ECS reports for the task. */
  readonly ip: string;
  readonly now: () => Date;
  /** Called for each successful answer. */
  readonly onExchange?: (exchange: Exchange) => void;
}

/** API Gateway gives up after 29 s; a cold start of the join function takes about 2 s. */
const timeoutMs = 15_000;

export function createJoinClient(options: JoinClientOptions): JoinClient {
  async function post<T>(
    route: string,
    schema: z.ZodType<T>,
    body: unknown,
    onSent?: () => void,
  ): Promise<T> {
    const url = new URL(`${options.baseUrl}/${route}`);
    const text = JSON.stringify(body);
    const headers = signed(
      {
        method: 'POST',
        path: url.pathname,
        headers: { host: url.host, 'content-type': 'application/json' },
        bodySha256: sha256Hex(text),
      },
      {
        service: 'execute-api',
        region: options.region,
        credentials: await options.credentials(),
        now: options.now(),
      },
    );
    const sentAt = performance.now();
    const answer = await httpCall(url, {
      method: 'POST',
      headers,
      body: text,
      timeoutMs,
      localAddress: options.ip,
      onSent,
    });
    // The header says when the control plane began and ended its answer. lib/clock.ts checks the task's clock with it.
    const [beganMs, endedMs] = String(answer.headers[timeHeader]).split(',').map(Number);
    if (answer.status === 200)
      options.onExchange?.({ sentAt, receivedAt: performance.now(), beganMs, endedMs });
    if (answer.status === 429 || answer.status >= 500) {
      throw new TransientError(`The control plane answered ${answer.status} to ${route}${reason(answer)}`);
    }
    if (answer.status !== 200) {
      throw new JoinRefusedError(
        `The control plane refused ${route} (${answer.status})${reason(answer)}. ${hint(answer.status)}`,
      );
    }
    const parsed = schema.safeParse(parseJson(answer.body));
    if (!parsed.success) {
      throw new JoinRefusedError(
        `The control plane's answer to ${route} cannot be parsed (is the node image older than the control plane?): ${z.prettifyError(parsed.error)}`,
      );
    }
    return parsed.data;
  }

  return {
    join: (request, onSent) => post('join', joinAnswerSchema, request, onSent),
    report: (request) => post('report', reportAnswerSchema, request),
    renew: (request) => post('renew', issuedCertificatesSchema, request),
    storage: (request) => post('storage', storageAnswerSchema, request),
    work: (request) => post('work', workReportAnswerSchema, request),
    stop: (request) => post('stop', stopAnswerSchema, request),
  };
}

/** The problem document of our functions has `detail`; API Gateway's own errors have `message`. */
function reason(answer: { body: string }): string {
  const document = parseJson(answer.body) as Record<string, unknown> | undefined;
  const text = document?.detail ?? document?.message ?? document?.Message ?? document?.title;
  return typeof text === 'string' ? `: ${withoutFullStop(text)}` : '';
}

function hint(status: number): string {
  return status === 403
    ? 'Either this task was not launched for this member, or the task role may not call the API.'
    : 'The node image and the control plane may be of different versions.';
}
