/** The verdict of a report, or of one of its rows. */
export type ReportVerdict = 'ok' | 'violation' | 'error' | 'unknown' | 'skipped' | 'interrupted';

export interface Status {
  readonly kind: ReportVerdict;
  /** The kind, or a more exact text such as "ok, sampled". */
  readonly verdict: string;
}
