import { ReceiveMessageCommand, SQSClient } from '@aws-sdk/client-sqs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ControlPlaneError } from '../../contracts/lib/errors.ts';
import { SqsDispatcher } from '../../lambdas/adapters/sqs-dispatcher.ts';
import type { Dispatcher } from '../../lambdas/engine/ports/dispatcher.ts';
import type { ControllerName } from '../../lambdas/model/controller-name.ts';
import { createModule } from '../../local/services/sqs/index.ts';
import { FakeDispatcher } from '../fakes/fake-dispatcher.ts';
import { startCloud, type TestCloud } from '../local/services/cloud.ts';

interface World {
  readonly dispatcher: Dispatcher;
  /** Tenants that were dispatched for an immediate reconcile by this function. */
  told(controller: ControllerName): Promise<string[]>;
}

function dispatcherContract(world: () => World): void {
  it('sends the tenant to the named function, and to no other', async () => {
    await world().dispatcher.enqueue('acme', 'create');
    await world().dispatcher.enqueue('other', 'sweep', 0);
    expect(await world().told('create')).toEqual(['acme']);
    expect(await world().told('sweep')).toEqual(['other']);
    expect(await world().told('delete')).toEqual([]);
  });

  it.each([-1, 901, 1.5])('refuses a delay of %d seconds', async (delay) => {
    await expect(world().dispatcher.enqueue('acme', 'create', delay)).rejects.toThrow(RangeError);
  });

  it('delivers no message before its delay is over', async () => {
    await world().dispatcher.enqueue('later', 'delete', 900);
    expect(await world().told('delete')).toEqual([]);
  });
}

describe('Dispatcher fake', () => {
  const dispatcher = new FakeDispatcher();
  dispatcherContract(() => ({
    dispatcher,
    told: async (controller) =>
      dispatcher.sent
        .filter((sent) => sent.controller === controller && sent.delaySeconds === 0)
        .map(({ tenantId }) => tenantId),
  }));
});

describe('Dispatcher over SQS', () => {
  let cloud: TestCloud;
  let client: SQSClient;
  let queues: Record<ControllerName, string>;
  beforeAll(async () => {
    cloud = await startCloud(createModule);
    client = new SQSClient(cloud.client);
    const url = async (name: string) => (await cloud.provision('AWS::SQS::Queue', name, {})).ref;
    const urls = ['create', 'delete', 'sweep', 'scale', 'patch', 'remediate'].map(
      async (controller) =>
        [controller, await url(`${controller[0]!.toUpperCase()}${controller.slice(1)}`)] as const,
    );
    queues = Object.fromEntries(await Promise.all(urls)) as Record<ControllerName, string>;
  });
  afterAll(() => cloud.stop());
  dispatcherContract(() => ({
    dispatcher: new SqsDispatcher({ queues, client }),
    async told(controller) {
      const { Messages } = await client.send(new ReceiveMessageCommand({ QueueUrl: queues[controller] }));
      return (Messages ?? []).map(({ Body }) => JSON.parse(Body!).tenantId);
    },
  }));

  it('names the call that failed when the queue does not exist', async () => {
    const dispatcher = new SqsDispatcher({ queues: { ...queues, sweep: `${cloud.url}/1/none` }, client });
    await expect(dispatcher.enqueue('acme', 'sweep')).rejects.toThrow(ControlPlaneError);
    await expect(dispatcher.enqueue('acme', 'sweep')).rejects.toThrow('sqs:SendMessage');
  });
});
