import { unreachableAdvice } from '../../client/api/network-advice.ts';
import type { Refusal } from '../../client/api/refusal.ts';
import { resetCodes } from '../../client/retry.ts';
import type { Subject } from '../../contracts/wire/codes.ts';

/** Exit codes of the CLI. Only `nanny apply --dry-run` uses `differs`. */
export const exitCodes = { done: 0, failed: 1, wrongUse: 2, differs: 2 } as const;

/** Ends the command with a message and exit code 1. */
export class CliError extends Error {
  readonly code: string;
  readonly exitCode: number;
  readonly problems: readonly { readonly field: string; readonly message: string }[];
  /** Further lines of the message, such as one for each mistake in a file. */
  readonly details: readonly string[];
  /** Names of the options whose values have caused the error, such as `to`. */
  readonly about: readonly string[];
  readonly subject: Subject | undefined;
  readonly movedTo: Refusal['movedTo'];
  /** Set if the request can be repeated with this time, once the backups have caught up. */
  readonly asOf: string | undefined;
  /** Of the API's response, if that has caused the error. */
  readonly status: number | undefined;
  readonly retryAfterSeconds: number | undefined;

  constructor(
    message: string,
    options: {
      code?: string;
      exitCode?: number;
      problems?: CliError['problems'];
      details?: readonly string[];
      about?: readonly string[];
      movedTo?: Refusal['movedTo'];
      asOf?: string | undefined;
      status?: number;
      retryAfterSeconds?: number | undefined;
      subject?: Subject | undefined;
      cause?: unknown;
    } = {},
  ) {
    super(message, { cause: options.cause });
    this.name = new.target.name;
    this.code = options.code ?? 'failed';
    this.exitCode = options.exitCode ?? exitCodes.failed;
    this.problems = options.problems ?? [];
    this.details = options.details ?? [];
    this.movedTo = options.movedTo;
    this.asOf = options.asOf;
    this.status = options.status;
    this.retryAfterSeconds = options.retryAfterSeconds;
    this.subject = options.subject;
    this.about = options.about ?? [];
  }
}

/** The command was called wrongly: exit code 2. */
export class UsageError extends CliError {
  constructor(message: string, about: CliError['about'] = []) {
    super(message, { code: 'wrong-use', exitCode: exitCodes.wrongUse, about });
  }
}

/** Refuses values as the API does. The user sees each field's option and its value as typed (usage/reword.ts). */
export function invalidFields(
  problems: CliError['problems'],
  code = 'wrong-use',
  exitCode: number = exitCodes.wrongUse,
): CliError {
  const all = problems.map(({ field, message }) => `${field} ${message}`);
  return new CliError(`Invalid input: ${all.join('; ')}.`, { code, exitCode, problems });
}

/** For `catch`, where the answer of a call is optional. A bug, such as a function that this Node lacks, still shows. */
export function unlessCliError(error: unknown): undefined {
  if (error instanceof CliError) return undefined;
  throw error;
}

/** For `catch`: the error of a system call or of OpenSSL, as for a missing or damaged file. Such errors have a code. */
export function unlessSystemError(error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code !== undefined) return undefined;
  throw error;
}

/**
 * The error for a deployment that does not answer.
 * @param statusCommand shows whether a write was accepted despite the error
 */
export function unreachable(url: string, cause: unknown, statusCommand?: string): CliError {
  const { name, message } = cause as Error;
  const perhaps =
    statusCommand === undefined
      ? ''
      : ` The request may still have been accepted. To check: ${statusCommand}`;
  if (name === 'TimeoutError') {
    return new CliError(
      `${url} does not answer in time. It may be overloaded, or the network may be slow or blocked. Try again later.${perhaps}`,
      { code: 'unreachable', cause },
    );
  }
  const code = (cause as { cause?: { code?: string } }).cause?.code ?? message;
  if (resetCodes.includes(code)) {
    const text = `The connection to ${url} broke before the answer came (${code}). Try again.${perhaps}`;
    return new CliError(text, { code: 'unreachable', cause });
  }
  const advice = unreachableAdvice(url, cause);
  if (advice)
    return new CliError(`${url} cannot be reached (${code}).${advice}`, { code: 'unreachable', cause });
  const why = /ECONNREFUSED|ENOTFOUND/.test(code) ? '' : ` (${code})`;
  return new CliError(
    `Nothing answers at ${url}${why}; start the local cloud with "npm start", ` +
      'or point --url or NANNY_URL at a deployment.',
    { code: 'unreachable', cause },
  );
}
