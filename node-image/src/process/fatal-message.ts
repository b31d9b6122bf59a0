const longest = 300;

/** The first line of a failure that bypasses etcd's logger: Go's runtime, its flag package, Node or the shell. */
const plainFailure =
  /^(panic: |fatal error: |flag provided but not defined|invalid value |spawn )|run-etcd\.sh: /;

interface LogEntry {
  readonly level?: unknown;
  readonly msg?: unknown;
  readonly error?: unknown;
}

function entryOf(line: string): LogEntry {
  try {
    return (JSON.parse(line) as LogEntry | null) ?? {};
  } catch {
    return {};
  }
}

/** etcd reports an invalid configuration as a warning, and then exits (`startEtcdOrProxyV2` in server/etcdmain/etcd.go). */
const isFatal = ({ level, msg }: LogEntry): boolean =>
  level === 'fatal' || level === 'panic' || msg === 'failed to verify flags';

/** etcd's own words for why it exited, without the time and the stack trace. */
export function fatalMessageOf(lastLines: readonly string[]): string | undefined {
  const entry = lastLines.map(entryOf).find(isFatal);
  const message = entry
    ? [entry.msg, entry.error].filter((part) => typeof part === 'string').join(': ')
    : lastLines.find((line) => plainFailure.test(line));
  if (!message) return undefined;
  return message.length > longest ? `${message.slice(0, longest - 1)}…` : message;
}
