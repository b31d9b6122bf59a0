import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { namedZone, offsetText, readOffset, type Zone } from '../../contracts/api/values/time-zones.ts';

type Env = Readonly<Record<string, string | undefined>>;

/** The offset in which this process prints times. */
const printedOffsetAt = (at: number): number => -new Date(at).getTimezoneOffset();

/** The offset according to the C library. GNU and BusyBox take the instant with -d, BSD and macOS with -r. */
function systemOffsetAt(at: number, env: Env): number | undefined {
  const seconds = Math.floor(at / 1_000);
  const instant = process.platform === 'linux' ? ['-d', `@${seconds}`] : ['-r', `${seconds}`];
  const { stdout } = spawnSync('date', [...instant, '+%z'], { env, encoding: 'utf8', timeout: 10_000 });
  return readOffset(stdout ?? '');
}

/** TZ is a name, a file, or a rule, which always has an offset. The C library reads anything else as UTC (tzset(3)). */
const isUnderstood = (tz: string): boolean =>
  tz.startsWith('/') ? existsSync(tz) : tz === '' || /\d/.test(tz) || namedZone(tz) !== undefined;

/**
 * The time zone of this machine. Node.js says UTC if /etc/localtime is mounted into a container (nodejs/node#28743) or
 * TZ has rules. The user may then have a time from the machine's clock or from our output, so the zone is in doubt
 * wherever `date` and Node.js disagree.
 */
export function machineZone(env: Env): Zone {
  const own = namedZone(new Intl.DateTimeFormat().resolvedOptions().timeZone)?.name;
  // UTC is also what Node.js says when it cannot tell.
  const name = own === undefined || own === 'UTC' ? "this machine's time zone" : own;
  if (process.platform === 'win32') return { name, offsetAt: printedOffsetAt };
  const tz = env.TZ?.replace(/^:/, '');
  return {
    name,
    offsetAt: (at) => systemOffsetAt(at, env) ?? printedOffsetAt(at),
    doubtAt(at) {
      if (tz !== undefined && !isUnderstood(tz)) return `TZ=${tz} names none`;
      const system = systemOffsetAt(at, env) ?? namedZone(tz)?.offsetAt(at);
      if (system === undefined) return "this machine's is unknown, because date does not run";
      const node = [printedOffsetAt(at), namedZone(tz)?.offsetAt(at) ?? system];
      const other = node.find((offset) => offset !== system);
      if (other === undefined) return undefined;
      return `this machine's is uncertain (date says ${offsetText(system)}, and Node.js ${offsetText(other)})`;
    },
  };
}
