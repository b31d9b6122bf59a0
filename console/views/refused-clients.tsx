import { refusedClientsWithKeys } from '../../client/text/refused-clients.ts';
import { api } from '../client.ts';
import { usePoll } from '../hooks.ts';
import type { TenantDocument } from '../model/types.ts';
import { Panel, When } from './parts.tsx';

/** The keys come from CloudWatch Logs, which allows an account only a few requests a second. */
const interval = { minMs: 30_000, maxMs: 120_000 };

export function RefusedClients({ tenant, now }: { readonly tenant: TenantDocument; readonly now: number }) {
  const { tenantId, refusedClients = [] } = tenant;
  const key = JSON.stringify([tenantId, refusedClients]);
  const { data: clients = refusedClients } = usePoll(
    key,
    () => refusedClientsWithKeys(api, tenant),
    interval,
  );
  if (clients.length === 0) return null;
  return (
    <Panel title="Refused clients" class="refused-clients">
      {clients.map(({ at, message }) => (
        <p key={message}>
          {message}{' '}
          <small class="note">
            <When at={at} now={now} />
          </small>
        </p>
      ))}
    </Panel>
  );
}
