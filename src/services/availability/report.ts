/** What endpoints, clients and canaries tell of the requests that they have seen, and its bounds. */
import type { Counts } from './counts.ts';

/** Where the control plane takes reports. */
export const reportsPage = '/reports';
/** The `X-Amz-Target` by which clients give theirs to an endpoint. */
export const reportTarget = 'Triad_1.ReportAvailability';

export const tableName = /^[\w.-]{3,255}$/;
/** Of one report; with the longest names it stays below a megabyte. */
export const rowsMax = 2_000;
export const batchesMax = 360;
/** What could not be told for so long is dropped. */
export const ageMsMax = 3_600_000;
export const whyLengthMax = 200;
export const regionsMax = 100;

/** Reasons are shown in terminals. */
export const printable = (why: string): string =>
  why.replace(/[^ -~]/g, '?').slice(0, whyLengthMax);

export interface Row extends Counts {
  /** Its name, or `wholeService`. */
  readonly table: string;
}

export interface Batch {
  /** Counts up for each reporter: a batch that comes twice counts once. */
  readonly number: number;
  /** Clocks of two machines are never compared. */
  readonly ageMs: number;
  readonly rows: readonly Row[];
}

export interface Report {
  /** Another one for each run of a process. */
  readonly reporter: string;
  readonly batches: readonly Batch[];
}

export interface CanaryReport extends Report {
  readonly by: 'canary';
  readonly zone: string;
  /** Of its last failure. */
  readonly why: string;
  /** It was asked to end. */
  readonly isLast: boolean;
}

/** Another region of a global table, which an endpoint cannot reach or keep up to date. */
export interface RegionTrouble {
  readonly region: string;
  /** Of the table that is furthest behind. */
  readonly lagMs: number;
  /** Why it is unreachable; absent if it only lags. */
  readonly why?: string | undefined;
}

interface EndpointReport extends Report {
  readonly by: 'endpoint';
  readonly regions?: readonly RegionTrouble[] | undefined;
}

/** As the control plane gets it. That of a client has come through an endpoint, which has checked it. */
export type SentReport = EndpointReport | (Report & { readonly by: 'client' }) | CanaryReport;
