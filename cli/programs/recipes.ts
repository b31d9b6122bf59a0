import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Login } from '../../contracts/api/connection/json-clients.ts';
import { passwordFileIn } from '../credentials/password.ts';
import { CliError } from '../system/errors.ts';
import type { World } from '../system/world.ts';

export interface Recipe {
  /** In examples/clients, where the e2e suite "clients" takes it from too. */
  readonly file: string;
  readonly comment: '//' | '#';
  /** The statement that connects, given the quoted endpoint and folder, and the quoted user and password of a login. */
  readonly call: (place: string, login: string | undefined) => string;
  /** A client of etcd's gateway: see `usesHttp` and `usesPassword` of the connection formats. */
  readonly usesHttp?: true;
  /** It accepts a login while authentication is off, and so keeps working when it is turned on. */
  readonly acceptsEarlyLogin?: true;
}

const noLogin = '"", ""';
const withOptional = (place: string, login: string | undefined): string =>
  login ? `${place}, ${login}` : place;
const python = (place: string, login: string | undefined): string =>
  `etcd = Etcd(${withOptional(place, login)})`;

const table = {
  go: {
    file: 'etcd.go',
    comment: '//',
    call: (place, login = noLogin) => `client, err := Connect(${place}, ${login})`,
    acceptsEarlyLogin: true,
  },
  java: {
    file: 'Etcd.java',
    comment: '//',
    call: (place, login = noLogin) => `var etcd = new Etcd(${place}, ${login});`,
  },
  python: { file: 'etcd_grpc.py', comment: '#', call: python },
  'python-http': {
    file: 'etcd_http.py',
    comment: '#',
    call: python,
    usesHttp: true,
    acceptsEarlyLogin: true,
  },
  node: {
    file: 'etcd.mjs',
    comment: '//',
    call: (place, login) => `const client = connect(${withOptional(place, login)});`,
  },
  rust: {
    file: 'etcd.rs',
    comment: '//',
    call: (place, login = noLogin) => `let client = connect(${place}, ${login}).await?;`,
  },
} satisfies Record<string, Recipe>;

export type RecipeName = keyof typeof table;

/** The source code that `nanny connect --recipe` prints. */
export const recipes: Readonly<Record<RecipeName, Recipe>> = table;

/**
 * The recipe's file, below a comment that shows how to call it for this tenant.
 * @param folder where the client finds its certificate files
 * @throws CliError if the installation lacks the file
 */
export async function renderRecipe(
  { repoDir, docsDir = join(repoDir, 'docs') }: Pick<World, 'repoDir' | 'docsDir'>,
  { file, comment, call, acceptsEarlyLogin }: Recipe,
  endpoint: string,
  folder: string,
  login?: Login,
): Promise<string> {
  // In a checkout and in the package, the examples lie beside the manual.
  const path = join(docsDir, '../examples/clients', file);
  const source = await readFile(path, 'utf8').catch((cause) => {
    throw new CliError(`The recipe ${path} is missing. Install etcd-nanny again.`, {
      code: 'not-found',
      cause,
    });
  });
  const quoted = (...texts: string[]) => texts.map((text) => JSON.stringify(text)).join(', ');
  // Source code gets committed, so it names only the password's file.
  const user = login && (login.isNeeded || acceptsEarlyLogin) ? `${quoted(login.user)}, password` : undefined;
  const password = user ? `${comment} The password is the line in ${quoted(passwordFileIn(folder))}.\n` : '';
  return `${comment} To connect: ${call(quoted(endpoint, folder), user)}\n${password}\n${source}`;
}
