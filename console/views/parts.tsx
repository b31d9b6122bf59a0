import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { callersOf, shortCaller } from '../../client/text/callers.ts';
import { relativeTime } from '../../client/text/spans.ts';
import { withDocsCommand } from '../../contracts/api/docs.ts';
import { type Dot, type Status, statusLabels } from '../model/fleet.ts';
import { plural } from '../model/time.ts';
import { Icon } from './icon.tsx';

export const Badge = ({ status }: { readonly status: Status }) => (
  <span class={`badge is-${status}`}>
    <Icon name={status} />
    {statusLabels[status]}
  </span>
);

const dotLabels = {
  healthy: 'healthy',
  unhealthy: 'unhealthy',
  unknown: 'unknown',
  joining: 'joining',
  leaving: 'leaving',
} as const;

/** One icon per member, ordered by zone, with a text alternative for screen readers. */
export const Dots = ({
  dots,
  memberCount,
}: {
  readonly dots: readonly Dot[];
  readonly memberCount: number;
}) => {
  const healthy = dots.filter(({ is }) => is === 'healthy').length;
  return (
    <span
      class="dots"
      title={dots
        .map(({ zone, is, leader }) => `${zone}: ${dotLabels[is]}${leader ? ', leader' : ''}`)
        .join('\n')}
    >
      <span class="visually-hidden">{`${healthy} of ${plural(memberCount, 'member')} healthy`}</span>
      {dots.map(({ zone, is, leader }, index) => (
        <span key={`${zone}${index}`} class={`dot is-${is}`} aria-hidden="true">
          <Icon name={leader && is === 'healthy' ? 'leader' : is} />
        </span>
      ))}
    </span>
  );
};

/** A relative time, with the exact time in a tooltip. */
export const When = ({ at, now }: { readonly at: string; readonly now: number }) => (
  <time dateTime={at} title={new Date(at).toLocaleString()}>
    {relativeTime(at, now)}
  </time>
);

/** Who requested an operation or caused an event. */
export function Callers({ of }: { readonly of: Parameters<typeof callersOf>[0] }) {
  const callers = callersOf(of);
  if (callers.length === 0) return null;
  return (
    <span class="note" title={callers.join(', ')}>
      by {callers.map(shortCaller).join(', ')}
    </span>
  );
}

export const CopyButton = ({ text, what }: { readonly text: string; readonly what: string }) => {
  const [isDone, setDone] = useState(false);
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    setDone(true);
    setTimeout(() => setDone(false), 1_500);
  };
  return (
    <button type="button" class="quiet" onClick={() => void copy()} aria-label={`Copy ${what}`}>
      <Icon name={isDone ? 'healthy' : 'copy'} />
      <span aria-live="polite">{isDone ? 'Copied' : 'Copy'}</span>
    </button>
  );
};

/** Prevents line breaks after the hyphens of an option such as `--dry-run`. */
const keepOptionsWhole = (text: string) =>
  text
    .split(/(--[a-z-]{1,24})/)
    .map((part, index) => (index % 2 === 0 ? part : <span key={index}>{part}</span>));

/** A command or file content with a Copy button. */
export const Code = ({ text, what }: { readonly text: string; readonly what: string }) => (
  <div class="code">
    {/* biome-ignore lint/a11y/noNoninteractiveTabindex: long content must be scrollable by keyboard */}
    <pre tabIndex={0}>{keepOptionsWhole(text)}</pre>
    <CopyButton text={text} what={what} />
  </div>
);

export const ErrorMessage = ({ children }: { readonly children: ComponentChildren }) => (
  <p class="problem" role="alert">
    <Icon name="attention" />
    <span>{typeof children === 'string' ? withDocsCommand(children) : children}</span>
  </p>
);

/** Why the buttons beside it are disabled. */
export const Refusal = ({ reason }: { readonly reason: string | undefined }) =>
  reason ? (
    <p class="note refusal">
      <b>Not available now.</b> {reason}
    </p>
  ) : null;

export const Panel = (props: {
  readonly title: string;
  readonly class?: string;
  readonly aside?: ComponentChildren;
  readonly children: ComponentChildren;
}) => (
  <section class={`panel ${props.class ?? ''}`} aria-label={props.title}>
    <header>
      <h2>{props.title}</h2>
      {props.aside}
    </header>
    {props.children}
  </section>
);

/** Saves a file without sending it to a server. */
export function saveFile(name: string, content: BlobPart): void {
  const url = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href: url, download: name }).click();
  URL.revokeObjectURL(url);
}
