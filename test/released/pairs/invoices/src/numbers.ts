export interface Store {
  read(): Promise<number>;
  write(last: number): Promise<boolean>;
  advance(from: number): Promise<boolean>;
  openBatch(from: number): Promise<boolean>;
}

const batchSize = 8;

export async function issue(store: Store): Promise<number> {
  for (;;) {
    const last = await store.read();
    const isFull = (last + 1) % batchSize === 0;
    const isTaken = isFull ? await store.openBatch(last) : await store.advance(last);
    if (isTaken) return last + 1;
  }
}
