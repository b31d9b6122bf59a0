// The steps of a sequence, and how a seed draws them.

import { type Random, randomOf } from '../fakes/sim/random.ts';

/** By prefix. Writing includes reading, and the empty prefix means all keys. */
export type Grants = Readonly<Record<string, 'read' | 'write'>>;

/** `api` sends the bare request, as the typed client does. */
export type Client = 'api' | 'cli' | 'apply' | 'console' | 'construct' | 'terraform';

type Wish =
  | { kind: 'certificate'; user: string; grants?: Grants; password?: string }
  | { kind: 'set'; user: string; grants: Grants; password?: string }
  | { kind: 'also-read'; user: string; prefix: string }
  | { kind: 'password'; user: string; password: string }
  | { kind: 'remove'; user: string }
  /** Without `users`, the field has disappeared. */
  | { kind: 'declare'; users?: Readonly<Record<string, Grants>> }
  | { kind: 'auth'; isOn: boolean };

/** `loses`: whose first answer gets lost. */
export type Request = Wish & { by: Client; loses?: 'api' | 'nanny' };

type Command =
  | { kind: 'add' | 'passwd'; user: string; password: string }
  | { kind: 'delete' | 'revoke-own-role'; user: string }
  | { kind: 'grant-role' | 'revoke-role'; user: string; role: string }
  | { kind: 'grant-permission'; user: string; prefix: string; level: 'read' | 'write' }
  | { kind: 'revoke-permission'; user: string; prefix: string }
  | { kind: 'auth'; isOn: boolean };

/** A change with etcdctl. Unless it is `swept`, the next step follows at once. */
export type Edit = Command & { by: 'root'; swept: boolean };

export const operations = [
  ...['sweep', 'recovery', 'recovery-from-backups', 'wake', 'restore'],
  ...['undelete', 'clone', 'move', 'failover'],
] as const;
export type Operation = { by: 'operator'; kind: (typeof operations)[number] };

export type Step = Request | Edit | Operation;

/** A step, and a request just before it for which nobody waits. Before a wake, the tenant is hibernated by then. */
export interface Turn {
  readonly pending?: Request;
  readonly step: Step;
}

export interface Sequence {
  readonly seed: number;
  readonly names: readonly string[];
  readonly turns: readonly Turn[];
}

/** What a driver can afford. */
export interface Mix {
  readonly turns: readonly [least: number, most: number];
  /** The share of each operation among all turns, in percent. */
  readonly operations: Partial<Record<Operation['kind'], number>>;
  /** Root grants what it is about to revoke. A few short sequences would seldom have something to revoke otherwise. */
  readonly grantsFirst?: boolean;
  /** @default all */
  readonly clients?: readonly Client[];
}

/** The weights are multiples of 0.5. */
function weighted<T extends string>(random: Random, weights: Partial<Record<T, number>>): T {
  const entries = Object.entries(weights) as [T, number][];
  return random.pick(entries.flatMap(([name, weight]) => Array<T>(weight * 2).fill(name)));
}

const someGrants: readonly Grants[] = [
  { '': 'write' },
  { '': 'write' },
  { '': 'read' },
  { '/a/': 'write' },
  { '/b/': 'write' },
  { '/a/': 'read' },
  { '/a/': 'write', '/b/': 'write' },
];
/** A certificate's options cannot state these. */
const moreGrants: readonly Grants[] = [{}, { '/a/': 'write', '/b/': 'read' }];

/** The clients that can make the request. The CLI hashes a password at full cost, so most passwords use the API. */
function clientsFor(wish: Wish): Client[] {
  const hasPassword = 'password' in wish;
  if (wish.kind === 'declare') return ['api', 'apply', 'construct', 'terraform'];
  if (wish.kind === 'also-read') return ['cli'];
  if (hasPassword) return ['api', 'api', 'api', 'api', 'cli'];
  const isPlain = wish.kind === 'certificate' && wish.grants === undefined;
  if (isPlain) return ['api', 'cli', 'construct'];
  return wish.kind === 'certificate' ? ['api', 'cli'] : ['api', 'cli', 'console'];
}

class Drawer {
  readonly names: readonly string[];
  readonly #random: Random;
  readonly #mix: Mix;
  #passwords = 0;

  constructor(seed: number, mix: Mix) {
    this.names = ['ann', 'bob', 'cat'].map((name) => `${name}-${seed}`);
    this.#random = randomOf(seed, 'access');
    this.#mix = mix;
  }

  /** Most steps name the same user, because the faults lie in their combinations. */
  #user = (): string => this.names[this.#random.pick([0, 0, 0, 0, 1, 1, 2])]!;
  #password = (): string => `secret-${++this.#passwords}`;
  #grants = (): Grants => this.#random.pick([...someGrants, ...moreGrants]);

  #wish(kind: Wish['kind']): Wish {
    const [random, user] = [this.#random, this.#user()];
    const password = random.chance(0.3) && { password: this.#password() };
    switch (kind) {
      case 'certificate':
        return { kind, user, ...(random.chance(0.5) && { grants: random.pick(someGrants) }), ...password };
      case 'set':
        return { kind, user, grants: this.#grants(), ...password };
      case 'also-read':
        return { kind, user, prefix: random.pick(['/a/', '/b/']) };
      case 'password':
        return { kind, user, password: this.#password() };
      case 'remove':
        return { kind, user };
      case 'declare': {
        const users = this.names.filter(() => random.chance(0.5)).map((name) => [name, this.#grants()]);
        return { kind, ...(random.chance(0.8) && { users: Object.fromEntries(users) }) };
      }
      case 'auth':
        return { kind, isOn: random.chance(0.6) };
    }
  }

  #request(weights: Partial<Record<Wish['kind'], number>>, only = this.#mix.clients): Request {
    const random = this.#random;
    const wish = this.#wish(weighted(random, weights));
    const clients = clientsFor(wish).filter((client) => only?.includes(client) ?? true);
    if (clients.length === 0) return this.#request(weights, only);
    const loses = random.chance(0.2) && { loses: random.pick(['api', 'nanny'] as const) };
    return { by: random.pick(clients), ...wish, ...loses };
  }

  #command(): Command {
    const [random, user] = [this.#random, this.#user()];
    const [role, prefix] = [random.pick(['root', 'team']), random.pick(['', '/a/', '/a/', '/b/'])];
    return random.pick<Command>([
      { kind: 'add', user: random.pick(this.names), password: this.#password() },
      { kind: 'passwd', user, password: this.#password() },
      { kind: 'delete', user },
      { kind: 'grant-role', user, role },
      { kind: 'grant-role', user, role: 'team' },
      random.chance(0.7) ? { kind: 'revoke-role', user, role } : { kind: 'revoke-own-role', user },
      { kind: 'grant-permission', user, prefix, level: random.pick(['read', 'write']) },
      { kind: 'revoke-permission', user, prefix },
      { kind: 'auth', isOn: random.chance(0.5) },
    ]);
  }

  #turn(): Turn {
    const random = this.#random;
    const percent = Object.values(this.#mix.operations).reduce((sum, each) => sum + each, 0);
    const isOperation = random.chance(percent / 100);
    if (!isOperation && random.chance(0.4))
      return { step: { by: 'root', ...this.#command(), swept: random.chance(0.4) } };
    const step: Step = isOperation
      ? { by: 'operator', kind: weighted(random, this.#mix.operations) }
      : this.#request({
          certificate: 5,
          set: 4,
          'also-read': 2,
          password: 3,
          remove: 3,
          declare: 4,
          auth: 2,
        });
    // A successor need not have a request that was still open when its predecessor ended.
    const mayOverlap = !isOperation || ['wake', 'restore', 'recovery'].includes(step.kind);
    if (!mayOverlap || !random.chance(0.2)) return { step };
    return { pending: this.#request({ set: 2, password: 1, remove: 2, auth: 1 }, ['api']), step };
  }

  turns(): Turn[] {
    const first = { step: this.#request({ certificate: 1, set: 2, declare: 1 }) };
    return [first, ...Array.from({ length: this.#random.int(...this.#mix.turns) - 1 }, () => this.#turn())];
  }
}

function withGrantBefore(turn: Turn): Turn[] {
  const { step } = turn;
  if (step.kind === 'revoke-role') return [{ step: { ...step, kind: 'grant-role', swept: true } }, turn];
  if (step.kind !== 'revoke-permission') return [turn];
  return [{ step: { ...step, kind: 'grant-permission', level: 'write', swept: true } }, turn];
}

export function drawSequence(seed: number, mix: Mix): Sequence {
  const drawer = new Drawer(seed, mix);
  const turns = drawer.turns();
  return { seed, names: drawer.names, turns: mix.grantsFirst ? turns.flatMap(withGrantBefore) : turns };
}
