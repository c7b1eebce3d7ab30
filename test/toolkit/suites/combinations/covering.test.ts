import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  coverageOf,
  coveringModels,
  hasTuple,
  narrowestWith,
  tupleCount,
  tuplesOf,
  type Assignment,
  type Space,
} from '../../../../conformance/suites/combinations/covering.ts';
import { searchInRounds } from '../../../../conformance/suites/combinations/rounds.ts';

// Tests choosing models that cover every triple of alternatives. A space has one dimension per
// varied constant, and a model picks one alternative in each. Alternative 0 is the narrowest
// (smallest) one, and widening picks a later one. An exclusion forbids a combination.
const spaces = fc
  .array(fc.integer({ min: 2, max: 3 }), { minLength: 3, maxLength: 5 })
  .chain((sizes) => {
    const choice = fc
      .nat(sizes.length - 1)
      .chain((dimension) =>
        fc.tuple(
          fc.constant(dimension),
          fc.uniqueArray(fc.nat(sizes[dimension]! - 1), { minLength: 1 }),
        ),
      );
    const exclusion = fc.array(choice, { minLength: 1, maxLength: 3 }).map((all) => new Map(all));
    return fc.record({
      sizes: fc.constant(sizes),
      exclusions: fc.array(exclusion, { maxLength: 4 }),
    });
  });

function allowedByBruteForce({ sizes, exclusions }: Space): Assignment[] {
  return [...tuplesOf(sizes, sizes.length)]
    .map((tuple) => tuple.map(([, alternative]) => alternative))
    .filter(
      (model) =>
        !exclusions.some((exclusion) =>
          [...exclusion].every(([dimension, list]) => list.includes(model[dimension]!)),
        ),
    );
}

describe('covering models', () => {
  it(
    'are allowed, and with the listed model contain every triple that some allowed model has',
    { tags: 'slow' },
    async () => {
      await fc.assert(
        fc.property(spaces, (space) => {
          const allowed = allowedByBruteForce(space);
          const triples = [...tuplesOf(space.sizes, 3)];
          const coverableTriples = triples.filter((triple) =>
            allowed.some((candidate) => hasTuple(candidate, triple)),
          );
          const listed = allowed.slice(-1);
          const matches = listed.map((model) => model.map((alternative) => [alternative]));
          const { total, uncovered } = coverageOf(space, matches, 3);
          const models = coveringModels(space, uncovered);
          const all = [...listed, ...models];
          expect(tupleCount(space.sizes, 3)).toBe(triples.length);
          expect(total).toBe(coverableTriples.length);
          expect(allowed).toEqual(expect.arrayContaining(models));
          expect(
            coverableTriples.filter(
              (triple) => !all.some((candidate) => hasTuple(candidate, triple)),
            ),
          ).toEqual([]);
        }),
        { seed: 1, numRuns: 100 },
      );
    },
  );

  it('widen another dimension only as far as an exclusion requires', () => {
    // Forbids alternative 1 in dimension 0 together with alternative 0 in dimension 1.
    const exclusion = new Map([
      [0, [1]],
      [1, [0]],
    ]);
    const space = { sizes: [2, 3, 2], exclusions: [exclusion] };
    expect(narrowestWith(space, [[2, 1]])).toEqual([0, 0, 1]);
    expect(narrowestWith(space, [[0, 1]])).toEqual([1, 1, 0]);
  });

  it('are ordered from the narrowest to the widest', () => {
    const space = { sizes: [2, 2, 2, 2], exclusions: [] };
    const widths = coveringModels(space, [...tuplesOf(space.sizes, 3)]).map((model) =>
      model.reduce((a, b) => a + b),
    );
    expect(widths.join('')).toBe('011112222223333');
  });
});

describe('rounds of searches', () => {
  const models = [
    { size: Infinity, depth: 5 },
    { size: 10, depth: 3 },
    { size: 10_000, depth: 9 },
  ];

  /** Returns each search as `model:limit`. The budget and the limits are numbers of states. */
  async function recordSearches(budget: number, failingModel?: number): Promise<string[]> {
    const calls: string[] = [];
    await searchInRounds(models.length, budget, (model, limit) => {
      const { size, depth } = models[model]!;
      calls.push(`${model}:${limit}`);
      const isFailure = model === failingModel;
      return Promise.resolve({
        distinct: Math.min(size, limit),
        depth,
        isAtLimit: size > limit,
        isFailure,
      });
    });
    return calls;
  }

  it('repeat the unfinished models with growing limits, the deepest first, within the budget', async () => {
    expect(await recordSearches(55_000)).toEqual([
      '0:4000',
      '1:4000',
      '2:4000',
      '2:16000',
      '0:16000',
      '0:20000',
    ]);
  });

  it('skip a search that the rest of the budget cannot take further than the last one', async () => {
    expect(await recordSearches(12_000)).toEqual(['0:4000', '1:4000', '2:4000']);
    expect(await recordSearches(0)).toEqual([]);
  });

  it('stop at the first failure', async () => {
    expect(await recordSearches(1e6, 1)).toEqual(['0:4000', '1:4000']);
  });
});
