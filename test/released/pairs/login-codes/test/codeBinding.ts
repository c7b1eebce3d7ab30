import { defineRunningBinding, type Runtime } from 'bisim';
import { lifetimeMs, useCode, type CodeStore } from '../src/codes.ts';

interface Subject {
  rows: Map<string, number>;
  store: CodeStore;
  runtime: Runtime;
}

export const loginCode = defineRunningBinding<Subject>({
  name: 'loginCode',
  spec: 'specs/Code.tla',
  model: 'specs/Code.cfg',
  deterministic: true,
  hidden: ['fresh'],
  overlap: { caller: [], faults: 0 },
  start(_constants, _initial, runtime) {
    const rows = new Map([['4711', Date.now()]]);
    const store = runtime.interleave({
      issuedAt: async (code: string) => rows.get(code),
      remove: async (code: string) => rows.delete(code),
    });
    return { rows, store, runtime };
  },
  actions: {
    Use: ({ store }) => useCode(store, '4711'),
    Tick: ({ runtime }) => runtime.advance(lifetimeMs),
  },
  observe: ({ rows }) => ({ stored: rows.has('4711') }),
});
