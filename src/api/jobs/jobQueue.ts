/**
 * Long jobs of an endpoint, a few at a time. What must hold: they begin in the order in which they were found due,
 * so that one that has failed comes after all that have waited meanwhile.
 */

/** Each may have a copy of one group in a temporary folder, an incremental export two. */
const runningMax = 4;

export class JobQueue {
  readonly #running = new Set<string>();
  readonly #waiting = new Map<string, () => Promise<void>>();

  has(name: string): boolean {
    return this.#running.has(name) || this.#waiting.has(name);
  }

  /** Does nothing where it is there already. `work` never rejects, and may find that it has been done meanwhile. */
  add(name: string, work: () => Promise<void>): void {
    if (this.has(name)) return;
    this.#waiting.set(name, work);
    this.#next();
  }

  #next(): void {
    for (const [name, work] of this.#waiting) {
      if (this.#running.size >= runningMax) return;
      this.#waiting.delete(name);
      this.#running.add(name);
      const end = (): void => {
        this.#running.delete(name);
        this.#next();
      };
      work().then(end, end);
    }
  }
}
