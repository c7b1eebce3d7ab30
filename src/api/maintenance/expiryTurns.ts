/**
 * When a table is due to be looked through for items whose time is over. What must hold: once an endpoint has
 * seen a table, it compares its clock with no other one's: `lookedMs` only tells that somebody has begun.
 */
import type { Table } from '../table/table.ts';

/** A table is looked through so often. */
const everyMs = 60_000;
/** One that is forgotten may be looked through once too early. */
const tablesMax = 10_000;

interface Seen {
  readonly lookedMs: number;
  /** When that was first seen, by the wall clock of this endpoint. */
  readonly sinceMs: number;
}

export class ExpiryTurns {
  /** By the ids of tables. */
  readonly #seen = new Map<string, Seen>();

  isDue({ id, timeToLive }: Table, nowMs: number): boolean {
    if (timeToLive === undefined) return false;
    const { lookedMs } = timeToLive;
    const before = this.#seen.get(id);
    if (before?.lookedMs !== lookedMs) {
      // An endpoint that has just begun must not wait a whole turn: it may never live so long.
      this.#note(id, { lookedMs, sinceMs: before === undefined ? lookedMs : nowMs });
    }
    // The clock may have been set back.
    return lookedMs === 0 || Math.abs(nowMs - this.#seen.get(id)!.sinceMs) >= everyMs;
  }

  /** This endpoint has begun a look, and written so. */
  begun(id: string, lookedMs: number): void {
    this.#note(id, { lookedMs, sinceMs: lookedMs });
  }

  #note(id: string, seen: Seen): void {
    this.#seen.delete(id);
    this.#seen.set(id, seen);
    if (this.#seen.size > tablesMax) this.#seen.delete(this.#seen.keys().next().value!);
  }
}
