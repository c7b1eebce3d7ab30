import { defineRunningBinding } from 'bisim';
import { issue, type Store } from '../src/numbers.ts';

class FakeStore implements Store {
  last = 0;

  async read(): Promise<number> {
    return this.last;
  }

  async write(last: number): Promise<boolean> {
    this.last = last;
    return true;
  }

  async advance(from: number): Promise<boolean> {
    return this.last === from && this.write(from + 1);
  }

  async openBatch(from: number): Promise<boolean> {
    return this.advance(from);
  }
}

export const numbers = defineRunningBinding<FakeStore>({
  name: 'numbers',
  spec: 'specs/Numbers.tla',
  model: 'specs/Numbers.cfg',
  deterministic: true,
  overlap: { caller: 't', faults: 1, recovers: true },
  start: (_constants, _initial, runtime) => runtime.interleave(new FakeStore()),
  actions: { Issue: (store) => issue(store) },
  observe: ({ last }) => ({ last }),
});
