/**
 * A FIFO semaphore that limits how many snapshot copies run at once across the groups of a node.
 *
 * Invariants: The number of permits held never exceeds the limit. A waiter starts as soon as a
 * permit is released or becomes preemptible.
 */
export interface Turn {
  /** Calls `run` once the permit is acquired, synchronously if one is free. */
  begin(run: () => void): void;
  /**
   * Keeps the permit only until another copy needs it. The permit is then revoked, and the callback
   * is called.
   */
  offer(taken: () => void): void;
  /** Releases the permit, or stops waiting for it. */
  leave(): void;
}

interface Held {
  run: () => void;
  taken: (() => void) | undefined;
}

export class Turns {
  readonly #atOnceMax: number;
  readonly #running = new Set<Held>();
  /**
   * Bounded by the callers: there is one entry per copy, and a group receives one copy and sends
   * only a few.
   */
  readonly #waiting = new Set<Held>();

  constructor(atOnceMax: number) {
    this.#atOnceMax = atOnceMax;
  }

  /**
   * The number of active copies. Holders of preemptible permits have finished, and are not counted.
   */
  get running(): number {
    return [...this.#running].filter(({ taken }) => taken === undefined).length;
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  turn(): Turn {
    const held: Held = { run: () => undefined, taken: undefined };
    return {
      begin: (run) => {
        held.run = run;
        this.#waiting.add(held);
        this.#next();
      },
      offer: (taken) => {
        held.taken = taken;
        this.#next();
      },
      leave: () => {
        this.#waiting.delete(held);
        if (this.#running.delete(held)) this.#next();
      },
    };
  }

  #next(): void {
    for (const held of this.#waiting) {
      if (this.#running.size >= this.#atOnceMax && !this.#take()) return;
      this.#waiting.delete(held);
      this.#running.add(held);
      held.run();
    }
  }

  #take(): boolean {
    for (const held of this.#running) {
      if (held.taken === undefined) continue;
      this.#running.delete(held);
      held.taken();
      return true;
    }
    return false;
  }
}
