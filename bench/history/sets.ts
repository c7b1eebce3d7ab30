/** The generated history sets of the benchmark, in batches that are each checked by one process. */
import type { GeneratedSet } from './generate.ts';

/** The large sets, which have performance targets. */
export function* bigSets(seed: number): Iterable<GeneratedSet[]> {
  const base = { keys: 1, info: 0, bug: 'none', seed } as const;
  const unique = { ...base, kind: 'unique', clients: 50 } as const;
  yield [{ ...unique, operations: 100_000 }];
  yield [{ ...unique, operations: 1_000_000 }];
  yield [{ ...base, kind: 'cas', clients: 10, operations: 100_000 }];
}

/** Every combination of clients, operations, keys and kind. Each batch varies the faults. */
export function* gridSets(seed: number): Iterable<GeneratedSet[]> {
  for (const operations of [1000, 10_000, 100_000])
    for (const kind of ['unique', 'cas', 'mixed'] as const)
      for (const keys of [1, 100])
        for (const clients of [5, 10, 20, 50])
          yield withAllFaults({ kind, clients, operations, keys, seed });
}

/** A subset of the grid that finishes in a few minutes. */
export function* quickSets(seed: number): Iterable<GeneratedSet[]> {
  for (const batch of gridSets(seed)) {
    const subset = batch.filter(({ clients, operations, info }) => {
      return operations < 100_000 && clients === 10 && info < 5;
    });
    if (subset.length > 0) yield subset;
  }
}

/** Sets chosen so that each of the checker's optimizations matters to at least one. */
export function ablationSets(seed: number): GeneratedSet[] {
  const base = { keys: 1, info: 0, bug: 'none', seed } as const;
  return [
    { ...base, kind: 'unique', clients: 10, operations: 10_000 },
    { ...base, kind: 'unique', clients: 20, operations: 10_000, keys: 100, bug: 'stale' },
    { ...base, kind: 'cas', clients: 10, operations: 10_000 },
    { ...base, kind: 'cas', clients: 10, operations: 10_000, info: 1 },
    { ...base, kind: 'mixed', clients: 20, operations: 1000 },
    { ...base, kind: 'mixed', clients: 20, operations: 1000, info: 5 },
  ];
}

function withAllFaults(set: Omit<GeneratedSet, 'info' | 'bug'>): GeneratedSet[] {
  return ([0, 1, 5] as const).flatMap((info) =>
    (['none', 'stale', 'lost'] as const).map((bug) => ({ ...set, info, bug })),
  );
}
