import { useState } from 'preact/hooks';
import { withoutOptions } from '../model/form-errors.ts';
import { refusalOf } from '../model/requests.ts';
import { serverRoutes } from '../model/server-routes.ts';
import { clock } from '../model/time.ts';
import type { TenantDocument } from '../model/types.ts';
import type { ClientFiles, FormatText } from '../model/wire.ts';
import { useAction } from '../use-action.ts';
import { TextField } from './data-parts.tsx';
import { Outcome } from './outcome.tsx';
import { Code, Refusal, saveFile } from './parts.tsx';

const day = 86_400;
const lifetimes = [
  ['1 day', day],
  ['30 days', 30 * day],
  ['1 year', 365 * day],
] as const;

const fields = [
  { name: 'user', label: 'User' },
  { name: 'ttlSeconds', label: 'Valid for' },
  { name: 'password', label: 'Password', flag: '--password-file' },
];

/** Issues a client's credentials and, for a format, the settings that belong to them. */
export function IssueForm(props: {
  readonly tenant: TenantDocument;
  readonly client?: FormatText;
  readonly dnsName?: string;
  readonly onIssued?: () => void;
}) {
  const { tenant, client, dnsName, onIssued = () => {} } = props;
  const [{ tenantId }, format] = [tenant, client?.format];
  const refusal = refusalOf(tenant, 'issue');
  const [user, setUser] = useState(client?.user ?? 'client');
  const [ttlSeconds, setTtl] = useState<number>(day);
  const [password, setPassword] = useState('');
  const run = useAction<ClientFiles>(`issue ${tenant.id} ${format} ${dnsName}`);
  // The form stays disabled while the page holds a key, so that a second click cannot replace it.
  const issued = run.state.is === 'done' ? run.state.answer : undefined;
  const settings = issued?.settings ?? client?.text;
  const issue = (event: Event) => {
    event.preventDefault();
    const body = { user: user.trim(), ttlSeconds, format, ...(dnsName && { dnsName }), password };
    const place = format ? `with the format ${format} on the Connect` : 'on the Certificates';
    run.submit({
      title: 'Issue a client certificate',
      call: serverRoutes.issueClient({ tenantId, body }),
      fields,
      describe: () => `The certificate is issued. Download it ${place} tab of "${tenantId}".`,
      showsResult: true,
      onDone: onIssued,
    });
  };
  return (
    <>
      <form class="inline" onSubmit={issue}>
        <fieldset class="inputs" disabled={run.isPending}>
          <TextField label="User" value={user} isRequired onInput={setUser} />
          {client?.kind === 'login' && (
            <label class="field">
              <span>Password</span>
              <input
                type="password"
                autocomplete="new-password"
                placeholder="generated"
                value={password}
                onInput={(event) => setPassword(event.currentTarget.value)}
              />
            </label>
          )}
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
            files now{format && ', and run the client in their folder'}. The private key was generated on this
            machine and is not saved anywhere. {withoutOptions(issued.notes.join(' '), fields)}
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
      {settings && <Code text={settings.trimEnd()} what="the configuration" />}
    </>
  );
}
