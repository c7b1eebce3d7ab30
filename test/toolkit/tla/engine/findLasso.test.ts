// Compares the liveness checker with the definition of temporal formulas, on all short lassos. A
// lasso is a path that ends in a cycle. Each step of the graph has a letter, which gives the truth
// value of every atomic formula in that step.
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { TableMemory } from '../../../../conformance/tla/engine/search/tableMemory.ts';
import { Alphabet, setBit } from '../../../../conformance/tla/engine/temporal/alphabet.ts';
import { LabelledGraph } from '../../../../conformance/tla/engine/temporal/labelledGraph.ts';
import { LassoSearch } from '../../../../conformance/tla/engine/temporal/lassoSearch.ts';
import { LimitReached } from '../../../../conformance/tla/engine/errors.ts';
import type { Fairness, Formula } from '../../../../conformance/tla/engine/temporal/tableau.ts';
import { isLong } from '../../../tier.ts';

/** The steps of each state. State 0 is initial. */
type Steps = readonly (readonly { readonly to: number; readonly letter: readonly boolean[] }[])[];

/** The three atoms lie in different words of a letter, one of them in the sign bit. */
const atoms = [0, 31, 70];
const holdsIn = (letter: readonly boolean[], atom: number): boolean => letter[atoms.indexOf(atom)]!;

const atom = fc.constantFrom(...atoms);
const fairness = fc.record({ kind: fc.constantFrom('weak', 'strong'), enabled: atom, taken: atom });
const { formula } = fc.letrec<{ formula: Formula }>((tie) => ({
  formula: fc.oneof(
    { maxDepth: 4 },
    fc.record({ kind: fc.constant('atom'), atom }),
    fairness,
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
  graph: Steps,
  states: readonly number[],
  loopStart: number,
  rootFormula: Formula,
): boolean {
  const letters = states.map(
    (state, i) =>
      graph[state]!.find(({ to }) => to === (states[i + 1] ?? states[loopStart]))?.letter,
  );
  const positionsFrom = (position: number): number[] =>
    [...states.keys()].slice(Math.min(position, loopStart));
  const holds = (f: Formula, position: number): boolean => {
    if ('atom' in f) return holdsIn(letters[position]!, f.atom);
    if ('parts' in f)
      return f.parts[f.kind === 'and' ? 'every' : 'some']((part) => holds(part, position));
    if ('taken' in f) {
      const isRequired = positionsFrom(loopStart)[f.kind === 'weak' ? 'every' : 'some']((i) =>
        holdsIn(letters[i]!, f.enabled),
      );
      return !isRequired || positionsFrom(loopStart).some((i) => holdsIn(letters[i]!, f.taken));
    }
    if (f.kind === 'not') return !holds(f.part, position);
    return positionsFrom(position)[f.kind === 'always' ? 'every' : 'some']((i) => holds(f.part, i));
  };
  return states[0] === 0 && !letters.includes(undefined) && holds(rootFormula, 0);
}

const hasShortLasso = (graph: Steps, rootFormula: Formula, path = [0]): boolean =>
  path.some((_, loopStart) => satisfies(graph, path, loopStart, rootFormula)) ||
  (path.length < 5 &&
    graph[path.at(-1)!]!.some(({ to }) => hasShortLasso(graph, rootFormula, [...path, to])));

function finish<T>(search: Generator<void, T>): T {
  for (;;) {
    const { done, value } = search.next();
    if (done === true) return value;
  }
}

function searchOf(graph: Steps, assumed: readonly Formula[], memory = new TableMemory()) {
  const alphabet = new Alphabet(atoms.at(-1)! + 1, memory);
  const labelled = new LabelledGraph(alphabet, memory);
  const bits = alphabet.newBits();
  for (const [state, outgoing] of graph.entries()) {
    labelled.startSteps(state);
    for (const { to, letter } of outgoing) {
      for (const each of atoms) setBit(bits, each, holdsIn(letter, each));
      labelled.addStep(to, alphabet.letterOf(bits), false);
    }
  }
  return finish(LassoSearch.of(labelled, [0], assumed));
}

const numRuns = isLong ? 20_000 : 400;
const never: Formula = { kind: 'or', parts: [] };

it(
  'finds only fair lassos that violate the property, and misses no short one',
  { tags: 'slow' },
  async () => {
    let violatedCount = 0;
    const property = fc.property(
      fc.tuple(steps, steps, steps),
      fc.array(fc.oneof(formula, fairness), { maxLength: 3 }),
      formula,
      (graph, assumed, part) => {
        const violation: Formula = { kind: 'and', parts: [...assumed, { kind: 'not', part }] };
        const lasso = finish(searchOf(graph, assumed).counterexample(part));
        if (lasso === undefined) return !hasShortLasso(graph, violation);
        violatedCount++;
        const { prefix, cycle } = lasso;
        return satisfies(graph, [...prefix, ...cycle], prefix.length, violation);
      },
    );
    await fc.assert(property, { seed: 1, numRuns });
    expect(violatedCount / numRuns).toBeGreaterThan(0.2);
    expect(violatedCount / numRuns).toBeLessThan(0.8);
  },
);

const [a, b, c] = atoms as [number, number, number];

it('keeps searching a component for as long as removing steps starves another action', () => {
  // Nothing takes the first action. Avoiding it loses the only step that takes the second one.
  const conditions: Fairness[] = [
    { kind: 'strong', enabled: a, taken: 1 },
    { kind: 'strong', enabled: b, taken: c },
  ];
  const graph = (isLastEnabled: boolean): Steps => [
    [{ to: 1, letter: [true, false, true] }],
    [
      { to: 0, letter: [false, false, false] },
      { to: 2, letter: [false, true, false] },
    ],
    [
      { to: 1, letter: [false, false, false] },
      { to: 2, letter: [false, isLastEnabled, false] },
    ],
  ];
  const lasso = finish(searchOf(graph(false), conditions).counterexample(never));
  expect(lasso).toEqual({ prefix: [0, 1], cycle: [2] });
  expect(finish(searchOf(graph(true), conditions).hasFairBehaviour())).toBe(false);
});

/** A cycle of states, each of which may also stutter. Atom `c` holds in the last one. */
const ring = (size: number): Steps =>
  Array.from({ length: size }, (_, state) => [
    { to: state, letter: [true, false, state === size - 1] },
    { to: (state + 1) % size, letter: [true, true, state === size - 1] },
  ]);
const moves: Formula = { kind: 'weak', enabled: a, taken: b };
const always = (part: Formula): Formula => ({ kind: 'always', part });
const eventually = (part: Formula): Formula => ({ kind: 'eventually', part });
const isLast: Formula = { kind: 'atom', atom: c };

it(
  'follows a cycle that is longer than a slice of work and a chunk of memory',
  { tags: 'slow' },
  () => {
    const size = 20_000;
    const search = searchOf(ring(size), [moves]);
    expect(finish(search.counterexample(always(eventually(isLast))))).toBeUndefined();
    const lasso = finish(search.counterexample(eventually(always({ kind: 'not', part: isLast }))));
    expect(new Set(lasso?.cycle).size).toBe(size);
  },
);

it('stops at the memory limit', () => {
  expect(() => searchOf(ring(10), [moves], new TableMemory(0.1))).toThrow(LimitReached);
});

it('numbers letters that differ in any one atom differently', () => {
  const alphabet = new Alphabet(100, new TableMemory());
  const letterWith = (atom: number): number => {
    const bits = alphabet.newBits();
    setBit(bits, atom, true);
    return alphabet.letterOf(bits);
  };
  const all = [...Array.from({ length: 100 }).keys()];
  expect([all.map(letterWith), all.map(letterWith)]).toEqual([all, all]);
});
