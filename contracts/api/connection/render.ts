import { withPort } from '../../etcd/addresses.ts';
import {
  type CredentialFiles,
  chosenEndpoints,
  type EndpointChoice,
  type PresentConnection,
} from './connection.ts';
import { type ClientInput, type ConnectionFormat, formats } from './formats.ts';

/** Renders the connection in a client's own configuration format, with a final newline. */
export function renderConnection(
  given: PresentConnection,
  format: ConnectionFormat,
  files: CredentialFiles,
  choice: EndpointChoice = 'dns',
  client: ClientInput = {},
): string {
  const connection = formats[format].usesHttp ? forHttp(given) : given;
  const endpoints = chosenEndpoints(connection, choice);
  return formats[format].settings({ connection, endpoints, files, name: connection.tenantId, ...client });
}

function forHttp(connection: PresentConnection): PresentConnection {
  const { httpPort, endpoints, memberEndpoints } = connection;
  const moved = (urls: string[]) =>
    httpPort === undefined ? urls : urls.map((url) => withPort(url, httpPort));
  return { ...connection, endpoints: moved(endpoints), memberEndpoints: moved(memberEndpoints) };
}
