/** This code has the race that docs/bisim/races.md finds and fixes. */
import type { Store } from './store.ts';

export async function buy(store: Store, count: number): Promise<string> {
  const units = await store.read();
  if (units < count) return 'sold out';
  await store.write(units - count);
  return 'sold';
}
