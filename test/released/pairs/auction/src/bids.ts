import type { Cell } from '#storage';

export async function bid(price: Cell<number>, amount: number): Promise<string> {
  for (;;) {
    const highest = await price.read();
    if (amount <= highest) return 'too low';
    if (await price.swap(highest, amount)) return 'accepted';
  }
}
