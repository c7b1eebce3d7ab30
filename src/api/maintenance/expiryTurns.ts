/**
 * Decides when a table is due for a TTL scan.
 *
 * Invariant: once an endpoint has observed a table, it does not compare its clock with another
 * endpoint's. A change of `lookedMs` only signals that some endpoint has started a scan.
 */
import type { Table } from '../table/table.ts';

/** The interval between two scans of a table. */
const everyMs = 60_000;
/** Bounds the number of tracked tables. An evicted table may be scanned too early once. */
const tablesMax = 10_000;

interface Seen {
  /** The start time of the latest scan, as stored in the table's metadata. */
  readonly lookedMs: number;
  /** When this endpoint first observed that value, by its own wall clock. */
  readonly sinceMs: number;
}

export class ExpiryTurns {
  /** By table ID. */
  readonly #seen = new Map<string, Seen>();

  isDue({ id, timeToLive }: Table, nowMs: number): boolean {
    if (timeToLive === undefined) return false;
    const { lookedMs } = timeToLive;
    const before = this.#seen.get(id);
    if (before?.lookedMs !== lookedMs) {
      // A newly started endpoint trusts the stored time instead of waiting a full interval, because
      // it may not run for that long.
      this.#note(id, { lookedMs, sinceMs: before === undefined ? lookedMs : nowMs });
    }
    // The clock may have been set back.
    return lookedMs === 0 || Math.abs(nowMs - this.#seen.get(id)!.sinceMs) >= everyMs;
  }

  /** Records that this endpoint has started a scan and stored `lookedMs`. */
  begun(id: string, lookedMs: number): void {
    this.#note(id, { lookedMs, sinceMs: lookedMs });
  }

  #note(id: string, seen: Seen): void {
    this.#seen.delete(id);
    this.#seen.set(id, seen);
    if (this.#seen.size > tablesMax) this.#seen.delete(this.#seen.keys().next().value!);
  }
}
