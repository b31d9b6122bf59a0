import type { Operation } from '../../model/operation.ts';

export interface PendingEvent {
  readonly tenantId: string;
  readonly operationId: string;
  readonly dueAt: string;
}

/** The operations that have ended and have no event yet. `putOperation` adds each in the write that ends it. */
export interface PendingEvents {
  /** Oldest first, eventually consistent. */
  due(now: Date, limit: number): Promise<PendingEvent[]>;
  /** Hides the entry until that time. @returns undefined if another caller was first */
  claim(event: PendingEvent, until: Date): Promise<PendingEvent | undefined>;
  /** An operation may be closed more than once, for example after a crash. */
  wasPublished(operation: Operation): Promise<boolean>;
  notePublished(operation: Operation): Promise<void>;
  /** Does nothing if the operation has been written again since the claim. */
  remove(claimed: PendingEvent): Promise<void>;
}

export interface EventSink {
  publish(source: string, type: string, detail: object): Promise<void>;
}
