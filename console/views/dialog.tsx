import { createContext } from 'preact';
import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import { withQuery } from '../../client/api/request.ts';
import { isDisruptive } from '../../client/text/disruptive.ts';
import type { ApiError } from '../client.ts';
import { type Action, type Plan, refusalFor, type Values } from '../model/actions.ts';
import { commandLine } from '../model/command.ts';
import { changedValues, type Field, problemOf } from '../model/fields.ts';
import { inFormWords, problemAt, withoutOptions } from '../model/form-errors.ts';
import { conditionText } from '../model/message.ts';
import { resultText } from '../model/result.ts';
import { asReviewed, type Review } from '../model/review.ts';
import { describeSizes, soleMemberNoticeOf } from '../model/sizes.ts';
import type { TenantDocument } from '../model/types.ts';
import type { About } from '../model/wire.ts';
import { useAction } from '../use-action.ts';
import { useReview } from '../use-review.ts';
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

/** The API's plan of the change. It stays in view above the buttons. */
function PlanView({
  review,
  fields,
}: {
  readonly review: Review | undefined;
  readonly fields: readonly Field[];
}) {
  const { changes = [], notes = [], warnings = [] } = review ?? { notes: ['Planning the change…'] };
  const paragraphs = (texts: readonly string[]) =>
    texts.map((text) => <p key={text}>{withoutOptions(text, fields)}</p>);
  return (
    <section class="plan" aria-label="Plan" aria-live="polite">
      {warnings.length > 0 && <div class="attention">{paragraphs(warnings)}</div>}
      {changes.map((text) => (
        <p key={text}>
          <b>{text}</b>
        </p>
      ))}
      {paragraphs(notes)}
    </section>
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
  const [typed, setTyped] = useState<{ readonly text: string; readonly ifPlan?: string | undefined }>();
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
  const isUnchanged = needsChange === true && Object.keys(values).every((key) => key === 'fast');
  const isFilledIn =
    !isUnchanged &&
    fields.every(
      (field) => !problemOf(field, given[field.name] ?? (field.value === undefined ? '' : undefined)),
    );
  const wanted = plan(values);
  const wish =
    isFilledIn && !refusal && wanted.wish
      ? { ...wanted.wish, query: { ...(tenant && { ifId: tenant.id }) } }
      : undefined;
  const { review, refusal: refused, refresh } = useReview(wish);
  useEffect(() => error && refresh(), [error]);
  const planned = review ? asReviewed(wanted, review) : wanted;
  const toType = review?.needsConfirmation ? wish?.tenantId : name;
  // A confirmation counts only for the plan that was shown.
  const confirmation = typed && typed.ifPlan === review?.ifPlan ? typed.text : '';
  const pricing = useContext(AboutContext)?.pricing;
  const consequence = notice?.(values) ?? soleMemberNoticeOf(pricing, fields, given, tenant?.spec.size);
  const isComplete =
    isFilledIn && (review || !wanted.wish) && (toType === undefined || confirmation === toType);
  const submit = (event: Event) => {
    event.preventDefault();
    run.submit({
      title,
      call: withQuery(planned.call, { ifId: tenant?.id }),
      fields,
      describe: (reply) => resultText(title, planned, reply),
      onDone: () => onDone(true, values),
    });
  };
  // The tenant and the plan may already show the effect of a pending request.
  const isEditing = !run.isPending;
  return (
    <dialog ref={ref} aria-label={title} onClose={() => onDone(false, {})}>
      <form onSubmit={submit}>
        <h2>{title}</h2>
        <div class="dialog-body">
          <p>{description}</p>
          <fieldset class="inputs" disabled={run.isPending}>
            <Fields
              fields={fields}
              values={given}
              onChange={setGiven}
              problems={(refused ?? error)?.problems}
            />
          </fieldset>
          {consequence && isEditing && (
            <div class="attention" role="status">
              <p>{consequence}</p>
            </div>
          )}
          <p class="note">Equivalent CLI command:</p>
          <Code text={command(planned.words)} what="the command" />
        </div>
        {wish && isEditing && !refused && <PlanView review={review} fields={fields} />}
        {toType !== undefined && (
          <label class="field confirmation">
            <span>
              To confirm, type <b>{toType}</b>
            </span>
            <input
              // Otherwise the dialog would focus its first field.
              autofocus={name !== undefined}
              disabled={run.isPending}
              value={confirmation}
              autocomplete="off"
              spellcheck={false}
              onInput={(event) => setTyped({ text: event.currentTarget.value, ifPlan: review?.ifPlan })}
            />
          </label>
        )}
        {refused && isEditing && refused.message !== error?.message && (
          <ErrorMessage>{inFormWords(refused, fields)}</ErrorMessage>
        )}
        <Outcome of={run} />
        {refusal && run.state.is === 'idle' && <ErrorMessage>{refusal}</ErrorMessage>}
        <footer>
          <button type="button" onClick={() => ref.current?.close()}>
            {run.isPending ? 'Close' : title.startsWith('Cancel') ? 'Keep running' : 'Cancel'}
          </button>
          <button
            type="submit"
            class={toType === undefined && !review?.warnings.length ? 'main' : 'main danger'}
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
      notice={() => action.notice?.(tenant) ?? null}
      tenant={tenant}
      refusal={refusalFor(tenant, action)}
      onDone={onDone}
    />
  );
}
