/** Serializes asynchronous work per group. Different groups do not wait for each other. */
export class ByGroup {
  readonly #last = new Map<number, Promise<void>>();

  inTurn<T>(group: number, work: () => Promise<T>): Promise<T> {
    const before = this.#last.get(group) ?? Promise.resolve();
    const done = before.then(work);
    const settle = (): void => {
      if (this.#last.get(group) === settled) this.#last.delete(group);
    };
    const settled = done.then(settle, settle);
    this.#last.set(group, settled);
    return done;
  }
}
