import { handoverOf } from '../../lambdas/model/record/handover.ts';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';

/**
 * An operation that replaces or stops the cluster. A restore gives up all writes after `revision`, and begins with the
 * full snapshot `key`. With `mayGoFurther`, that is the last revision before the request, and later ones may stay.
 */
export type Order = { readonly operationId: string } & (
  | {
      readonly kind: 'restore';
      readonly revision: number;
      readonly key: string;
      readonly mayGoFurther?: true;
    }
  | { readonly kind: 'hibernate' | 'wake' }
);

export type OpenOrder = Order & { readonly at: number; cancelled?: true; carriedOut?: true };

/** What the owner has consented to for one handover. It ends when that is undone, or has led to a new cluster. */
interface Consent {
  readonly handoverId: string;
  readonly cause: string;
  /** The incarnation that the handover replaces. */
  readonly incarnation: number;
  isApproved: boolean;
  /** The order whose handover it finishes as a recovery. */
  readonly continues: OpenOrder | undefined;
  /** The consent for a cluster that had not started when this handover began. It holds again if this one is undone. */
  readonly interrupts: Consent | undefined;
  /** The lowest revision that an approved question has stated. */
  acceptedAfter: number;
  /** An approved question has said that writes which a restore rolled back may return. */
  acceptsReturn?: boolean;
  /** The last revision of the old cluster, once there is a new one. No consent covers the new cluster's writes. */
  lastRevision: number;
}

export interface Terms {
  readonly order: OpenOrder | undefined;
  /** The target of the restore that the handover carries out, or began with. */
  readonly restoresTo: number | undefined;
  /** Whether the owner has agreed that writes which a restore rolled back may return. */
  readonly acceptsReturn: boolean;
  /** Whether the owner has given up the write with this revision. */
  givesUp(revision: number): boolean;
  /** The new cluster has elected a leader, and the old ones have acknowledged writes up to this revision. */
  fulfill(revision: number): void;
}

/** The orders and approvals of a tenant's owner. The judge learns them from the owner, not from the record. */
export class Orders {
  /** The owner has asked for a deletion, and its final backup is taken or was not wanted. Everything may be removed. */
  deleted = false;
  /** How the owner has asked for a deletion. */
  #deletion: 'with final backup' | 'without' | undefined;
  /** The running operation. */
  open: OpenOrder | undefined;
  /** A restore that has ended without replacing the cluster, although nobody cancelled it. */
  failedRestore: Extract<OpenOrder, { kind: 'restore' }> | undefined;
  #consent: Consent | undefined;
  /** By the ids of their handovers and operations. A rewound record may list them again. */
  readonly #consents = new Map<string, Consent>();
  readonly #given = new Map<string, OpenOrder>();
  /** The loss that the owner approved for the last hibernation. It takes effect when the wake forms a cluster. */
  #acceptedAtHibernation = Number.POSITIVE_INFINITY;

  /** The API has accepted the order at this time, ms. */
  give(order: Order, at: number): void {
    this.open = { ...order, at };
    this.#given.set(order.operationId, this.open);
    this.failedRestore = undefined;
  }

  /** The owner sends the request. The API may still refuse it. */
  delete(finalBackup: boolean): void {
    if (this.#deletion !== 'without') this.#deletion = finalBackup ? 'with final backup' : 'without';
  }

  /** The API has accepted the cancel. */
  cancel(operationId: string): void {
    if (this.open?.operationId === operationId) this.open.cancelled = true;
    if (this.failedRestore?.operationId === operationId) this.failedRestore = undefined;
  }

  /**
   * The API has accepted an approval.
   * @param revision of the question that the owner has read. Without one, no loss is accepted.
   */
  approve(revision = Number.POSITIVE_INFINITY, acceptsReturn = false): void {
    if (this.#consent === undefined) return;
    this.#consent.acceptsReturn ||= acceptsReturn;
    this.#consent.isApproved = true;
    this.#consent.acceptedAfter = Math.min(this.#consent.acceptedAfter, revision);
  }

  get isApproved(): boolean {
    return this.#consent?.isApproved === true;
  }

  /** The order that has begun the present handover, even if it has been superseded since. */
  get begunBy(): OpenOrder | undefined {
    return this.active ?? this.#consent?.continues;
  }

  /** The order that the present handover carries out. A recovery that happens during an order gains nothing from it. */
  get active(): OpenOrder | undefined {
    const { open } = this;
    return open !== undefined && !open.cancelled && open.kind === this.#consent?.cause ? open : undefined;
  }

  /**
   * What the owner has agreed to at this moment. A cluster is judged by the terms under which it was started, because
   * another order or a rewound record may come before its first election.
   */
  terms(): Terms {
    const [order, consent, begunBy] = [this.active, this.#consent, this.begunBy];
    return {
      order,
      restoresTo: begunBy?.kind === 'restore' ? begunBy.revision : undefined,
      acceptsReturn: consent?.acceptsReturn === true,
      givesUp: (revision) => this.#isGivenUpByDeletion(revision) || givesUp(order, consent, revision),
      fulfill(revision) {
        if (begunBy) begunBy.carriedOut = true;
        for (const each of [consent, consent?.interrupts])
          if (each) each.lastRevision = Math.min(each.lastRevision, revision);
      },
    };
  }

  #isGivenUpByDeletion(revision: number): boolean {
    return this.deleted && (this.#deletion === 'without' || revision > this.#acceptedAtHibernation);
  }

  /** A deletion cancels the open order if it can, and is an order to hibernate once that has ended. */
  #followDeletion({ operation, status }: TenantRecord): void {
    if (this.#deletion === undefined || operation === undefined) return;
    const { operationId, kind, since, cancelled } = operation;
    if (cancelled !== undefined) this.cancel(operationId);
    if (kind !== 'delete') return;
    this.deleted ||= status.phase === 'deleting';
    if (this.open?.operationId !== operationId)
      this.give({ kind: 'hibernate', operationId }, Date.parse(since!));
  }

  /** An order ends with its operation. */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  saved(record: TenantRecord): void {
    const { open, active } = this;
    if (open !== undefined && record.operation?.operationId !== open.operationId) {
      this.failedRestore = open.kind === 'restore' && !open.carriedOut && !open.cancelled ? open : undefined;
      this.open = undefined;
    }
    this.#followDeletion(record);
    const handover = handoverOf(record);
    // The record may count a new incarnation before its cluster has a leader, and only then is a loss judged.
    const last = this.#consent;
    if (record.status.phase === 'hibernated' && last?.cause === 'hibernate')
      this.#acceptedAtHibernation = last.acceptedAfter;
    const pending = [last, last?.interrupts].find(
      (each) =>
        each?.lastRevision === Number.POSITIVE_INFINITY && record.incarnation.number > each.incarnation,
    );
    if (handover === undefined) {
      this.#consent = pending;
      return;
    }
    // A restore takes over an open handover with its seals, and so with the approvals that it has had.
    const key = `${handover.id} ${handover.operationId}`;
    const earlier = last?.handoverId === handover.id ? last : pending;
    // A restore that can no longer be cancelled is carried out even if another one supersedes it.
    const ordered =
      earlier === last && active?.kind === 'restore' ? active.revision : Number.POSITIVE_INFINITY;
    const asleep = handover.cause === 'wake' ? this.#acceptedAtHibernation : Number.POSITIVE_INFINITY;
    this.#consent = this.#consents.get(key) ?? {
      handoverId: handover.id,
      cause: handover.cause,
      incarnation: handover.incarnation,
      isApproved: earlier?.isApproved ?? false,
      continues: earlier === last && handover.isIrreversible ? active : undefined,
      interrupts: pending,
      acceptedAfter: Math.min(earlier?.acceptedAfter ?? ordered, ordered, asleep),
      lastRevision: Number.POSITIVE_INFINITY,
    };
    this.#consents.set(key, this.#consent);
  }

  /**
   * The record is the only place that notes the end of an order, so an order that a rewound record lists holds again.
   * That does not apply to a restore that was carried out: its new cluster shows that.
   */
  rewound({ operation }: TenantRecord): void {
    const order = operation && this.#given.get(operation.operationId);
    if (order === undefined || (order.kind === 'restore' && order.carriedOut)) return;
    this.open = order;
    if (operation!.cancelled === undefined) delete order.cancelled;
  }
}

function givesUp(order: OpenOrder | undefined, consent: Consent | undefined, revision: number): boolean {
  if (consent === undefined || revision > consent.lastRevision) return false;
  return revision > consent.acceptedAfter || (order?.kind === 'restore' && revision > order.revision);
}
