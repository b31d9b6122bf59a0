import type { ComponentChildren } from 'preact';
import { useContext } from 'preact/hooks';
import { shortTime } from '../../client/text/spans.ts';
import { withStepNames } from '../../contracts/api/wording/steps.ts';
import { commandLine, withFlags } from '../model/command.ts';
import { asSentence, conditionText } from '../model/message.ts';
import type { Service } from '../model/summary/service.ts';
import type { Summary } from '../model/summary/summary.ts';
import type { Todo } from '../model/summary/todos.ts';
import { currentOperation, type Work } from '../model/summary/work.ts';
import { expectedMs } from '../model/tenant.ts';
import { clock } from '../model/time.ts';
import type { TenantDetails } from '../model/types.ts';
import { ActionButton } from './actions.tsx';
import { AboutContext } from './dialog.tsx';
import { Icon, type IconName } from './icon.tsx';
import { Code, When } from './parts.tsx';

type State = Service['state'] | Work['state'] | Todo['urgency'];

const icons: Readonly<Partial<Record<State, IconName>>> = {
  serving: 'healthy',
  'at-risk': 'attention',
  down: 'unavailable',
  unknown: 'unknown',
  running: 'updating',
  waiting: 'waiting',
  now: 'attention',
  soon: 'attention',
};

const Question = (props: {
  readonly text: string;
  readonly state: State;
  readonly children: ComponentChildren;
}) => (
  <section class={`is-${props.state}`} aria-label={props.text}>
    <h2>{props.text}</h2>
    {props.children}
  </section>
);

const Verdict = ({ state, title }: { readonly state: State; readonly title: string }) => (
  <p class={`verdict is-${state}`} aria-live="polite">
    {icons[state] && <Icon name={icons[state]} />}
    {title}
  </p>
);

export function Answers(props: {
  readonly summary: Summary;
  readonly details: TenantDetails;
  readonly now: number;
}) {
  const { summary, details, now } = props;
  const { service, work, todos } = summary;
  return (
    <div class="answers">
      <Question text="Does it serve?" state={service.state}>
        <Verdict {...service} />
        <p>{conditionText(service.text, now)}</p>
        {service.since && (
          <p class="note">
            Since {clock(service.since, now)} (<When at={service.since} now={now} />)
          </p>
        )}
      </Question>
      <Question text="What is being done?" state={work.state}>
        <Verdict {...work} />
        {work.lines.map((line) => (
          <p key={line}>{conditionText(withStepNames(line), now)}</p>
        ))}
        {work.state === 'running' && <Progress details={details} now={now} />}
      </Question>
      <Question text="What must I do?" state={todos[0]?.urgency ?? 'idle'}>
        {todos.length === 0 && <Verdict state="idle" title="Nothing" />}
        {todos.length === 0 && work.state === 'running' && <p>The work continues without you.</p>}
        {todos.map((todo, index) => (
          <TodoItem key={`${todo.title}${index}`} todo={todo} now={now} />
        ))}
      </Question>
    </div>
  );
}

function Progress({ details, now }: { readonly details: TenantDetails; readonly now: number }) {
  const operation = currentOperation(details);
  if (operation === undefined) return null;
  const elapsed = Math.max(0, now - Date.parse(operation.createdAt));
  const expected = expectedMs(operation.kind, details.operations);
  return (
    <>
      {expected !== undefined && elapsed < expected && (
        <progress value={elapsed} max={expected} aria-label="Estimated progress" />
      )}
      <p class="note">
        Running for {shortTime(elapsed)}
        {expected !== undefined && `, usually takes ${shortTime(expected)}`}
      </p>
    </>
  );
}

function TodoItem({ todo, now }: { readonly todo: Todo; readonly now: number }) {
  const { urgency, title, text, action, button, link, command, runbooks = [] } = todo;
  const flags = useContext(AboutContext)?.flags ?? [];
  return (
    <div class="todo" role={urgency === 'optional' ? undefined : 'alert'}>
      <Verdict state={urgency} title={title} />
      {text && <p>{conditionText(asSentence(withStepNames(text)), now)}</p>}
      {command && !action && <Code text={withFlags(command, flags)} what="the command" />}
      {runbooks.map((name) => (
        <p key={name} class="note">
          Runbook: <code>{commandLine(['docs', `runbooks/${name}`])}</code>
        </p>
      ))}
      {link && <a href={link.href}>{link.text}</a>}
      {action && (
        <ActionButton
          action={action}
          class={urgency === 'now' || action.id === 'wake' ? 'main' : ''}
          text={button}
        />
      )}
    </div>
  );
}
