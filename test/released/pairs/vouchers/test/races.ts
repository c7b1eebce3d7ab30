import assert from 'node:assert';
import { defineRunningBinding } from 'bisim';
import { Reason, redeem } from '../src/index.js';

class Store {
  readonly owners = new Map<string, string>();

  async owner(code: string): Promise<string | undefined> {
    return this.owners.get(code);
  }

  async assign(code: string, user: string): Promise<boolean> {
    this.owners.set(code, user);
    return true;
  }

  async claim(code: string, user: string): Promise<boolean> {
    return !this.owners.has(code) && this.assign(code, user);
  }
}

export const races = defineRunningBinding<Store>({
  name: 'vouchers',
  overlap: { caller: 'user', faults: 1, recovers: true },
  async start(_constants, _initial, runtime) {
    assert.equal(await redeem(new Store(), 'X', 'ann'), Reason.Malformed);
    return runtime.interleave(new Store());
  },
  actions: { Redeem: (store, { user }: { user: string }) => redeem(store, 'XMAS', user) },
  args: { Redeem: { user: ['ann', 'bob'] } },
  observe: (store) => ({ owner: store.owners.get('XMAS') ?? null }),
});
