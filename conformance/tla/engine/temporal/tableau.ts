// Translates a temporal formula into an automaton (a tableau), one transition at a time. The
// formula's atoms are numbered state or action predicates. A state of the automaton is a bit mask
// of obligations: the [] and <> subformulas that the rest of the behaviour must satisfy.

import { spend } from '../value/budget.ts';

export interface Fairness {
  readonly kind: 'weak' | 'strong';
  /** The numbers of the atoms: `enabled` is ENABLED <<A>>_v, and `taken` is <<A>>_v. */
  readonly enabled: number;
  readonly taken: number;
}

export type Formula =
  | Fairness
  | { readonly kind: 'atom'; readonly atom: number }
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Formula[] }
  | { readonly kind: 'not' | 'always' | 'eventually'; readonly part: Formula };

/** One input symbol of the automaton: the truth value of every atom in one step. */
type Letter = (atom: number) => boolean;

/** The alternative sets of obligations that remain after a step; none if the formula is false. */
type Expansion = (letter: Letter) => readonly bigint[];

/**
 * Drops each alternative whose obligations are a superset of another's, since it is never needed.
 */
const minimal = (sets: readonly bigint[]): bigint[] =>
  [...new Set(sets)].filter(
    (set) => !sets.some((other) => other !== set && (other & set) === other),
  );

const allOf =
  (parts: readonly Expansion[]): Expansion =>
  (letter) =>
    parts.reduce(
      (sets, part) => {
        const alternatives = part(letter);
        spend((sets.length * alternatives.length) ** 2);
        return minimal(sets.flatMap((set) => alternatives.map((other) => set | other)));
      },
      [0n],
    );

function definitionOf({ kind, enabled, taken }: Fairness): Formula {
  const infinitelyOften = (part: Formula): Formula => ({
    kind: 'always',
    part: { kind: 'eventually', part },
  });
  const atom: Formula = { kind: 'atom', atom: enabled };
  const insufficientlyEnabled: Formula =
    kind === 'weak'
      ? infinitelyOften({ kind: 'not', part: atom })
      : { kind: 'not', part: infinitelyOften(atom) };
  return {
    kind: 'or',
    parts: [insufficientlyEnabled, infinitelyOften({ kind: 'atom', atom: taken })],
  };
}

export class Tableau {
  readonly initial: bigint;
  /** The bits of the <> subformulas. A run is accepted if each bit is clear infinitely often. */
  readonly eventualities: bigint[] = [];
  /**
   * The obligations that an accepted run has only finitely often: the initial one, and each <> that
   * no enclosing [] renews.
   */
  transient = 0n;
  readonly atoms = new Set<number>();
  readonly #obligations = new Map<bigint, Expansion>();

  constructor(formula: Formula) {
    const rootExpansion = this.#expansion(formula, true, false);
    this.initial = this.#freeBit();
    this.transient |= this.initial;
    this.#obligations.set(this.initial, rootExpansion);
  }

  /** Returns the automaton's possible next states. */
  next(obligations: bigint, letter: Letter): readonly bigint[] {
    const parts = [...this.#obligations].flatMap(([bit, part]) =>
      obligations & bit ? [part] : [],
    );
    return allOf(parts)(letter);
  }

  #freeBit(): bigint {
    return 1n << BigInt(this.#obligations.size);
  }

  #expansion(formula: Formula, isPositive: boolean, isRenewed: boolean): Expansion {
    if ('atom' in formula) {
      this.atoms.add(formula.atom);
      return (letter) => (letter(formula.atom) === isPositive ? [0n] : []);
    }
    if ('taken' in formula) return this.#expansion(definitionOf(formula), isPositive, isRenewed);
    if ('parts' in formula) {
      const parts = formula.parts.map((part) => this.#expansion(part, isPositive, isRenewed));
      if ((formula.kind === 'and') === isPositive) return allOf(parts);
      return (letter) => parts.flatMap((part) => part(letter));
    }
    if (formula.kind === 'not') return this.#expansion(formula.part, !isPositive, isRenewed);
    const isAlways = (formula.kind === 'always') === isPositive;
    const expandOperand = this.#expansion(formula.part, isPositive, isRenewed || isAlways);
    const bit = this.#freeBit();
    const expansion: Expansion = (letter) =>
      isAlways ? expandOperand(letter).map((set) => set | bit) : [...expandOperand(letter), bit];
    this.#obligations.set(bit, expansion);
    if (!isAlways) this.eventualities.push(bit);
    if (!isAlways && !isRenewed) this.transient |= bit;
    return expansion;
  }
}
