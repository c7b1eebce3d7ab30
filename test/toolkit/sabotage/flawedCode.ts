/** Small systems, each with one bug that its command detects unless the check is sabotaged. */
import type { Binding, Cluster, RunningBinding } from '../../../conformance/index.ts';

export const stockSpec = String.raw`---- MODULE Stock ----
EXTENDS Naturals
CONSTANT Clients, Capacity
ASSUME Capacity \in Nat
VARIABLES stock, sold
Init == stock = Capacity /\ sold = 0
Buy(c) == stock > 0 /\ stock' = stock - 1 /\ sold' = sold + 1
Restock == stock = 0 /\ stock' = Capacity /\ sold' = 0
Next == Restock \/ \E c \in Clients : Buy(c)
Spec == Init /\ [][Next]_<<stock, sold>>
Balanced == stock \in Nat /\ sold \in Nat /\ stock + sold = Capacity
====
`;

export const stockCfg = [
  'SPECIFICATION Spec',
  'CONSTANT Clients = {"a", "b"}',
  'CONSTANT Capacity = 2',
  'INVARIANT Balanced',
];

const model = { name: 'stock', spec: 'specs/Stock.tla', model: 'specs/Stock.cfg' };

interface Row {
  stock: number;
  sold: number;
}

/** Forgets to count the last sale. */
export const pure: Binding<Row> = {
  ...model,
  init: () => ({ stock: 2, sold: 0 }),
  view: ({ stock, sold }) => ({ stock, sold }),
  actions: {
    Buy: ({ stock }) => (stock > 0 ? { stock: stock - 1, sold: 1 } : undefined),
    Restock: ({ stock }) => (stock === 0 ? { stock: 2, sold: 0 } : undefined),
  },
};

function storeOf(row: Row) {
  return {
    read: () => Promise.resolve({ ...row }),
    write: (next: Row) => Promise.resolve(void Object.assign(row, next)),
  };
}

interface Shop {
  readonly row: Row;
  readonly store: ReturnType<typeof storeOf>;
}

/** Loses an update between its read and its write. */
export function running(isStoreWrapped = true): RunningBinding<Shop> {
  return {
    ...model,
    deterministic: true,
    overlap: { caller: 'c' },
    start(_constants, _initial, runtime) {
      const row = { stock: 2, sold: 0 };
      return { row, store: isStoreWrapped ? runtime.interleave(storeOf(row)) : storeOf(row) };
    },
    actions: {
      async Buy({ store }) {
        const { stock, sold } = await store.read();
        if (stock > 0) await store.write({ stock: stock - 1, sold: sold + 1 });
        return stock > 0;
      },
      async Restock({ store }) {
        const { stock } = await store.read();
        if (stock === 0) await store.write({ stock: 2, sold: 0 });
        return stock === 0;
      },
    },
    observe: ({ row }) => ({ ...row }),
  };
}

interface Replica {
  readonly applied: number[];
  readonly broadcast: (value: number) => void;
}

/** Each node applies writes in the order in which it happens to hear of them. */
export const cluster: Cluster<Replica, number> = {
  name: 'gossip',
  nodes: 2,
  network: 'fifo',
  rules: 'log',
  restarts: false,
  start: ({ peers, send }) => ({
    applied: [],
    broadcast: (value) => peers.forEach((peer) => send(peer, value)),
  }),
  receive: ({ applied }, _from, value) => applied.push(value),
  write({ applied, broadcast }, value, reply) {
    applied.push(value);
    broadcast(value);
    reply.ok();
  },
  read: ({ applied }, reply) => reply.ok([...applied]),
  view: ({ applied }) => ({ applied: [...applied] }),
};

type Call = readonly [op: string, value: unknown, result: unknown];

const sequential = (...calls: readonly Call[]) =>
  calls.map(([op, value, result], index) => ({
    process: index % 2,
    op,
    key: 'k',
    value,
    result,
    invoke: 10 * index + 5,
    return: 10 * index + 8,
    status: 'ok',
  }));

/** By model. The last result of each is wrong. */
export const histories = {
  kv: sequential(['put', 1, null], ['put', 2, null], ['get', null, 1]),
  register: sequential(['write', 1, null], ['cas', [1, 2], false]),
  counter: sequential(['add', 1, null], ['add', 2, null], ['read', null, 1]),
  queue: sequential(['enqueue', 1, null], ['enqueue', 2, null], ['dequeue', null, 2]),
  set: sequential(['add', 1, null], ['add', 2, null], ['read', null, [1]]),
  mutex: sequential(['acquire', null, true], ['acquire', null, true]),
  etcd: sequential(
    ['put', 'a', { revision: 2 }],
    ['put', 'b', { revision: 3 }],
    ['get', null, { value: 'a' }],
  ),
};

/** The second sale is not counted. */
export const recording = [
  { bisim: 'trace', version: 1, process: 'shop', state: { stock: 2, sold: 0 } },
  { action: 'Buy', args: { c: 'a' }, changed: { stock: 1, sold: 1 }, begin: 1, end: 2 },
  { action: 'Buy', args: { c: 'b' }, changed: { stock: 0, sold: 1 }, begin: 3, end: 4 },
];
