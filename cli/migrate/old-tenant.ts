import type { TenantDocument } from '../../client/api/documents.ts';
import { type Body, requestFor } from '../../client/api/request.ts';
import { describeDeparture, type TenantAddress } from '../../contracts/api/migration/departure.ts';
import { issueClient, keyFor } from '../credentials/client-files.ts';
import { type Api, createApi } from '../deployment/api.ts';
import { endpointLimits, isBehindEndpoint, onlyThroughEndpoint } from '../deployment/cell-endpoint.ts';
import { inContext } from '../deployment/contexts.ts';
import { resolveTarget, type TargetOptions } from '../deployment/target.ts';
import { plural } from '../output/format.ts';
import { CliError, UsageError } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import type { Access } from './access.ts';
import { refusal } from './source.ts';

export interface OldTenantOptions {
  readonly fromTenant?: string;
  readonly fromUrl?: string;
  readonly fromProfile?: string | undefined;
}

/** Longer than a command runs. The key is only in memory. */
const certificateSeconds = 12 * 3_600;

export const addressOf = (
  { target: { url, region } }: Api,
  { tenantId, id }: TenantDocument,
): TenantAddress => ({ tenantId, id, url, region });

/** The source of a migration that is a tenant. */
export class OldTenant {
  readonly #api: Api;
  /** As it was when this command first read it. */
  readonly document: TenantDocument;

  private constructor(api: Api, document: TenantDocument) {
    this.#api = api;
    this.document = document;
  }

  /** @param here the new tenant's API @param recorded of a move that has begun @throws CliError */
  static async open(
    world: World,
    here: Api,
    options: OldTenantOptions,
    recorded?: TenantAddress,
  ): Promise<OldTenant> {
    const { fromTenant: tenantId = recorded!.tenantId, fromUrl, fromProfile } = options;
    const there: World = {
      ...world,
      env: { ...world.env, NANNY_TOKEN: world.env.NANNY_FROM_TOKEN },
      awsCredentials: () => world.awsCredentials(fromProfile),
    };
    const place: TargetOptions | undefined =
      fromUrl === undefined ? recorded : await inContext(world, { url: fromUrl });
    const target = place && place.url !== here.target.url ? await resolveTarget(there, place) : here.target;
    const api = target.url === here.target.url ? here : createApi(there, target);
    const document = await api.call('getTenant', { tenantId });
    if (recorded && recorded.id !== document.id)
      throw new UsageError(
        `The source of this migration is "${recorded.tenantId}" at ${recorded.url}, with the id ${recorded.id}. "${tenantId}" at ${target.url} is another tenant.`,
      );
    return new OldTenant(api, document);
  }

  get address(): TenantAddress {
    return addressOf(this.#api, this.document);
  }

  read(): Promise<TenantDocument> {
    return this.#api.call('getTenant', {
      tenantId: this.document.tenantId,
      query: { ifId: this.document.id },
    });
  }

  /** @param generation of the spec that the new tenant has copied @throws CliError */
  async requireMovable(generation: number | undefined, newName: string): Promise<void> {
    const old = await this.read();
    const { tenantId, departure, phase } = old;
    if (departure) throw refusal(`"${tenantId}" ${describeDeparture(departure)}.`);
    if (phase !== 'available')
      throw refusal(
        `"${tenantId}" is ${phase}, and only a healthy, running tenant can be moved. See: nanny get ${tenantId} --url ${this.address.url}`,
      );
    if (generation === undefined || generation === old.generation) return;
    throw new CliError(
      `The spec of "${tenantId}" has changed since the move was prepared. Begin again: nanny migrate abort ${newName}`,
      { code: 'conflict' },
    );
  }

  async access(world: World, timeoutMs: number): Promise<Access> {
    const { tenantId, departure, endpoints } = this.document;
    if (await isBehindEndpoint(world, this.document))
      throw refusal(
        `${onlyThroughEndpoint(tenantId)} A move needs every member of its source, so run it in a network that has routes to them. ${endpointLimits}`,
      );
    const issued = departure
      ? await this.#issueAfterCutover()
      : await issueClient(world, this.#api, tenantId, { user: 'root', ttlSeconds: certificateSeconds });
    return {
      ...{ endpoints, timeoutMs, login: undefined, options: {} },
      tls: { ca: issued.caBundle, cert: issued.certificate, key: issued.privateKey },
      etcdctl: `nanny etcdctl ${tenantId} --url ${this.address.url} --`,
    };
  }

  async #issueAfterCutover() {
    const { key, csr } = keyFor('root');
    const request = requestFor('issueForMove', { tenantId: this.document.tenantId, body: { csr } });
    return { ...(await this.#api.call(request)), privateKey: key };
  }

  /** What the new tenant gets from this one, besides its spec and its data. */
  async exported(): Promise<Pick<Body<'ArrivalRequest'>, 'ca' | 'oldTenant'>> {
    const { tenantId, generation } = this.document;
    const { ca } = await this.#api.call('exportCa', { tenantId });
    return { ca, oldTenant: { ...this.address, generation } };
  }

  /** @param body the new tenant's exported CA */
  takeBackCertificates(body: Body<'ReturnCertificatesRequest'>): Promise<TenantDocument> {
    return this.#api.call('returnCertificates', { tenantId: this.document.tenantId, body });
  }

  /** What the new tenant does not get. */
  async leftBehind(): Promise<string[]> {
    const { tenantId } = this.document;
    const { backups } = await this.#api.call('listBackups', { tenantId });
    const kept = backups.flatMap(({ kept, backupId }) =>
      kept && kept.until > kept.at ? (kept.name ?? backupId) : [],
    );
    return [
      `These stay with "${tenantId}":`,
      `  its ${plural(backups.length, 'snapshot')}${kept.length > 0 ? ` (kept: ${kept.join(', ')})` : ''}, history, timeline and availability`,
      '  the IAM policies, tokens and event rules that name it, including those of renewers',
      '  the CDK stack with its secret, the Terraform resource or the file of "nanny apply" that manages it, if any',
      'See "After a move" in docs/guides/moving.md.',
    ];
  }

  record(departure: Omit<Body<'DepartureRequest'>, 'id'>): Promise<TenantDocument> {
    const { tenantId, id } = this.document;
    return this.#api.call('putDeparture', { tenantId, body: { ...departure, id } });
  }
}
