import { stateOf } from '../../client/text/operations.ts';
import { shortTime } from '../../client/text/spans.ts';
import { withoutCaller, withoutQuestion } from '../../contracts/wire/released-texts.ts';
import { cancelOperation } from '../model/actions.ts';
import { messageText } from '../model/message.ts';
import { kindTitle, stepTitle } from '../model/tenant.ts';
import type { OperationStep, TenantDetails } from '../model/types.ts';
import { ActionButton } from './actions.tsx';
import { Icon, type IconName } from './icon.tsx';
import { Callers, Panel, When } from './parts.tsx';

const icons: Readonly<Record<OperationStep['outcome'] | ReturnType<typeof stateOf>, IconName>> = {
  pending: 'waiting',
  running: 'updating',
  done: 'healthy',
  succeeded: 'healthy',
  failed: 'unhealthy',
  refused: 'attention',
  cancelled: 'leaving',
};

/** The open operations and the last that have ended, each on one line that opens to its steps. */
export function Operations({ tenant, operations, now }: TenantDetails & { readonly now: number }) {
  const open = operations.filter(({ endedAt }) => endedAt === undefined);
  const ended = operations.filter(({ endedAt }) => endedAt !== undefined).slice(0, open.length > 0 ? 2 : 4);
  if (operations.length === 0) return null;
  return (
    <Panel title="Operations">
      {[...open, ...ended].map((operation) => {
        const { operationId, kind, createdAt, endedAt, message, steps } = operation;
        const state = stateOf(operation);
        return (
          <div key={operationId} class="operation">
            <details>
              <summary>
                <Icon name={icons[state]} /> <b>{kindTitle(kind)}</b>{' '}
                {endedAt ? state : state === 'pending' ? 'requested' : 'began'}{' '}
                <When at={endedAt ?? createdAt} now={now} />{' '}
                {endedAt && <small>(took {shortTime(Date.parse(endedAt) - Date.parse(createdAt))})</small>}
              </summary>
              <p>
                {message !== steps.at(-1)?.detail &&
                  messageText(withoutQuestion(withoutCaller(message, operation)))}{' '}
                <Callers of={operation} />
              </p>
              <Steps steps={steps} now={now} />
            </details>
            {endedAt === undefined && operationId !== tenant.remediation?.operationId && (
              <ActionButton action={cancelOperation(operationId, kind)} class="quiet" text="Cancel" />
            )}
          </div>
        );
      })}
    </Panel>
  );
}

const Steps = ({ steps, now }: { readonly steps: readonly OperationStep[]; readonly now: number }) => (
  <ol class="steps">
    {steps.slice(-12).map(({ name, detail, startedAt, endedAt, outcome }) => (
      <li key={`${startedAt}${name}`}>
        <Icon name={icons[outcome]} />
        <span>
          {stepTitle(name)}
          {detail && <small> {messageText(withoutQuestion(detail))}</small>}
        </span>
        <small>{shortTime((endedAt ? Date.parse(endedAt) : now) - Date.parse(startedAt))}</small>
      </li>
    ))}
  </ol>
);
