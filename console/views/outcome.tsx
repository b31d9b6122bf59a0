import { useEffect, useRef, useState } from 'preact/hooks';
import { withDocsCommand } from '../../contracts/api/docs.ts';
import { dismiss, type Notice, onNotices } from '../notices.ts';
import type { ActionRun } from '../use-action.ts';
import { Icon } from './icon.tsx';
import { ErrorMessage } from './parts.tsx';

/** A form is disabled while it waits, which takes the focus away. This is where the user continues after a failure. */
function nextControl(outcome: HTMLElement): HTMLElement {
  const form = outcome.closest('form, section');
  const inputs = form?.querySelector('small.invalid')?.parentElement ?? form;
  return (
    outcome.querySelector('button') ??
    inputs?.querySelector<HTMLElement>('input:enabled, select:enabled') ??
    outcome
  );
}

/** Says that an action is busy, was refused, or has an unknown outcome, and scrolls into view to do so. */
export function Outcome<T>({ of: run, doing }: { readonly of: ActionRun<T>; readonly doing?: string }) {
  const { state } = run;
  const ref = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (ref.current === null) return;
    if (state.is !== 'busy') nextControl(ref.current).focus({ preventScroll: true });
    ref.current.scrollIntoView({ block: 'nearest' });
  }, [state]);
  if (state.is === 'idle' || state.is === 'done') return null;
  return (
    <div class="outcome" ref={ref} tabIndex={-1}>
      {state.is === 'busy' && (
        <p class="pending" role="status">
          <Icon name="updating" /> {doing || 'Waiting for the answer'}…
        </p>
      )}
      {state.is === 'refused' && <ErrorMessage>{state.text}</ErrorMessage>}
      {state.is === 'unknown' && (
        <div class="attention" role="alert">
          <p>
            <b>The outcome is unknown.</b> Send the request again to find out. It takes effect only once.{' '}
            <small>{state.text}</small>
          </p>
          <button type="button" class="main" onClick={() => run.repeat()}>
            Send again
          </button>
        </div>
      )}
    </div>
  );
}

export function Notices() {
  const [notices, setNotices] = useState<readonly Notice[]>([]);
  useEffect(() => onNotices(setNotices), []);
  return (
    <section class="notices" aria-label="Results" aria-live="polite">
      {notices.map((notice, index) => (
        <p key={index} class={`is-${notice.kind}`}>
          <Icon name={notice.kind === 'done' ? 'healthy' : 'attention'} />
          <span>{withDocsCommand(notice.text)}</span>
          {notice.kind !== 'done' && (
            <button type="button" class="quiet" onClick={() => dismiss(notice)}>
              Dismiss
            </button>
          )}
        </p>
      ))}
    </section>
  );
}
