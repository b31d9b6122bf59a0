import { useEffect, useState } from 'preact/hooks';
import { api } from '../client.ts';
import { actionNamed } from '../model/actions.ts';
import { refusalOf } from '../model/requests.ts';
import { serverRoutes } from '../model/server-routes.ts';
import type { TenantDocument } from '../model/types.ts';
import type { ConnectionTexts } from '../model/wire.ts';
import { ActionButton } from './actions.tsx';
import { useCommand } from './dialog.tsx';
import { IssueForm } from './issue.tsx';
import { Code, ErrorMessage, Panel, Refusal } from './parts.tsx';

function adviceFor({ builtInName, ownNames: [offered] }: ConnectionTexts, dnsName: string): string {
  if (dnsName !== '') return `This name survives a failover. It needs a CNAME record for ${builtInName}.`;
  const usual = 'resolves inside the VPC and stays the same when members are replaced.';
  return offered === undefined
    ? `Use this DNS name. It ${usual}`
    : `This name ${usual} It stops working after a failover. To avoid that, choose ${offered}.`;
}

const needs = {
  certificate: 'This client needs a certificate.',
  login:
    'This client uses HTTP, so it needs a certificate without a common name, and a login. Issue them to get its settings.',
  secrets: 'This client reads its credentials from Kubernetes Secrets, which only the CLI creates.',
};

export function Connect({ tenant }: { readonly tenant: TenantDocument }) {
  const { tenantId } = tenant;
  const refusal = refusalOf(tenant, 'connect');
  const [texts, setTexts] = useState<ConnectionTexts & { readonly dnsName: string }>();
  const [format, setFormat] = useState('env');
  /** Empty for the built-in name. */
  const [dnsName, setDnsName] = useState('');
  const [failure, setFailure] = useState<string>();
  const command = useCommand();
  useEffect(() => {
    let isCurrent = true;
    setFailure(undefined);
    if (refusal) return setTexts(undefined);
    api.call(serverRoutes.connection({ tenantId, query: { dnsName } })).then(
      (answer) => isCurrent && setTexts({ ...answer, dnsName }),
      (error: Error) => isCurrent && setFailure(error.message),
    );
    return () => {
      isCurrent = false;
    };
  }, [tenantId, dnsName, refusal]);
  // Until the answer for another name arrives, everything shows the previous one.
  const naming = texts?.dnsName ? ['--dns-name', texts.dnsName] : [];
  const shown = texts?.texts.find((each) => each.format === format);
  if (refusal)
    return (
      <Panel title="Endpoints">
        <Refusal reason={refusal} />
        {tenant.hibernated && (
          <p>
            <ActionButton action={actionNamed('wake')} class="main" />
          </p>
        )}
      </Panel>
    );
  return (
    <div class="connect">
      <Panel title="Endpoints">
        {failure && <ErrorMessage>{failure}</ErrorMessage>}
        {!texts && !failure && <p class="empty">Loading…</p>}
        {texts && (
          <>
            {texts.ownNames.length > 0 && (
              <label class="field">
                <span>DNS name</span>
                <select value={dnsName} onChange={(event) => setDnsName(event.currentTarget.value)}>
                  <option value="">{texts.builtInName} (built in)</option>
                  {texts.ownNames.map((name) => (
                    <option key={name}>{name}</option>
                  ))}
                </select>
              </label>
            )}
            <p>{adviceFor(texts, texts.dnsName)}</p>
            <Code text={texts.dnsEndpoints.join('\n')} what="the endpoint" />
            {texts.httpEndpoint && (
              <>
                <p>
                  That port speaks only gRPC. HTTP clients use this one, with the credentials of their own
                  format, such as curl, patroni or prometheus.
                </p>
                <Code text={texts.httpEndpoint} what="the HTTP endpoint" />
              </>
            )}
            <p>
              These are the members' current addresses. An address stops working when its member is replaced.
            </p>
            <Code text={texts.memberEndpoints.join('\n')} what="the members' addresses" />
          </>
        )}
      </Panel>
      <Panel title="Client configuration">
        {texts && (
          <label class="field">
            <span>Format</span>
            <select value={format} onChange={(event) => setFormat(event.currentTarget.value)}>
              {texts.texts.map((each) => (
                <option key={each.format}>{each.format}</option>
              ))}
            </select>
          </label>
        )}
        {shown && <p>{needs[shown.kind]}</p>}
        {shown?.warning && <p class="invalid">{shown.warning}</p>}
        {shown && shown.kind !== 'secrets' && (
          <IssueForm
            key={`${tenant.id} ${format} ${texts?.dnsName}`}
            tenant={tenant}
            client={shown}
            dnsName={texts?.dnsName ?? ''}
          />
        )}
        <p class="note">With the CLI:</p>
        <Code
          text={command(['connect', tenantId, '--format', format, ...naming, '--out', './etcd'])}
          what="the command"
        />
        <Code text={command(['etcdctl', tenantId, '--', 'member', 'list'])} what="the command" />
      </Panel>
    </div>
  );
}
