import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { noLeaf, PrefixTree } from '../../../../src/services/metadata/prefixTree.ts';

const keyArbitrary = fc.string({ unit: fc.constantFrom('a', 'b', 'q'), maxLength: 6 });
const stepArbitrary = fc.oneof(
  { weight: 4, arbitrary: fc.record({ set: keyArbitrary, value: fc.string({ maxLength: 9 }) }) },
  fc.record({ delete: keyArbitrary }),
);

it('a prefix tree agrees with a sorted list on exact, floor, ceiling and range lookups', async () => {
  await fc.assert(
    fc.property(
      fc.array(stepArbitrary, { maxLength: 200 }),
      fc.array(keyArbitrary, { minLength: 2 }),
      (steps, queries) => {
        const tree = new PrefixTree();
        const model = new Map<string, string>();
        for (const each of steps) {
          if ('set' in each) {
            tree.set(Buffer.from(each.set), Buffer.from(each.value));
            model.set(each.set, each.value);
          } else expect(tree.delete(Buffer.from(each.delete))).toBe(model.delete(each.delete));
        }
        const sortedKeys = [...model.keys()].sort();
        const treeEntry = (leaf: number): readonly [string, string] | undefined =>
          leaf === noLeaf ? undefined : [tree.key(leaf).toString(), tree.value(leaf).toString()];
        const modelEntry = (name?: string) =>
          name === undefined ? undefined : [name, model.get(name)];
        expect(tree.size).toBe(model.size);
        for (const query of queries) {
          const bytes = Buffer.from(query);
          expect(treeEntry(tree.floor(bytes))).toEqual(
            modelEntry(sortedKeys.findLast((each) => each <= query)),
          );
          expect(treeEntry(tree.ceiling(bytes))).toEqual(
            modelEntry(sortedKeys.find((each) => each >= query)),
          );
        }
        const [from = '', until = ''] = queries;
        const range = [...tree.range(Buffer.from(from), Buffer.from(until))].map(treeEntry);
        expect(range).toEqual(
          sortedKeys.filter((each) => each >= from && each < until).map((each) => modelEntry(each)),
        );
      },
    ),
  );
});

it(
  'a prefix tree uses less than 80 bytes per partition, however often its values were replaced',
  { tags: 'slow' },
  () => {
    const tree = new PrefixTree();
    const partitions = 20_000;
    const keyOf = (i: number): Buffer =>
      Buffer.from(`${(i >> 3).toString(16).padStart(16, '0')}${'-AIQYgow'[i % 8]}A`);
    for (const value of ['a short value', 'one that is longer', 'a short value'])
      for (let i = 0; i < partitions; i += 1) tree.set(keyOf(i), Buffer.from(value));
    expect(tree.size).toBe(partitions);
    expect(tree.bytes / partitions).toBeLessThan(80);
  },
);
