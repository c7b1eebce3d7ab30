/**
 * The virtual time that the requests to a store have taken. The code sees it on its clock, but it
 * brings no timer nearer, so the steps of a schedule are the same with and without it.
 */

/** The least that gives consecutive requests distinct timestamps. */
const assumedRequestMs = 1;

export class RequestTime {
  elapsedMs = 0;
  /** Whether the binding has left the duration of a request open. */
  isUndeclared = false;
  /** The duration of such a request. Undefined outside a schedule, where it takes no time. */
  #defaultMs: number | undefined;

  /** What `start` has written is older than the first call. */
  beginSchedule(timesRequests: boolean): void {
    this.#defaultMs = timesRequests ? assumedRequestMs : 0;
    if (this.isUndeclared) this.elapsedMs += this.#defaultMs;
  }

  add(declaredMs: number | undefined, isOfCall: boolean): void {
    // Runs of the same calls are observed at different points, and must still agree.
    if (this.#defaultMs !== undefined && !isOfCall) return;
    this.isUndeclared ||= declaredMs === undefined;
    this.elapsedMs += declaredMs ?? this.#defaultMs ?? 0;
  }
}
