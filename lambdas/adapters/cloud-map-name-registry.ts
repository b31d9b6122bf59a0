import {
  CreateServiceCommand,
  DeleteServiceCommand,
  DeregisterInstanceCommand,
  DuplicateRequest,
  GetOperationCommand,
  ListInstancesCommand,
  RegisterInstanceCommand,
  ServiceAlreadyExists,
  ServiceDiscoveryClient,
} from '@aws-sdk/client-servicediscovery';
import { ControlPlaneError, TransientError } from '../../contracts/lib/errors.ts';
import type { NameRegistry } from '../engine/ports/dns.ts';
import type { Cell } from '../model/cell.ts';
import type { DnsResult } from '../model/dns-change.ts';
import { type AwsCall, callAws, clientDefaults, errorName } from './aws-errors.ts';
import { tagList } from './tags.ts';

/** After a cluster is replaced, clients cannot write until their cached addresses expire. At most `dnsTtlSeconds`. */
const ttlSeconds = 2;

const addressAttribute = 'AWS_INSTANCE_IPV4';

/**
 * DNS records in Cloud Map. The checks that are cited below are in aws/aws-emulator-evaluation-suite, folder
 * behavioral/servicediscovery, and were verified against the live service.
 *
 * | method | AWS actions | resource |
 * |---|---|---|
 * | ensureService | servicediscovery:CreateService | the namespace |
 * | register | servicediscovery:RegisterInstance | services |
 * | | route53:ChangeResourceRecordSets | the namespace's hosted zone: Cloud Map writes the record as the caller |
 * | | route53:GetHostedZone, route53:ListHostedZonesByName | `*`: in AWS's own policy for callers of Cloud Map |
 * | deregister | servicediscovery:DeregisterInstance and the three of route53 | as register |
 * | result | servicediscovery:GetOperation | `*` |
 * | listInstances | servicediscovery:ListInstances | `*` |
 * | deleteService | servicediscovery:DeleteService | services |
 */
export class CloudMapNameRegistry implements NameRegistry {
  readonly #client: ServiceDiscoveryClient;
  readonly #call: AwsCall;

  constructor(options: { client?: ServiceDiscoveryClient; call?: AwsCall } = {}) {
    this.#call = options.call ?? callAws;
    this.#client = options.client ?? new ServiceDiscoveryClient(clientDefaults);
  }

  /**
   * The name is unique in its namespace, so a second call returns the id of the existing service. The SDK generates a
   * new CreatorRequestId for each call. If it were derived from the tenant's name, AWS could mistake the request for a
   * recreated tenant for a retry of the original request.
   */
  async ensureService(cell: Cell, tenantId: string): Promise<{ serviceId: string }> {
    const command = new CreateServiceCommand({
      NamespaceId: cell.namespaceId,
      Name: tenantId,
      ...(cell.tags && { Tags: tagList(cell.tags) }),
      // The API documents no default routing policy, and with WEIGHTED a lookup returns only one member. The CDK sends
      // MULTIVALUE for every service with A records (aws-cdk-lib/aws-servicediscovery, service.ts).
      DnsConfig: { RoutingPolicy: 'MULTIVALUE', DnsRecords: [{ Type: 'A', TTL: ttlSeconds }] },
    });
    const serviceId = await this.#call('servicediscovery:CreateService', async () => {
      try {
        return (await this.#client.send(command)).Service?.Id;
      } catch (error) {
        if (error instanceof ServiceAlreadyExists) return error.ServiceId;
        throw error;
      }
    });
    if (serviceId === undefined) {
      throw new ControlPlaneError(
        'aws-refused',
        `servicediscovery:CreateService returned no id for the DNS name of tenant ${tenantId}. Remove the Cloud Map ` +
          'service of that name by hand; it will be created again.',
      );
    }
    return { serviceId };
  }

  register(serviceId: string, memberName: string, ip: string): Promise<string> {
    const command = new RegisterInstanceCommand({
      ServiceId: serviceId,
      InstanceId: memberName,
      Attributes: { [addressAttribute]: ip },
    });
    return this.#call('servicediscovery:RegisterInstance', () => operationOf(this.#client.send(command)));
  }

  /** InstanceNotFound means that the id was never registered (check_register_deregister_instance_lifecycle). */
  deregister(serviceId: string, memberName: string): Promise<string | undefined> {
    const command = new DeregisterInstanceCommand({ ServiceId: serviceId, InstanceId: memberName });
    return this.#unless('servicediscovery:DeregisterInstance', ['InstanceNotFound', 'ServiceNotFound'], () =>
      operationOf(this.#client.send(command)),
    );
  }

  async result(operationId: string): Promise<DnsResult | undefined> {
    const command = new GetOperationCommand({ OperationId: operationId });
    const answer = await this.#unless('servicediscovery:GetOperation', ['OperationNotFound'], () =>
      this.#client.send(command),
    );
    const { Status, Type, ErrorCode, ErrorMessage } = answer?.Operation ?? {};
    if (Status === 'SUCCESS') return { state: Type === 'REGISTER_INSTANCE' ? 'registered' : 'deregistered' };
    if (Status !== 'FAIL') return undefined;
    return {
      state: 'failed',
      problem: [ErrorCode, ErrorMessage].filter(Boolean).join(': ') || 'no reason given',
    };
  }

  async listInstances(serviceId: string): Promise<Record<string, string>> {
    const found: Record<string, string> = {};
    let token: string | undefined;
    do {
      const command = new ListInstancesCommand({ ServiceId: serviceId, NextToken: token });
      const page = await this.#unless('servicediscovery:ListInstances', ['ServiceNotFound'], () =>
        this.#client.send(command),
      );
      for (const { Id, Attributes } of page?.Instances ?? []) {
        const ip = Attributes?.[addressAttribute];
        if (Id !== undefined && ip !== undefined) found[Id] = ip;
      }
      token = page?.NextToken;
    } while (token !== undefined);
    return found;
  }

  async deleteService(serviceId: string): Promise<void> {
    const command = new DeleteServiceCommand({ Id: serviceId });
    await this.#unless('servicediscovery:DeleteService', ['ServiceNotFound'], async () => {
      try {
        await this.#client.send(command);
      } catch (error) {
        if (errorName(error) !== 'ResourceInUse') throw error;
        throw new TransientError(`Cloud Map service ${serviceId} still has instances. Try again later.`, {
          cause: error,
        });
      }
    });
  }

  async #unless<T>(action: string, harmless: string[], call: () => Promise<T>): Promise<T | undefined> {
    return await this.#call(action, async () => {
      try {
        return await call();
      } catch (error) {
        if (harmless.includes(errorName(error))) return undefined;
        throw error;
      }
    });
  }
}

/**
 * While an operation on an instance is in progress, Cloud Map refuses another one and names the first
 * (check_concurrent_register_same_instance_id), also if that is of the other kind (kubernetes-sigs/external-dns#5134).
 */
async function operationOf(call: Promise<{ OperationId?: string | undefined }>): Promise<string> {
  const id = await call.then(
    ({ OperationId }) => OperationId,
    (error: unknown) => {
      if (error instanceof DuplicateRequest) return error.DuplicateOperationId;
      throw error;
    },
  );
  if (id === undefined)
    throw new TransientError('Cloud Map did not name the operation in progress. Try again later.');
  return id;
}
