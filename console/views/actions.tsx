import { useState } from 'preact/hooks';
import { isDisruptive } from '../../lambdas/text/disruptive.ts';
import { type Action, type ActionTab, actionsOn } from '../model/actions.ts';
import { refusalOf } from '../model/requests.ts';
import type { TenantDocument, Versions } from '../model/types.ts';
import { TenantActionDialog } from './dialog.tsx';
import { Refusal } from './parts.tsx';

/** A tab's actions on the tenant. After an action, the overview opens to show its progress. */
export function Actions({
  tab,
  tenant,
  versions,
  onChanged,
}: {
  readonly tab: ActionTab;
  readonly tenant: TenantDocument;
  readonly versions?: Versions | undefined;
  readonly onChanged: () => void;
}) {
  const [action, setAction] = useState<Action>();
  return (
    <>
      <ul class="actions">
        {actionsOn(tab, tenant).map((each) => {
          const refusal = each.request && refusalOf(tenant, each.request);
          return (
            <li key={each.id}>
              <button
                type="button"
                class={isDisruptive(each.id) ? 'danger' : ''}
                disabled={Boolean(refusal)}
                onClick={() => setAction(each)}
              >
                {each.title}
              </button>
              {refusal ? <Refusal reason={refusal} /> : <p>{each.description}</p>}
            </li>
          );
        })}
      </ul>
      {action && (
        <TenantActionDialog
          action={action}
          tenant={tenant}
          fields={action.fields?.({ tenant, versions }) ?? []}
          onDone={(isDone) => {
            setAction(undefined);
            if (isDone) {
              location.hash = `#/${tenant.tenantId}`;
              onChanged();
            }
          }}
        />
      )}
    </>
  );
}
