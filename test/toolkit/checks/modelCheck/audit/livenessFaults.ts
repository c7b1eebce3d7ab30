/** Faults with which the engine passes a model of Gate.tla. */
import type { Mutation } from './faultyEngine.ts';

export interface LivenessFault {
  readonly name: string;
  readonly mutation: Mutation;
  /** By default, WeakSpec and Served, which it violates. */
  readonly specification?: string;
  readonly property?: string;
  /** Whether CI seeds it too. */
  readonly isQuick?: true;
}

const components = 'temporal/fairComponents.js';
const labeller = 'search/stepLabeller.js';

export const weakAsStrong: Mutation = [components, 'kind === "weak" || ', ''];

/** With this one, the engine finds a lasso that is not fair. */
export const ignoresFairness: Mutation = [
  'temporal/lassoSearch.js',
  'parts.filter((part) => "taken" in part)',
  '[]',
];

export const livenessFaults: readonly LivenessFault[] = [
  { name: 'fairness: the search takes WF for SF', mutation: weakAsStrong, isQuick: true },
  {
    name: 'fairness: the compiler takes WF for SF',
    mutation: ['compile/temporal.js', '? "weak" :', '? "strong" :'],
  },
  {
    name: 'fairness: a component that starves an SF action is not searched again',
    mutation: [components, '? "starving" :', '? "unfair" :'],
    specification: 'ImpatientSpec',
    property: 'Returns',
  },
  {
    name: 'automata: leads-to applies only to initial states',
    mutation: [
      'compile/temporal.js',
      'always(or(not(a), eventually(b)))',
      'or(not(a), eventually(b))',
    ],
  },
  {
    name: 'automata: only one conjunct of a property is checked',
    mutation: ['temporal/lassoSearch.js', 'independentParts(property)', '$&.slice(1, 2)'],
    specification: 'UnevenSpec',
  },
  {
    name: 'automata: SF in a property means WF',
    mutation: ['temporal/tableau.js', 'kind === "weak"', 'true'],
    property: 'StronglyFair',
  },
  {
    name: 'cycles: no step leads back to the stack',
    mutation: ['temporal/componentSearch.js', 'targetLink < lowLink', 'false'],
  },
  {
    name: 'cycles: the product keeps only stuttering steps',
    mutation: ['temporal/product.js', 'if (isInside)', 'if (isInside && target === state)'],
    property: 'Rests',
  },
  // These affect one state in 47 of a correct model, so only the sample can expose them.
  {
    name: 'labels: the premise of a property is false',
    mutation: [
      labeller,
      'const stuttering =',
      'if (from % 47 === 7) this.#bits[0] &= ~(1 << this.#allAtoms.at(-2)); $&',
    ],
    specification: 'StrongSpec',
    isQuick: true,
  },
  {
    name: 'labels: no step takes a fair action',
    mutation: [labeller, 'this.#letter(true)', 'this.#letter(state % 47 !== 7)'],
    specification: 'StrongSpec',
  },
  {
    name: 'labels: the graph lacks a step',
    mutation: [labeller, 'graph.addStep(', 'if (from % 47 !== 7 || at > 0) $&'],
    specification: 'StrongSpec',
  },
];
