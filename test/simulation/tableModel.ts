/**
 * A table as it should be: the items of one partition key in memory, and what each call does to them.
 * Written without any of the database's own code, so that both can be held to one another.
 */
import type { Model, Operation } from '../../conformance/history.ts';

export interface Item {
  /** Its sort key. */
  readonly s: number;
  /** By which a global index has it; undefined: it has no entry there. */
  readonly g?: string | undefined;
  /** By which a local index has it. */
  readonly n: number;
  /** Of the write that left it so: no two are alike. */
  readonly v: string;
}

export type Call =
  /** `seen`: the item must have been left so by that write, null for no item; undefined: whatever it is. */
  | { readonly kind: 'put'; readonly item: Item; readonly seen?: string | null | undefined }
  /** `n` is one more, or 1; the rest is set. */
  | { readonly kind: 'update'; readonly item: Omit<Item, 'n'> }
  | { readonly kind: 'delete'; readonly s: number }
  | { readonly kind: 'get'; readonly s: number }
  /** All items, by their sort keys or by `n`. */
  | { readonly kind: 'query'; readonly by: 's' | 'n'; readonly isReverse: boolean }
  /** A Scan of the table. Its items with this partition key are read together, in their order. */
  | { readonly kind: 'scan' };

type Items = Readonly<Record<string, Item>>;

export const itemText = (item: Item | undefined): string =>
  item === undefined ? 'none' : `${item.s}:${item.g ?? ''}:${item.n}:${item.v}`;

export const itemsText = (items: readonly Item[]): string => items.map(itemText).join(' ');

const without = (items: Items, s: number): Items =>
  Object.fromEntries(Object.entries(items).filter(([each]) => each !== String(s)));

interface Done {
  readonly items: Items;
  /** What its client is told. */
  readonly told: string;
}

export const failed = 'the condition does not hold';
export const done = 'done';

export function called(items: Items, call: Call): Done {
  switch (call.kind) {
    case 'put': {
      const { item, seen } = call;
      const isRight = seen === undefined || (items[item.s]?.v ?? null) === seen;
      return isRight
        ? { items: { ...items, [item.s]: item }, told: done }
        : { items, told: failed };
    }
    case 'update': {
      const item = { ...call.item, n: (items[call.item.s]?.n ?? 0) + 1 };
      return { items: { ...items, [item.s]: item }, told: itemText(item) };
    }
    case 'delete':
      return { items: without(items, call.s), told: itemText(items[call.s]) };
    case 'get':
      return { items, told: itemText(items[call.s]) };
    case 'scan':
      return called(items, { kind: 'query', by: 's', isReverse: false });
    case 'query': {
      const all = Object.values(items).sort((a, b) => a[call.by] - b[call.by] || a.s - b.s);
      return { items, told: itemsText(call.isReverse ? all.reverse() : all) };
    }
  }
}

const reads = ['get', 'query', 'scan'];

/** Of an operation the key is a partition key, and the value a call. */
export const partitionModel: Model<Items> = {
  name: 'partition',
  operations: ['put', 'update', 'delete', 'get', 'query', 'scan'],
  init: {},
  step(items, { value, result, status }: Operation) {
    const { items: after, told } = called(items, value as Call);
    return status === 'info' || told === result ? after : undefined;
  },
  partition: ({ key }) => key,
  pure: ({ op, result }) => reads.includes(op) || result === failed,
};
