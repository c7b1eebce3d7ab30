// Compares the liveness checker with the definition of temporal formulas, on all short lassos. A
// lasso is a path that ends in a cycle. Each step of the graph has a letter, which gives the truth
// value of every atomic formula in that step.
import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  findLasso,
  type LabelledGraph,
} from '../../../../conformance/tla/engine/temporal/temporalCheck.ts';
import type { Formula } from '../../../../conformance/tla/engine/temporal/tableau.ts';

const atom = fc.nat(2);
const { formula } = fc.letrec<{ formula: Formula }>((tie) => ({
  formula: fc.oneof(
    { maxDepth: 4 },
    fc.record({ kind: fc.constant('atom'), atom }),
    fc.record({ kind: fc.constantFrom('weak', 'strong'), enabled: atom, taken: atom }),
    {
      weight: 5,
      arbitrary: fc.record({
        kind: fc.constantFrom('not', 'always', 'eventually'),
        part: tie('formula'),
      }),
    },
    fc.record({
      kind: fc.constantFrom('and', 'or'),
      parts: fc.tuple(tie('formula'), tie('formula')),
    }),
  ),
}));
const step = fc.record({
  to: fc.nat(2),
  letter: fc.tuple(fc.boolean(), fc.boolean(), fc.boolean()),
});
const steps = fc.uniqueArray(step, { selector: ({ to }) => to, minLength: 1, maxLength: 3 });

/**
 * Whether `states`, with a step from the last back to index `loopStart`, is a lasso that satisfies
 * `rootFormula`.
 */
function satisfies(
  graph: LabelledGraph,
  states: readonly number[],
  loopStart: number,
  rootFormula: Formula,
): boolean {
  const letters = states.map(
    (state, i) =>
      graph.steps[state]!.find(({ to }) => to === (states[i + 1] ?? states[loopStart]))?.letter,
  );
  const positionsFrom = (position: number): number[] =>
    [...states.keys()].slice(Math.min(position, loopStart));
  const holds = (f: Formula, position: number): boolean => {
    if ('atom' in f) return letters[position]![f.atom]!;
    if ('parts' in f)
      return f.parts[f.kind === 'and' ? 'every' : 'some']((part) => holds(part, position));
    if ('taken' in f) {
      const isRequired = positionsFrom(loopStart)[f.kind === 'weak' ? 'every' : 'some'](
        (i) => letters[i]![f.enabled],
      );
      return !isRequired || positionsFrom(loopStart).some((i) => letters[i]![f.taken]);
    }
    if (f.kind === 'not') return !holds(f.part, position);
    return positionsFrom(position)[f.kind === 'always' ? 'every' : 'some']((i) => holds(f.part, i));
  };
  return states[0] === 0 && !letters.includes(undefined) && holds(rootFormula, 0);
}

const hasShortLasso = (graph: LabelledGraph, rootFormula: Formula, path = [0]): boolean =>
  path.some((_, loopStart) => satisfies(graph, path, loopStart, rootFormula)) ||
  (path.length < 5 &&
    graph.steps[path.at(-1)!]!.some(({ to }) => hasShortLasso(graph, rootFormula, [...path, to])));

it('finds only lassos that satisfy the formula, and misses no short one', () => {
  const numRuns = process.env['BISIM_LONG'] ? 20_000 : 1_000;
  let satisfiableCount = 0;
  const property = fc.property(
    fc.tuple(steps, steps, steps),
    fc.tuple(formula, formula, formula),
    (stepsByState, parts) => {
      const graph = { initial: [0], steps: stepsByState };
      const rootFormula: Formula = { kind: 'and', parts };
      const search = findLasso(graph, rootFormula);
      let result = search.next();
      while (!result.done) result = search.next();
      if (result.value === undefined) return !hasShortLasso(graph, rootFormula);
      satisfiableCount++;
      const { prefix, cycle } = result.value;
      return satisfies(graph, [...prefix, ...cycle], prefix.length, rootFormula);
    },
  );
  fc.assert(property, { seed: 1, numRuns });
  expect(satisfiableCount / numRuns).toBeGreaterThan(0.2);
  expect(satisfiableCount / numRuns).toBeLessThan(0.8);
});
