export class Store {
  sold = 0;

  async read(): Promise<number> {
    return this.sold;
  }

  async write(sold: number): Promise<void> {
    this.sold = sold;
  }
}

/** Two overlapping calls lose an update. */
export async function buyTicket(store: Store): Promise<boolean> {
  const sold = await store.read();
  if (sold < 0) throw new Error('impossible: a negative count');
  if (sold === 2) return false;
  await store.write(sold + 1);
  return true;
}
