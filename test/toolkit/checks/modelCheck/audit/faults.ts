/** Faults with which the engine still passes a model of Desk.tla. Its rare action, Alarm, has the number 0. */
import { defaultMemoPolicy } from '../../../../../conformance/tla/engine/memo/searchMemo.ts';
import type { ExploreOptions } from '../../../../../conformance/tla/engine/search/searchTypes.ts';
import type { Mutation } from './faultyEngine.ts';

export interface Fault {
  readonly name: string;
  readonly mutation: Mutation;
  /** Further sections of the cfg. */
  readonly sections?: string;
  readonly options?: Partial<ExploreOptions>;
  /** Whether it affects all steps of one action. */
  readonly affectsAction?: true;
  /** Whether CI seeds it too, in a smaller model. */
  readonly isQuick?: true;
}

/** Only a search without the memo uses a `PropertyCache`. */
const withoutMemo = { memoPolicy: { ...defaultMemoPolicy, warmUpStates: Infinity } };

const losesSuccessors = (period: number): Mutation => [
  'memo/searchMemo.js',
  'statistics.states++;',
  `$& if (statistics.states % ${period} === 0) memo.successors.found.length = 0;`,
];

const mergesClasses = (period: number): Mutation => [
  'flat/classKeys.js',
  'this.#writeImage(this.#key, step, this.#first);',
  `$& if (this.#hashes[this.#first] % ${period} === 0) this.#key.fill(0);`,
];

export const firstPropertyHolds: Mutation = [
  'memo/searchMemo.js',
  'trees.addRoot(() => Number(holds()))',
  'trees.addRoot(() => Number(holds === this.#predicates[0] || holds()))',
];

const inAlarm = (statement: string): Mutation => [
  'memo/successors.js',
  'addSuccessor(action, nextValues) {',
  `$& if (action === 0) ${statement};`,
];

export const faults: readonly Fault[] = [
  { name: 'memo: no successors for one state in 30', mutation: losesSuccessors(30) },
  { name: 'memo: no successors for one state in 300', mutation: losesSuccessors(300) },
  { name: 'memo: no successors for one state in 5,000', mutation: losesSuccessors(5_000) },
  {
    name: 'memo: a loop ends after two elements',
    mutation: [
      'memo/successors.js',
      'if (root === neverEnabled)',
      'if (root === neverEnabled || i > 1)',
    ],
  },
  {
    name: 'memo: a tree does not record one slot',
    mutation: ['memo/decisionTrees.js', 'this.#record(test, code)', 'slot === 1 || $&'],
  },
  {
    name: 'memo: an element is not removed from a set',
    mutation: [
      'memo/successors.js',
      'if (key >= 0)',
      'if (key >= 0 && (value !== undefined || key % 3 > 0))',
    ],
  },
  {
    name: 'threads: one new state in 20 is not merged',
    mutation: ['search/breadthFirst.js', 'if (isFirstOfClass &&', '$& parent % 20 < 19 &&'],
    options: { workers: 2, fixedBatchSize: 256 },
  },
  {
    name: 'class keys: one class in 50 has the same key',
    mutation: mergesClasses(50),
    sections: 'SYMMETRY Symmetry',
    isQuick: true,
  },
  {
    name: 'class keys: one class in 5,000 has the same key',
    mutation: mergesClasses(5_000),
    sections: 'SYMMETRY Symmetry',
  },
  {
    name: 'class keys: values are not permuted with their keys',
    mutation: [
      'flat/classKeys.js',
      'this.#values.image(layout.valueOfCell(cell), permutation)',
      'layout.valueOfCell(cell)',
    ],
    sections: 'SYMMETRY Symmetry',
  },
  {
    name: 'class keys: a VIEW hides too many bits',
    mutation: ['flat/classKeys.js', '|= 1 << position', '|= position > 20 ? 0 : 1 << position'],
    sections: 'VIEW Variables',
  },
  {
    name: 'invariant cache: keys have only six bits',
    mutation: ['search/propertyCache.js', 'this.#codes[this.#positions[i]]', '$& & 63'],
    sections: 'INVARIANT OftenFalse',
    options: withoutMemo,
  },
  {
    name: 'invariant tree: always true, but often violated',
    mutation: firstPropertyHolds,
    sections: 'INVARIANT OftenFalse',
  },
  {
    name: 'invariant tree: always true, but rarely violated',
    mutation: firstPropertyHolds,
    sections: 'INVARIANT RarelyFalse',
  },
  {
    name: 'action property tree: always true',
    mutation: firstPropertyHolds,
    sections: 'PROPERTY OftenFalseStep',
  },
  {
    name: 'rare action: its invariant is always true',
    mutation: firstPropertyHolds,
    sections: 'INVARIANT Silent',
    affectsAction: true,
  },
  { name: 'rare action: the memo drops it', mutation: inAlarm('return'), affectsAction: true },
  {
    name: 'rare action: the memo drops its writes',
    mutation: inAlarm('nextValues = []'),
    affectsAction: true,
    isQuick: true,
  },
  {
    name: 'rare action: the memo writes a wrong value',
    mutation: inAlarm('nextValues = nextValues.map((each) => (each === 1 ? 2 : each))'),
    affectsAction: true,
  },
  {
    name: 'rare action: the compiler drops it',
    mutation: [
      'compile/nextActions.js',
      'this.#isSplitting = false;',
      'if (this.#current === 0) return; $&',
    ],
    affectsAction: true,
    isQuick: true,
  },
];
