export class Store {
  readonly line: { name: string }[] = [];
  #issued = 0;

  async issue(): Promise<number> {
    return (this.#issued += 1);
  }

  async enter(name: string): Promise<void> {
    this.line.push({ name });
  }
}

/** A later ticket can get into the line first. */
export async function join(store: Store, name: string): Promise<number> {
  const ticket = await store.issue();
  await store.enter(name);
  return ticket;
}
