/** Responses of the console's own server (cli/console). API responses are in types.ts. */
import type {
  DiffDocument,
  HistoryDocument,
  TopDocument,
  UndoPreview,
  UndoResult,
} from '../../client/text/data/documents.ts';
import type { SlowRequests } from '../../client/text/data/slow-requests-document.ts';
import type { FleetRow } from './fleet.ts';

export interface About {
  /** Base URL of the API. */
  readonly url: string;
  readonly region: string;
  /** The deployment is a local cloud, so fault injection is available. */
  readonly isLocal: boolean;
  /** CLI options that select the same deployment in another terminal. */
  readonly flags: readonly string[];
  /** Requests to the API carry the token in NANNY_TOKEN, not an AWS signature. */
  readonly byToken: boolean;
  readonly pricing: Pricing;
}

export interface Pricing {
  /** The Region of the list prices, which may differ from the deployment's Region. */
  readonly region: string;
  readonly sizes: readonly {
    readonly size: string;
    readonly vcpu: number;
    readonly memoryGiB: number;
    /** Fargate compute for one member. */
    readonly usdPerMonth: number;
    /** What a tenant with one member of this size risks, and what three members cost. */
    readonly soleMember: { readonly risk: string; readonly cost: string };
  }[];
}

export interface FleetUpdate {
  /** Send this with the next request to get only the changes. */
  readonly changeToken: string;
  readonly rows: readonly FleetRow[];
  readonly gone: readonly string[];
  /** `rows` is the complete list and replaces all earlier rows. */
  readonly isComplete: boolean;
  /** The first scan of the tenants has not finished yet. */
  readonly isReading: boolean;
  /** The error of the last scan. */
  readonly problem: string | null;
}

/** One line of a graph. Times in seconds since the epoch. */
export interface Series {
  readonly name: string;
  readonly times: readonly number[];
  readonly values: readonly number[];
}

export interface MetricSeries {
  readonly series: readonly Series[];
  /** Why the metrics could not be read. */
  readonly problem: string | null;
}

/** Measurements of the load generator for 250 ms. */
export interface WriterSlice {
  /** ms since the epoch. */
  readonly at: number;
  readonly writes: number;
  /** The median latency. */
  readonly medianMs: number;
  readonly slowestMs: number;
  /** Attempts that failed or timed out. */
  readonly failed: number;
}

/** A period without an acknowledged write. */
export interface Gap {
  readonly from: number;
  readonly ms: number;
  /** The gap is still going on. */
  readonly isOpen: boolean;
}

export interface WriterStatus {
  readonly tenantId: string;
  readonly perSecond: number;
  readonly since: number;
  readonly acknowledged: number;
  /** Writes that failed after all retries. etcd acknowledged none of them. */
  readonly lost: number;
  readonly slices: readonly WriterSlice[];
  readonly gaps: readonly Gap[];
  readonly problem: string | null;
}

export interface Fault {
  readonly what: string;
  readonly target: string;
  readonly how: string;
  readonly since: string;
}

export interface ChaosStatus {
  readonly faults: readonly Fault[];
  readonly writer: WriterStatus | null;
}

export interface ConnectionTexts {
  readonly builtInName: string;
  /** The names in `spec.dnsNames`, which survive a failover. */
  readonly ownNames: readonly string[];
  /** Only with native gRPC. */
  readonly httpEndpoint?: string;
  /** Endpoints with the requested DNS name. */
  readonly dnsEndpoints: readonly string[];
  /** The members' current addresses, which change when members are replaced. */
  readonly memberEndpoints: readonly string[];
  readonly texts: readonly FormatText[];
}

export interface FormatText {
  readonly format: string;
  /** The usual etcd user of such a client. */
  readonly user: string;
  /** What the client needs. Only the CLI makes Kubernetes Secrets. */
  readonly kind: 'certificate' | 'login' | 'secrets';
  /** The settings, unless they depend on the credentials. */
  readonly text?: string;
  readonly warning: string | undefined;
}

export interface ClientOrder {
  readonly user: string;
  readonly ttlSeconds: number;
  /** With a format, the files include the client's settings. */
  readonly format?: string | undefined;
  readonly dnsName?: string | undefined;
  /** For a login. @default the one that this machine has saved for the user, or a new one */
  readonly password?: string | undefined;
}

export interface ClientFiles {
  readonly user: string;
  readonly notAfter: string;
  readonly notes: readonly string[];
  readonly settings?: string;
  readonly files: readonly { readonly name: string; readonly text: string }[];
}

/** The result of each command on tenant data. */
export interface DataResults {
  readonly top: TopDocument;
  readonly slow: SlowRequests;
  readonly history: HistoryDocument;
  readonly value: { readonly base64: string; readonly warnings: readonly string[] };
  readonly diff: DiffDocument;
  readonly preview: UndoPreview;
  readonly undo: UndoResult;
}

export interface ErrorBody {
  readonly code: string;
  readonly message: string;
  readonly problems?: readonly { readonly field: string; readonly message: string }[];
  /** The request may have taken effect despite the error. */
  readonly isUncertain?: boolean;
  /** The tenant has moved, and the message says where to. */
  readonly isMoved?: boolean;
}
