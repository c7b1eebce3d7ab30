interface Transaction {
  read(): Promise<number>;
  write(count: number): Promise<void>;
}

/** A store with optimistic transactions, which rejects the later of two that overlap. */
export class Store {
  count = 0;
  #version = 0;

  async transaction(body: (transaction: Transaction) => Promise<boolean>): Promise<boolean> {
    const version = this.#version;
    let { count } = this;
    const result = await body({
      read: async () => count,
      write: async (written) => void (count = written),
    });
    if (!result) return false;
    if (version !== this.#version) throw new Error('conflict');
    this.count = count;
    this.#version += 1;
    return true;
  }
}

export function update(store: Store, change: (n: number) => number | undefined): Promise<boolean> {
  return store.transaction(async (transaction) => {
    const count = change(await transaction.read());
    if (count === undefined) return false;
    await transaction.write(count);
    return true;
  });
}
