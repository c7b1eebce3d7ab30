export class Store {
  seated = new Set();

  async has(guest) {
    return this.seated.has(guest);
  }

  /** Returns the new row, unless there is one already. */
  async insert(guest) {
    if (this.seated.has(guest)) return undefined;
    this.seated.add(guest);
    return { guest };
  }

  async remove(guest) {
    return this.seated.delete(guest);
  }
}

export async function enter(store, guest) {
  if (await store.has(guest)) return false;
  const row = await store.insert(guest);
  return row !== undefined;
}
