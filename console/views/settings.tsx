import { useContext, useEffect } from 'preact/hooks';
import { api } from '../client.ts';
import { usePoll } from '../hooks.ts';
import { refusalFor } from '../model/actions.ts';
import { settingSections } from '../model/setting-sections.ts';
import { describeSizes } from '../model/sizes.ts';
import type { TenantDocument } from '../model/types.ts';
import { ActionButton } from './actions.tsx';
import { AboutContext } from './dialog.tsx';
import { Panel } from './parts.tsx';

export function Settings({ tenant }: { readonly tenant: TenantDocument }) {
  const pricing = useContext(AboutContext)?.pricing;
  const { members, size } = tenant.spec;
  const { tenantId, generation } = tenant;
  const { data: users, refresh } = usePoll(`users ${tenantId}`, () => api.call('getUsers', { tenantId }), {
    minMs: 2_000,
    maxMs: 15_000,
  });
  // Each change of the users raises the generation.
  useEffect(refresh, [generation]);
  const sections = settingSections(tenant, users, pricing && describeSizes(pricing, members).labels[size]);
  return (
    <div class="settings">
      {sections.map(({ title, isDangerous, rows }) => {
        const refusals = rows.flatMap(({ action }) => (action && refusalFor(tenant, action)) ?? []);
        return (
          <Panel key={title} title={title} class={isDangerous ? 'is-dangerous' : ''}>
            {refusals.length > 0 && (
              <p class="note">
                <b>Some actions are not available now.</b> {[...new Set(refusals)].join(' ')}
              </p>
            )}
            <dl>
              {rows.map(({ name, text, action, removal }) => (
                <div key={name}>
                  <dt>{name}</dt>
                  <dd>{text}</dd>
                  {action && (
                    <dd class="buttons">
                      {removal && <ActionButton action={removal} text="Remove" class="danger" />}
                      <ActionButton action={action} text={action.title.split(' ')[0]} />
                    </dd>
                  )}
                </div>
              ))}
            </dl>
          </Panel>
        );
      })}
    </div>
  );
}
