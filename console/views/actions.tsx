import { type ComponentChildren, createContext } from 'preact';
import { useContext, useEffect, useState } from 'preact/hooks';
import { isDisruptive } from '../../client/text/disruptive.ts';
import { api } from '../client.ts';
import { type Action, backupActions, refusalFor } from '../model/actions.ts';
import { type Tab, tenantLink } from '../model/route.ts';
import type { TenantDocument, Versions } from '../model/types.ts';
import { TenantActionDialog } from './dialog.tsx';
import { Refusal } from './parts.tsx';

/** Its top says what is being done. */
export function showOverview(tenantId: string): void {
  location.hash = tenantLink(tenantId);
  scrollTo(0, 0);
}

const ActionContext = createContext<{
  readonly tenant?: TenantDocument | undefined;
  readonly open?: (action: Action) => void;
}>({});

/**
 * Shows the dialog of any `ActionButton` inside it, so that the dialog stays open if its button disappears. After an
 * action, the Overview opens to show its progress.
 */
export function ActionHost(props: {
  readonly tenant: TenantDocument | undefined;
  readonly tab: Tab;
  readonly onChanged: () => void;
  readonly children: ComponentChildren;
}) {
  const { tenant, tab, onChanged, children } = props;
  const [action, open] = useState<Action>();
  const [versions, setVersions] = useState<Versions>();
  useEffect(() => {
    if (tab === 'settings') api.call('getVersions').then(setVersions, () => {});
  }, [tab]);
  return (
    <ActionContext.Provider value={{ tenant, open }}>
      {children}
      {tenant && action && (
        <TenantActionDialog
          action={action}
          tenant={tenant}
          fields={action.fields?.({ tenant, versions }) ?? []}
          onDone={(isDone) => {
            open(undefined);
            if (isDone && !action.staysOnTab) showOverview(tenant.tenantId);
            onChanged();
          }}
        />
      )}
    </ActionContext.Provider>
  );
}

/** Disabled, with the reason in its tooltip, while the tenant would refuse the action. */
export function ActionButton(props: {
  readonly action: Action;
  /** @default the title of the action */
  readonly text?: string | undefined;
  readonly class?: string;
}) {
  const { action, text = action.title } = props;
  const { tenant, open } = useContext(ActionContext);
  const refusal = refusalFor(tenant, action);
  return (
    <button
      type="button"
      class={props.class ?? (isDisruptive(action.id) ? 'danger' : '')}
      disabled={Boolean(refusal)}
      title={refusal}
      // Tells apart the buttons that show only the verb.
      aria-label={action.title.startsWith(`${text} `) ? action.title : undefined}
      onClick={() => open?.(action)}
    >
      {text}
    </button>
  );
}

export const BackupActions = ({ tenant }: { readonly tenant: TenantDocument }) => (
  <ul class="actions">
    {backupActions.map((action) => {
      const refusal = refusalFor(tenant, action);
      return (
        <li key={action.id}>
          <ActionButton action={action} />
          {refusal ? <Refusal reason={refusal} /> : <p>{action.description}</p>}
        </li>
      );
    })}
  </ul>
);
