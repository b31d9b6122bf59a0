import { useState } from 'preact/hooks';
import { api } from '../client.ts';
import { usePoll } from '../hooks.ts';
import { type Action, dismissExpiry, revokeCertificate } from '../model/actions.ts';
import { refusalOf } from '../model/requests.ts';
import { tenantLink } from '../model/route.ts';
import { clock, plural } from '../model/time.ts';
import { containsWords } from '../model/timeline.ts';
import type { TenantDocument } from '../model/types.ts';
import { TenantActionDialog } from './dialog.tsx';
import { IssueForm } from './issue.tsx';
import { Code, ErrorMessage, Panel } from './parts.tsx';

export function Certificates(props: {
  readonly tenant: TenantDocument;
  readonly now: number;
  readonly onChanged: () => void;
}) {
  const { tenant, now, onChanged } = props;
  const { tenantId, expiring = [] } = tenant;
  const { data, problem, refresh } = usePoll(
    `certificates ${tenantId}`,
    () => api.call('listCredentials', { tenantId }),
    { minMs: 5_000, maxMs: 30_000 },
  );
  const [search, setSearch] = useState('');
  const [action, setAction] = useState<Action>();
  const noRevocation = refusalOf(tenant, 'revoke');
  const changed = () => {
    refresh();
    onChanged();
  };
  const shown = (data?.certificates ?? []).filter(({ user, serialNumber, requestedBy }) =>
    containsWords(`${user} ${serialNumber} ${requestedBy}`, search),
  );
  return (
    <div class="certificates">
      {expiring.length > 0 && (
        <Panel title="Expiry warnings">
          {expiring.map((each) => (
            <div key={each.id}>
              <p>
                {each.message}{' '}
                <button
                  type="button"
                  class="quiet"
                  aria-label={`Dismiss ${each.id}`}
                  onClick={() => setAction(dismissExpiry(each))}
                >
                  Dismiss
                </button>
              </p>
              <Code text={each.renew} what="the command that renews it" />
            </div>
          ))}
        </Panel>
      )}
      <Panel title="Issue a client certificate">
        <p class="note">
          HTTP clients, such as curl and Patroni, need another kind of certificate and a login. Get those on
          the <a href={tenantLink(tenantId, 'connect')}>Connect tab</a>.
        </p>
        <IssueForm key={tenant.id} tenant={tenant} onIssued={changed} />
      </Panel>
      <Panel title="Client certificates">
        <search class="filters">
          <input
            type="search"
            aria-label="Filter certificates"
            placeholder="Filter by user or serial number"
            value={search}
            onInput={(event) => setSearch(event.currentTarget.value)}
          />
        </search>
        {problem && <ErrorMessage>{problem}</ErrorMessage>}
        {shown.length > 0 && (
          <table>
            <thead>
              <tr>
                {['User', 'Serial number', 'Issued', 'Expires', 'Requested by'].map((title) => (
                  <th key={title}>{title}</th>
                ))}
                <th>
                  <span class="visually-hidden">Action</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {shown.map(({ user, serialNumber, issuedAt, notAfter, requestedBy, withdrawn }) => (
                <tr key={serialNumber}>
                  <th scope="row">{user}</th>
                  <td data-label="Serial number">
                    <code>{serialNumber}</code>
                  </td>
                  <td data-label="Issued">{clock(issuedAt, now)}</td>
                  <td data-label="Expires">{clock(notAfter, now)}</td>
                  <td data-label="Requested by">{requestedBy}</td>
                  <td>
                    {withdrawn ? (
                      <span class="badge is-attention">Revoked</span>
                    ) : (
                      <button
                        type="button"
                        class="danger"
                        aria-label={`Revoke ${serialNumber}`}
                        disabled={Boolean(noRevocation)}
                        title={noRevocation}
                        onClick={() => setAction(revokeCertificate(serialNumber, user))}
                      >
                        Revoke
                      </button>
                    )}
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        )}
        {data?.unlistedUntil && (
          <p class="note">
            The record of this tenant was restored, so the list may lack certificates that are valid until{' '}
            {clock(data.unlistedUntil, now)}.
          </p>
        )}
        <p class="note" role="status">
          {data
            ? `Showing ${shown.length.toLocaleString('en')} of ${plural(data.total, 'unexpired certificate')}`
            : !problem && 'Loading…'}
        </p>
      </Panel>
      {action && (
        <TenantActionDialog
          action={action}
          tenant={tenant}
          fields={action.fields?.({ tenant, versions: undefined }) ?? []}
          onDone={() => {
            setAction(undefined);
            changed();
          }}
        />
      )}
    </div>
  );
}
