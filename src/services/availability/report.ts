/**
 * The availability reports of endpoints, clients and canaries (synthetic clients), and the limits
 * on their size. A report holds batches, one per reporting interval, and a batch holds a row of
 * request counts for each table.
 */
import type { Counts } from './counts.ts';

/** The HTTP path at which the control plane accepts reports. */
export const reportsPage = '/reports';
/** The `X-Amz-Target` with which clients send their reports to an endpoint. */
export const reportTarget = 'Triad_1.ReportAvailability';

/** The interval between a client's reports. */
export const clientReportMs = 10_000;

export const tableNamePattern = /^[\w.-]{3,255}$/;
/** The limit for one report, which keeps it below a megabyte even with the longest table names. */
export const rowsMax = 2_000;
export const batchesMax = 360;
/** Batches that could not be delivered for this long are dropped. */
export const ageMsMax = 3_600_000;
export const reasonLengthMax = 200;
export const regionsMax = 100;

/** Sanitizes a reason, because it is shown in terminals. */
export const toPrintable = (reason: string): string =>
  reason.replace(/[^ -~]/g, '?').slice(0, reasonLengthMax);

export interface Row extends Counts {
  /** The table's name, or `wholeService`. */
  readonly table: string;
}

export interface Batch {
  /**
   * Increases with each batch of a reporter, so that a batch that arrives twice is counted once.
   */
  readonly number: number;
  /** An age instead of a timestamp, so that the clocks of two machines are never compared. */
  readonly ageMs: number;
  readonly rows: readonly Row[];
}

export interface Report {
  /** A name that is unique to one run of a process. */
  readonly reporter: string;
  readonly batches: readonly Batch[];
}

export interface CanaryReport extends Report {
  readonly by: 'canary';
  readonly zone: string;
  /** The reason for the canary's last failure. */
  readonly why: string;
  /** Whether this is the final report before an orderly shutdown. */
  readonly isLast: boolean;
}

/** Another region of a global table, which an endpoint cannot reach or keep up to date. */
export interface RegionProblem {
  readonly region: string;
  /** The replication lag of the table that is furthest behind. */
  readonly lagMs: number;
  /** Why the region is unreachable; absent if it only lags. */
  readonly why?: string | undefined;
}

interface EndpointReport extends Report {
  readonly by: 'endpoint';
  readonly regions?: readonly RegionProblem[] | undefined;
}

/**
 * A report as the control plane receives it; `by` is the kind of sender. A client's report is
 * validated and forwarded by an endpoint.
 */
export type SentReport = EndpointReport | (Report & { readonly by: 'client' }) | CanaryReport;
