/**
 * Whether this machine's clocks agree about how much time has passed. The clock that leases are
 * counted by stands still while a machine is suspended, and the wall clock does not: what it is ahead
 * by afterwards has passed without this node. What must hold: after a longer jump than the drift that
 * leases reckon with, whoever looks is told before he trusts a lease. A wall clock that is set, by
 * hand or by a time server, looks the same and is taken for it.
 *
 * The boot clock costs 260 times more to read and also stops in paused VMs.
 */

/** Two clocks that tell whole milliseconds, read one after the other, may seem to differ by this. */
const readMs = 4;
/** A process that is held up between two readings learns little: it reads again, so often. */
const readingsMax = 8;

export interface ClockJumpsOptions {
  readonly nowMs: () => number;
  readonly wallMs: () => number;
  readonly leaseMs: number;
  /** By how much clocks may drift apart during one lease. */
  readonly driftMs: number;
}

interface Reading {
  readonly nowMs: number;
  /** How far the wall clock is ahead. */
  readonly aheadMs: number;
}

export class ClockJumps {
  readonly #o: ClockJumpsOptions;
  #last: Reading;
  #skippedMs = 0;

  constructor(o: ClockJumpsOptions) {
    this.#o = o;
    this.#last = this.#read();
  }

  #read(): Reading {
    const { nowMs, wallMs } = this.#o;
    let before = nowMs();
    for (let readings = 1; ; readings += 1) {
      const wall = wallMs();
      const after = nowMs();
      if (after - before <= 1 || readings === readingsMax) {
        return { nowMs: after, aheadMs: wall - after };
      }
      before = after;
    }
  }

  /** Whether time has passed, since the last look, that one of the clocks does not know of. */
  look(): boolean {
    const reading = this.#read();
    const jumpMs = reading.aheadMs - this.#last.aheadMs;
    const { leaseMs, driftMs } = this.#o;
    // A lease may lie across two of the times that are looked at.
    const jumped = Math.abs(jumpMs) > Math.max(readMs, driftMs / 2);
    if (jumped) this.#skippedMs += Math.max(0, jumpMs);
    // Clocks that run unevenly drift apart by and by.
    if (jumped || reading.nowMs >= this.#last.nowMs + leaseMs) this.#last = reading;
    return jumped;
  }

  /** The time that passed unnoticed. */
  get skippedMs(): number {
    return this.#skippedMs;
  }

  /** All time that has passed since some start: by this requests expire. */
  get passedMs(): number {
    return this.#o.nowMs() + this.#skippedMs;
  }
}
