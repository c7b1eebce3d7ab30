/**
 * Tests bugs that replay could miss or wrongly report, because it cannot see everything: private
 * fields, partly frozen states, actions that the binding lists as `ignored`, and model variables
 * that it lists as `hidden`.
 */
import { describe, expect, it } from 'vitest';
import { graphOf, labelsOf, type Model } from '../../../../bench/modelGraph.ts';
import type { AnyBinding } from '../../../../conformance/project/binding/loadBinding.ts';
import type { StateGraph } from '../../../../conformance/tla/graph/graph.ts';
import { traceOf } from '../../../../conformance/tla/graph/traces/tracePaths.ts';
import { corruptedGraphs } from '../../../../conformance/checks/code/strategies/corruptedGraphs.ts';
import { packTraces } from '../../../../conformance/tla/graph/traces/packedTraces.ts';
import { checked, replayEdges } from './stages.ts';
import { conclude } from '../../../../conformance/base/verdict/conclude.ts';

interface Counter {
  readonly n: number;
}

/**
 * The graph of a counter that counts to 2 and resets. `h` is a hidden variable that the code lacks.
 * `crashes` enables Crash, and `choosesHidden` lets Inc choose `h` freely.
 */
function counterGraph(variant: { crashes?: boolean; choosesHidden?: boolean } = {}): StateGraph {
  const next = (s: Model, action: string): Model[] => {
    const n = s['n'] as number;
    if (action === 'Crash') return variant.crashes === true && s['h'] === 0 ? [{ n, h: 1 }] : [];
    if (action === 'Reset') return n === 2 ? [{ ...s, n: 0 }] : [];
    const hiddenValues = variant.choosesHidden === true ? [0, 1] : [s['h']!];
    return n < 2 ? hiddenValues.map((h) => ({ n: n + 1, h })) : [];
  };
  const labels = ['Crash', 'Inc', 'Reset'].flatMap((action) => labelsOf(action));
  return graphOf({ initial: [{ n: 0, h: 0 }], labels, next: (s, { action }) => next(s, action) });
}

const Inc = (s: Counter): Counter | undefined => (s.n < 2 ? { ...s, n: s.n + 1 } : undefined);
const Reset = (s: Counter): Counter | undefined => (s.n === 2 ? { ...s, n: 0 } : undefined);
const counterBinding = (overrides: object = {}): AnyBinding => ({
  name: 'counter',
  spec: 'Counter.tla',
  ignored: ['Crash'],
  hidden: ['h'],
  init: () => ({ n: 0 }),
  view: ({ n }: Counter) => ({ n }),
  actions: { Inc, Reset },
  ...overrides,
});
const options = {
  constants: {},
  parameterNames: { Crash: [], Inc: [], Reset: [] },
  boundedLeaves: false,
};

describe('states with private fields', () => {
  class Laps {
    readonly #laps: number;
    constructor(laps: number) {
      this.#laps = laps;
    }
    get count(): number {
      return this.#laps;
    }
  }
  type CounterWithLaps = Counter & { readonly laps: readonly [Laps] };
  const bindingWithLaps = (firstBuggyLap: number, overrides: object = {}): AnyBinding =>
    counterBinding({
      init: () => ({ n: 0, laps: [new Laps(0)] }),
      actions: {
        Inc: (s: CounterWithLaps) => (s.laps[0].count < firstBuggyLap ? Inc(s) : undefined),
        Reset: (s: CounterWithLaps) => Reset(s) && { n: 0, laps: [new Laps(s.laps[0].count + 1)] },
      },
      ...overrides,
    });

  it('are treated as different states even if their public fields are equal', () => {
    expect(replayEdges(counterGraph(), bindingWithLaps(2), options).verdict).toBe('violation');
  });

  it('pass, with a warning that exploration was bounded unless the binding has a `key`', () => {
    const { verdict, warning } = replayEdges(counterGraph(), bindingWithLaps(Infinity), options);
    expect(verdict).toBe('ok');
    expect(warning).toContain('`key`');
    const keyed = replayEdges(
      counterGraph(),
      bindingWithLaps(Infinity, { key: () => '' }),
      options,
    );
    expect([keyed.verdict, keyed.pairs, keyed.warning]).toEqual(['ok', 3, undefined]);
  });
});

it('detects a mutation inside an object that the code has frozen itself', () => {
  const failureKindsOf = <T>(
    createInner: () => T,
    accessInner: (inner: T) => unknown,
  ): string[] => {
    const decode = ({ n }: Counter): object => Object.freeze({ n, inner: createInner() });
    const mutatingInc = (s: Counter & { inner: T }): Counter | undefined => (
      accessInner(s.inner),
      Inc(s)
    );
    const binding = counterBinding({ decode, actions: { Inc: mutatingInc, Reset } });
    return replayEdges(counterGraph(), binding, options).failureCounts.map(({ kind }) => kind);
  };
  const frozenSet = (): Set<number> => Object.freeze(new Set<number>());
  expect(
    failureKindsOf(
      (): number[] => [],
      (inner) => inner.push(1),
    ),
  ).toEqual(['mutated']);
  expect(failureKindsOf(frozenSet, (inner) => inner.add(1))).toEqual(['mutated']);
  expect(failureKindsOf(frozenSet, (inner) => inner.has(1))).toEqual([]);
  const wordPattern = (): RegExp => /\w+/g;
  expect(failureKindsOf(wordPattern, (inner) => 'a'.match(inner))).toEqual([]);
});

describe('a replay with ignored actions', () => {
  const graph = counterGraph();
  const overridesIgnoring = (...ignored: string[]): object => ({
    ignored: ['Crash', ...ignored],
    actions: Object.fromEntries(
      Object.entries({ Inc, Reset }).filter(([name]) => !ignored.includes(name)),
    ),
  });

  const target = { type: 'graph', graph, facts: options } as const;

  it('fails if no edge is left to replay', async () => {
    const empty = { verdict: 'violation', failures: [{ kind: 'empty' }] };
    expect(replayEdges(graph, counterBinding(overridesIgnoring('Inc')), options)).toMatchObject(
      empty,
    );
    const decode = ({ n }: Counter): Counter => ({ n });
    const inTwoThreads = (...ignored: string[]) => {
      const binding = counterBinding({ decode, ...overridesIgnoring(...ignored) });
      return checked({ binding, target, parallel: 2 });
    };
    expect(await inTwoThreads('Inc', 'Reset')).toMatchObject(empty);
    expect(await inTwoThreads('Inc')).toMatchObject({ verdict: 'ok', coverage: { replayed: 1 } });
  });

  it('reports how many steps of its traces were not run', async () => {
    const trace = traceOf(graph, { start: 0, edges: Int32Array.of(0, 1, 2, 0) });
    const traces = packTraces(graph.values, [trace], graph);
    const { steps, findings } = await checked({
      binding: counterBinding(overridesIgnoring('Reset')),
      target: { type: 'traces', facts: options, traces },
      mode: 'trace',
    });
    const { verdict, gaps } = conclude(findings);
    expect([verdict, steps]).toEqual(['unknown', 2]);
    expect(gaps.find(({ id }) => id === 'truncated-trace')?.text).toContain('steps not run: 2');
  });
});

it.each([
  ['no state has two edges', {}],
  ['the first edge is ignored', { crashes: true }],
  ['edges differ only in hidden variables', { choosesHidden: true }],
])(
  'correct code fails against a graph with a removed edge and one with a redirected edge, even if %s',
  (_, overrides) => {
    const cases = corruptedGraphs(counterGraph(overrides), counterBinding(), false);
    const verdicts = cases.map(
      ({ graph }) => replayEdges(graph, counterBinding(), options).verdict,
    );
    expect(verdicts).toEqual(['violation', 'violation']);
  },
);
