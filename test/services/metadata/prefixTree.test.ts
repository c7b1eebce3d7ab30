import fc from 'fast-check';
import { expect, it } from 'vitest';
import { noLeaf, PrefixTree } from '../../../src/services/metadata/prefixTree.ts';

const key = fc.string({ unit: fc.constantFrom('a', 'b', 'q'), maxLength: 6 });
const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ set: key, value: fc.string({ maxLength: 9 }) }) },
  fc.record({ delete: key }),
);

it('agrees with a sorted list on exact, floor, ceiling and range lookups', () => {
  fc.assert(
    fc.property(
      fc.array(step, { maxLength: 200 }),
      fc.array(key, { minLength: 2 }),
      (steps, asked) => {
        const tree = new PrefixTree();
        const known = new Map<string, string>();
        for (const each of steps) {
          if ('set' in each) {
            tree.set(Buffer.from(each.set), Buffer.from(each.value));
            known.set(each.set, each.value);
          } else expect(tree.delete(Buffer.from(each.delete))).toBe(known.delete(each.delete));
        }
        const sorted = [...known.keys()].sort();
        const shown = (leaf: number): readonly [string, string] | undefined =>
          leaf === noLeaf ? undefined : [tree.key(leaf).toString(), tree.value(leaf).toString()];
        const listed = (name?: string) =>
          name === undefined ? undefined : [name, known.get(name)];
        expect(tree.size).toBe(known.size);
        for (const one of asked) {
          const bytes = Buffer.from(one);
          expect(shown(tree.floor(bytes))).toEqual(listed(sorted.findLast((each) => each <= one)));
          expect(shown(tree.ceiling(bytes))).toEqual(listed(sorted.find((each) => each >= one)));
        }
        const [from = '', until = ''] = asked;
        const range = [...tree.range(Buffer.from(from), Buffer.from(until))].map(shown);
        expect(range).toEqual(
          sorted.filter((each) => each >= from && each < until).map((each) => listed(each)),
        );
      },
    ),
  );
});

it('uses less than 80 bytes per partition, however often its values were replaced', () => {
  const tree = new PrefixTree();
  const partitions = 20_000;
  const of = (i: number): Buffer =>
    Buffer.from(`${(i >> 3).toString(16).padStart(16, '0')}${'-AIQYgow'[i % 8]}A`);
  for (const value of ['a short value', 'one that is longer', 'a short value'])
    for (let i = 0; i < partitions; i += 1) tree.set(of(i), Buffer.from(value));
  expect(tree.size).toBe(partitions);
  expect(tree.bytes / partitions).toBeLessThan(80);
});
