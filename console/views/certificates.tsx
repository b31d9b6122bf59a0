import { useState } from 'preact/hooks';
import { api } from '../client.ts';
import { usePoll } from '../hooks.ts';
import { type Action, dismissExpiry, revokeCertificate } from '../model/actions.ts';
import { refusalOf } from '../model/requests.ts';
import { serverRoutes } from '../model/server-routes.ts';
import { clock, plural } from '../model/time.ts';
import { containsWords } from '../model/timeline.ts';
import type { TenantDocument } from '../model/types.ts';
import type { ClientFiles } from '../model/wire.ts';
import { useAction } from '../use-action.ts';
import { TenantActionDialog } from './dialog.tsx';
import { Outcome } from './outcome.tsx';
import { Code, ErrorMessage, Panel, Refusal, saveFile } from './parts.tsx';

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
      <IssueForm key={tenant.id} tenant={tenant} onIssued={changed} />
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

const day = 86_400;
const lifetimes = [
  ['1 day', day],
  ['30 days', 30 * day],
  ['1 year', 365 * day],
] as const;

function IssueForm({ tenant, onIssued }: { readonly tenant: TenantDocument; readonly onIssued: () => void }) {
  const { tenantId } = tenant;
  const refusal = refusalOf(tenant, 'issue');
  const [user, setUser] = useState('client');
  const [ttlSeconds, setTtl] = useState<number>(day);
  const run = useAction<ClientFiles>(`issue ${tenant.id}`);
  // The form stays disabled while the page holds a key, so that a second click cannot replace it.
  const issued = run.state.is === 'done' ? run.state.answer : undefined;
  const issue = (event: Event) => {
    event.preventDefault();
    run.submit({
      title: 'Issue a client certificate',
      call: serverRoutes.issueClient({ tenantId, body: { user: user.trim(), ttlSeconds } }),
      fields: [
        { name: 'user', label: 'User' },
        { name: 'ttlSeconds', label: 'Valid for' },
      ],
      describe: () => `The certificate is issued. Download it on the Certificates tab of "${tenantId}".`,
      showsResult: true,
      onDone: onIssued,
    });
  };
  return (
    <Panel title="Issue a client certificate">
      <form class="inline" onSubmit={issue}>
        <fieldset class="inputs" disabled={run.isPending}>
          <label class="field">
            <span>User</span>
            <input value={user} required onInput={(event) => setUser(event.currentTarget.value)} />
          </label>
          <label class="field">
            <span>Valid for</span>
            <select value={ttlSeconds} onChange={(event) => setTtl(Number(event.currentTarget.value))}>
              {lifetimes.map(([title, seconds]) => (
                <option key={title} value={seconds}>
                  {title}
                </option>
              ))}
            </select>
          </label>
          <button type="submit" class="main" disabled={Boolean(refusal) || Boolean(issued)}>
            Issue
          </button>
        </fieldset>
      </form>
      <Refusal reason={refusal} />
      <Outcome of={run} doing="Issuing the certificate" />
      {issued && (
        <div class="issued" role="status">
          <p>
            Issued for <b>{issued.user}</b>, valid until {clock(issued.notAfter, Date.now())}. Download the
            files now. The private key was generated on this machine and is not saved anywhere.
          </p>
          <p class="files">
            {issued.files.map(({ name, text }) => (
              <button key={name} type="button" onClick={() => saveFile(name, text)}>
                {name}
              </button>
            ))}
            <button type="button" class="quiet" onClick={() => run.reset()}>
              Issue another
            </button>
          </p>
        </div>
      )}
    </Panel>
  );
}
