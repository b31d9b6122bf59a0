import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { isConnectionError, onConnection } from './client.ts';
import { nextDelay, type PollInterval } from './model/polling.ts';
import { type Route, routeOf } from './model/route.ts';

export interface Polled<T> {
  readonly data: T | undefined;
  /** The error of the last request. A lost connection is reported in the page header instead. */
  readonly problem: string | undefined;
  /** Polls immediately, for example after the user has changed something. */
  refresh(): void;
}

/**
 * Polls less often while nothing changes, and not at all while the page is hidden.
 * @param key identifies the resource: polling restarts when it changes
 */
export function usePoll<T>(key: string, read: () => Promise<T>, interval: PollInterval): Polled<T> {
  const [state, setState] = useState<{ key: string; data?: T; problem?: string }>({ key });
  const reader = useRef(read);
  reader.current = read;
  const pollNow = useRef(() => {});
  const { minMs, maxMs } = interval;
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let delay = minMs;
    let text = '';
    let isStopped = false;
    let isReading = false;
    // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
    async function poll(): Promise<void> {
      clearTimeout(timer);
      if (isReading || isStopped) return;
      if (document.hidden) return;
      isReading = true;
      try {
        const data = await reader.current();
        if (isStopped) return;
        const now = JSON.stringify(data);
        delay = nextDelay({ minMs, maxMs }, delay, now === text ? 'same' : 'changed');
        if (now !== text) setState({ key, data });
        text = now;
      } catch (error) {
        if (isStopped) return;
        const lost = isConnectionError(error);
        delay = nextDelay({ minMs, maxMs }, delay, lost ? 'lost' : 'same');
        text = '';
        if (!lost)
          setState((last) => ({ ...(last.key === key && last), key, problem: (error as Error).message }));
      } finally {
        isReading = false;
      }
      timer = setTimeout(poll, delay);
    }
    pollNow.current = () => {
      delay = minMs;
      void poll();
    };
    const onVisibilityChange = () => void poll();
    document.addEventListener('visibilitychange', onVisibilityChange);
    void poll();
    return () => {
      isStopped = true;
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', onVisibilityChange);
    };
  }, [key, minMs, maxMs]);
  const refresh = useCallback(() => pollNow.current(), []);
  const isCurrent = state.key === key;
  return {
    data: isCurrent ? state.data : undefined,
    problem: isCurrent ? state.problem : undefined,
    refresh,
  };
}

const debounceMs = 400;

/** The text once it has stopped changing, and undefined until then. */
export function useSettled(text: string | undefined): string | undefined {
  const [settled, setSettled] = useState<string>();
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), debounceMs);
    return () => clearTimeout(timer);
  }, [text]);
  return settled === text ? text : undefined;
}

/** The current time, for ages and durations. */
export function useNow(everyMs = 1_000): number {
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), everyMs);
    return () => clearInterval(timer);
  }, [everyMs]);
  return now;
}

/** Since when the console's server or the deployment has not responded. */
export function useLostSince(): number | undefined {
  const [lostSince, setLostSince] = useState<number>();
  useEffect(() => onConnection(setLostSince), []);
  return lostSince;
}

export function useRoute(): Route {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const onChange = () => setHash(location.hash);
    addEventListener('hashchange', onChange);
    return () => removeEventListener('hashchange', onChange);
  }, []);
  return routeOf(hash);
}

/** Tracks an element's width and height. */
export function useSize<E extends Element>() {
  const ref = useRef<E>(null);
  const [size, setSize] = useState({ width: 0, height: 0 });
  useEffect(() => {
    if (ref.current === null) return;
    const observer = new ResizeObserver(([entry]) => {
      if (entry) setSize({ width: entry.contentRect.width, height: entry.contentRect.height });
    });
    observer.observe(ref.current);
    return () => observer.disconnect();
  }, []);
  return { ref, ...size };
}
