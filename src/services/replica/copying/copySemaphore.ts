/**
 * A FIFO semaphore that limits how many snapshot copies run at once across the groups of a node.
 * A copy releases its permit while its source has not begun to answer, so that groups without a
 * source do not hold up the others. Once the source answers, that copy comes first.
 *
 * Invariants: The number of permits held never exceeds the limit. A waiter starts as soon as a
 * permit is released or becomes preemptible.
 */
export interface Permit {
  /** Calls `run` once the permit is acquired, synchronously if one is free. */
  acquire(run: () => void): void;
  /** Returns true if the permit is held, or was free and is held now. */
  tryAcquire(): boolean;
  /**
   * Lets another copy take this permit when it needs one. The permit is then revoked, and
   * `onPreempted` is called.
   */
  allowPreemption(onPreempted: () => void): void;
  /** Releases the permit, or stops waiting for it. */
  release(): void;
}

interface Holder {
  run: () => void;
  hasRun: boolean;
  onPreempted: (() => void) | undefined;
}

export class CopySemaphore {
  readonly #limit: number;
  readonly #running = new Set<Holder>();
  /**
   * The queue needs no limit of its own: it has one entry per copy, and each group receives at most
   * one copy and sends only a few.
   */
  readonly #waiting = new Set<Holder>();
  /** The copies that have held their permit before. */
  readonly #resuming = new Set<Holder>();

  constructor(limit: number) {
    this.#limit = limit;
  }

  /**
   * The number of active copies. Holders of preemptible permits have finished, and are not counted.
   */
  get running(): number {
    return [...this.#running].filter(({ onPreempted }) => onPreempted === undefined).length;
  }

  get waiting(): number {
    return this.#waiting.size + this.#resuming.size;
  }

  createPermit(): Permit {
    const holder: Holder = { run: () => undefined, hasRun: false, onPreempted: undefined };
    return {
      acquire: (run) => {
        holder.run = run;
        (holder.hasRun ? this.#resuming : this.#waiting).add(holder);
        this.#startWaiters();
      },
      tryAcquire: () => {
        if (this.#running.size < this.#limit) this.#running.add(holder);
        return this.#running.has(holder);
      },
      allowPreemption: (onPreempted) => {
        holder.onPreempted = onPreempted;
        this.#startWaiters();
      },
      release: () => {
        this.#waiting.delete(holder);
        this.#resuming.delete(holder);
        if (this.#running.delete(holder)) this.#startWaiters();
      },
    };
  }

  #startWaiters(): void {
    for (const queue of [this.#resuming, this.#waiting]) {
      for (const holder of queue) {
        if (this.#running.size >= this.#limit && !this.#preempt()) return;
        queue.delete(holder);
        this.#running.add(holder);
        holder.hasRun = true;
        holder.run();
      }
    }
  }

  #preempt(): boolean {
    for (const holder of this.#running) {
      if (holder.onPreempted === undefined) continue;
      this.#running.delete(holder);
      holder.onPreempted();
      return true;
    }
    return false;
  }
}
