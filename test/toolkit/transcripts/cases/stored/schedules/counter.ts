import { defineRunningBinding } from 'bisim';

interface Table {
  get(): Promise<number>;
  set(count: number): Promise<void>;
}

/** Its transactions are not isolated, so two of them can lose an update. */
function connect(row: { count: number }) {
  const table: Table = {
    get: async () => row.count,
    set: async (count) => void (row.count = count),
  };
  return { transaction: async (body: (table: Table) => Promise<void>) => body(table) };
}

export const counter = defineRunningBinding({
  name: 'counter',
  start(_constants, _initial, runtime) {
    const row = { count: 0 };
    return { row, store: runtime.interleave(connect(row)) };
  },
  actions: {
    Add: ({ store }) => store.transaction(async (table) => table.set((await table.get()) + 1)),
  },
  observe: ({ row }) => ({ ...row }),
  overlap: { faults: 0 },
});
