import { createContext } from 'preact';
import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import { withQuery } from '../../client/api/request.ts';
import { cutOffNotices, usersNotice } from '../../client/text/cut-off.ts';
import { isDisruptive } from '../../client/text/disruptive.ts';
import { type ApiError, api } from '../client.ts';
import { usePoll } from '../hooks.ts';
import { type Action, type Plan, refusalFor, type Values } from '../model/actions.ts';
import { commandLine } from '../model/command.ts';
import { changedValues, type Field, problemOf } from '../model/fields.ts';
import { problemAt } from '../model/form-errors.ts';
import { conditionText } from '../model/message.ts';
import { resultText } from '../model/result.ts';
import { describeSizes, soleMemberNoticeOf } from '../model/sizes.ts';
import type { TenantDocument } from '../model/types.ts';
import type { About } from '../model/wire.ts';
import { useAction } from '../use-action.ts';
import { Outcome } from './outcome.tsx';
import { Code, ErrorMessage } from './parts.tsx';

export const AboutContext = createContext<About | undefined>(undefined);

/** Returns a function that formats CLI commands for this deployment. */
export function useCommand(): (words: readonly string[]) => string {
  const about = useContext(AboutContext);
  return (words) => commandLine(words, about?.flags);
}

interface FieldsProps {
  readonly fields: readonly Field[];
  readonly values: Values;
  readonly onChange: (values: Values) => void;
  readonly problems?: ApiError['problems'] | undefined;
}

const Input = ({ field, onInput }: { readonly field: Field; readonly onInput: (text: string) => void }) =>
  field.kind === 'number' ? (
    <input
      type="number"
      min={0}
      required={field.isRequired}
      value={field.value}
      onInput={(event) => onInput(event.currentTarget.value)}
    />
  ) : (
    <input
      value={field.value}
      required={field.isRequired || field.pattern !== undefined}
      placeholder={field.placeholder}
      pattern={field.pattern}
      title={
        field.pattern &&
        '2 to 39 lowercase letters, digits or hyphens, starting with a letter and not ending with a hyphen'
      }
      onInput={(event) => onInput(event.currentTarget.value)}
    />
  );

export function Fields({ fields, values, onChange, problems = [] }: FieldsProps) {
  const pricing = useContext(AboutContext)?.pricing;
  const sizesFor = ({ members }: Field) =>
    members !== undefined && pricing ? describeSizes(pricing, Number(values.members ?? members)) : undefined;
  return (
    <>
      {fields.map((field) => {
        const { name, label, kind, options = [], cautions = {}, value = '' } = field;
        const current = values[name] ?? value;
        const set = (text: string) => onChange({ ...values, [name]: text });
        const invalid = problemOf(field, values[name]) ?? problemAt(field, fields, problems);
        const sizes = sizesFor(field);
        const caution =
          Object.hasOwn(cautions, current) &&
          `This version is ${cautions[current]!.mark}: ${cautions[current]!.text}.`;
        const hint = caution || (sizes?.hint ?? field.hint);
        if (kind === 'check')
          return (
            <label key={name} class="check">
              <input
                type="checkbox"
                checked={current === 'true'}
                onChange={(event) => set(String(event.currentTarget.checked))}
              />
              {label}
            </label>
          );
        return (
          // biome-ignore lint/a11y/noLabelWithoutControl: the control is in Input
          <label key={name} class="field">
            <span>{label}</span>
            {kind === 'choice' ? (
              <select value={current} onChange={(event) => set(event.currentTarget.value)}>
                {[...new Set([...options, ...(current === '' ? [] : [current])])].map((option) => (
                  <option key={option} value={option}>
                    {sizes?.labels[option] ?? option}
                    {cautions[option] && ` (${cautions[option].mark})`}
                  </option>
                ))}
              </select>
            ) : (
              <Input field={{ ...field, value: current }} onInput={set} />
            )}
            {hint && <small>{hint}</small>}
            {invalid && <small class="invalid">{invalid}</small>}
          </label>
        );
      })}
    </>
  );
}

function CutOff({ tenantId, notices }: { readonly tenantId: string; readonly notices: readonly string[] }) {
  const { data } = usePoll(`users ${tenantId}`, () => api.call('listCredentials', { tenantId }), {
    minMs: 30_000,
    maxMs: 60_000,
  });
  return (
    <div class="attention" role="alert">
      <p>
        <b>This change cuts off clients.</b>{' '}
        {[...notices, ...usersNotice(data?.certificates ?? [])].join(' ')}
      </p>
    </div>
  );
}

export interface DialogProps {
  readonly title: string;
  readonly description: string;
  /** The user must type this name to confirm. */
  readonly name?: string | undefined;
  readonly fields: readonly Field[];
  readonly needsChange?: boolean | undefined;
  readonly plan: (values: Values) => Plan;
  /** A consequence of the chosen values, shown below the fields. */
  readonly notice?: (values: Values) => string | null;
  /** The existing tenant. The request names its ID, so that it cannot reach a new tenant of the same name. */
  readonly tenant?: TenantDocument | undefined;
  /** Set if the tenant has stopped accepting the request since the dialog opened. */
  readonly refusal?: string | undefined;
  /** A field that is added once the request was refused with this code. */
  readonly fieldAfter?: { readonly code: string; readonly field: Field };
  /** Gets the values that were sent. */
  readonly onDone: (isDone: boolean, values: Values) => void;
}

/** Describes an action, collects its settings and shows the equivalent CLI command. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
export function ActionDialog({
  title,
  description,
  name,
  fields: usual,
  fieldAfter,
  needsChange,
  plan,
  notice,
  tenant,
  refusal,
  onDone,
}: DialogProps) {
  const [given, setGiven] = useState<Values>({});
  const [typed, setTyped] = useState('');
  const run = useAction();
  const error = run.state.is === 'refused' ? run.state.error : undefined;
  const hasAdded = fieldAfter && (error?.code === fieldAfter.code || fieldAfter.field.name in given);
  const fields = hasAdded ? [...usual, fieldAfter.field] : usual;
  const ref = useRef<HTMLDialogElement>(null);
  const command = useCommand();
  useEffect(() => {
    ref.current?.showModal();
    // The browser would focus the body of a dialog that is tall enough to scroll.
    if (name === undefined) ref.current?.querySelector<HTMLElement>('input, select')?.focus();
  }, []);
  const values = changedValues(fields, given);
  const planned = plan(values);
  const { call, words } = planned;
  const { spec: wanted } = (call.body ?? {}) as { spec?: object };
  const cutOff = tenant && wanted ? cutOffNotices(tenant.tenantId, tenant.spec, wanted) : [];
  const pricing = useContext(AboutContext)?.pricing;
  const consequence = notice?.(values) ?? soleMemberNoticeOf(pricing, fields, given, tenant?.spec.size);
  const isUnchanged = needsChange === true && Object.keys(values).every((key) => key === 'fast');
  const isValid = fields.every((field) => problemOf(field, given[field.name]) === undefined);
  const isComplete = isValid && !isUnchanged && (name === undefined || typed === name);
  const submit = (event: Event) => {
    event.preventDefault();
    run.submit({
      title,
      call: withQuery(call, { ifId: tenant?.id }),
      fields,
      describe: (reply) => resultText(title, planned, reply),
      onDone: () => onDone(true, values),
    });
  };
  return (
    <dialog ref={ref} aria-label={title} onClose={() => onDone(false, {})}>
      <form onSubmit={submit}>
        <h2>{title}</h2>
        <div class="dialog-body">
          <p>{description}</p>
          <fieldset class="inputs" disabled={run.isPending}>
            <Fields fields={fields} values={given} onChange={setGiven} problems={error?.problems} />
          </fieldset>
          {/* The tenant may already show the effect of a pending request. */}
          {consequence && !run.isPending && (
            <div class="attention" role="status">
              <p>{consequence}</p>
            </div>
          )}
          {name !== undefined && (
            <label class="field">
              <span>
                To confirm, type <b>{name}</b>
              </span>
              <input
                // Otherwise the dialog would focus its first field.
                autofocus
                disabled={run.isPending}
                value={typed}
                autocomplete="off"
                spellcheck={false}
                onInput={(event) => setTyped(event.currentTarget.value)}
              />
            </label>
          )}
          <p class="note">Equivalent CLI command:</p>
          <Code text={command(words)} what="the command" />
        </div>
        {tenant && cutOff.length > 0 && <CutOff tenantId={tenant.tenantId} notices={cutOff} />}
        <Outcome of={run} />
        {refusal && run.state.is === 'idle' && <ErrorMessage>{refusal}</ErrorMessage>}
        <footer>
          <button type="button" onClick={() => ref.current?.close()}>
            {run.isPending ? 'Close' : title.startsWith('Cancel') ? 'Keep running' : 'Cancel'}
          </button>
          <button
            type="submit"
            class={name === undefined && cutOff.length === 0 ? 'main' : 'main danger'}
            disabled={run.isPending || Boolean(refusal) || !isComplete}
          >
            {title.startsWith('Edit') ? 'Save' : title}
          </button>
        </footer>
      </form>
    </dialog>
  );
}

/** The dialog for an action on an existing tenant. */
export function TenantActionDialog(props: {
  readonly action: Action;
  readonly tenant: TenantDocument;
  readonly fields: readonly Field[];
  readonly onDone: (isDone: boolean) => void;
}) {
  const { action, tenant, fields, onDone } = props;
  return (
    <ActionDialog
      title={action.title}
      description={conditionText(action.description, Date.now())}
      name={isDisruptive(action.id) ? tenant.tenantId : undefined}
      fields={fields}
      needsChange={action.needsChange}
      plan={(values) => action.plan(tenant.tenantId, values)}
      notice={(values) => action.notice?.(values, tenant) ?? null}
      tenant={tenant}
      refusal={refusalFor(tenant, action)}
      onDone={onDone}
    />
  );
}
