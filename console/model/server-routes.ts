/** The routes of the console's own server (cli/console/serve.ts). It forwards the API's routes. */
import { route } from '../../client/api/request.ts';
import type {
  About,
  ChaosStatus,
  ClientFiles,
  ClientOrder,
  ConnectionTexts,
  DataResults,
  FleetUpdate,
  MetricSeries,
} from './wire.ts';

type None = Record<string, never>;
export type Done = { readonly message?: string };

export const serverRoutes = {
  about: route<None, About>('GET', '/about'),
  fleet: route<{ query: { changeToken: string } }, FleetUpdate>('GET', '/fleet'),
  metrics: route<{ tenantId: string; query: { minutes: string } }, MetricSeries>(
    'GET',
    '/metrics/{tenantId}',
  ),
  connection: route<{ tenantId: string; query: { dnsName: string } }, ConnectionTexts>(
    'GET',
    '/connection/{tenantId}',
  ),
  issueClient: route<{ tenantId: string; body: ClientOrder }, ClientFiles>('POST', '/clients/{tenantId}'),
  progress: route<{ query: { job: string } }, { readonly line: string | null }>('GET', '/progress'),
  chaosStatus: route<{ query: { after: string } }, ChaosStatus>('GET', '/local'),
  injectFault: route<{ body: object }, Done>('POST', '/local/chaos'),
  startWriter: route<{ body: { tenantId: string } }, Done>('POST', '/local/writer'),
  stopWriter: route<None, Done>('DELETE', '/local/writer'),
};

/** The route of a command on tenant data (cli/console/data.ts). */
export const dataRoute = <Command extends keyof DataResults>(command: Command) =>
  route<{ tenantId: string; query: { job: string; ifId: string }; body: object }, DataResults[Command]>(
    'POST',
    `/data/{tenantId}/${command}`,
  );
