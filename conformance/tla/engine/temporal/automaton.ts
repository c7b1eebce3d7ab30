// Numbers the states of a tableau, and caches its transitions. Letters that agree on the atoms of
// the formula form one class, so a small formula has few transitions however large the alphabet is.

import type { TableMemory } from '../search/tableMemory.ts';
import { Alphabet, setBit } from './alphabet.ts';
import { Tableau, type Formula } from './tableau.ts';

export class Automaton {
  static readonly initial = 0;
  readonly tableau: Tableau;
  /** The obligations of each state. */
  readonly obligations: bigint[] = [];
  /** For each state, whether an accepted run can visit it only finitely often. */
  readonly isTransient: boolean[] = [];
  readonly #numbers = new Map<bigint, number>();
  /** By state and class. */
  readonly #transitions: (readonly number[] | undefined)[][] = [];
  readonly #alphabet: Alphabet;
  readonly #classes: Alphabet;
  /** For each letter, its class plus 1, or 0 until it is needed. */
  readonly #classByLetter: Int32Array;
  readonly #classBits: Int32Array;
  readonly #memory: TableMemory;

  constructor(formula: Formula, alphabet: Alphabet, memory: TableMemory) {
    this.tableau = new Tableau(formula);
    this.#alphabet = alphabet;
    this.#memory = memory;
    this.#classes = new Alphabet(alphabet.atomCount, memory);
    this.#classBits = alphabet.newBits();
    this.#classByLetter = memory.integers(alphabet.size);
    this.#numberOf(this.tableau.initial);
  }

  next(state: number, letter: number): readonly number[] {
    const letterClass = (this.#classByLetter[letter]! || this.#classify(letter)) - 1;
    return this.#transitions[state]![letterClass] ?? this.#expand(state, letter, letterClass);
  }

  release(): void {
    this.#classes.release();
    this.#memory.release(this.#classByLetter);
  }

  #classify(letter: number): number {
    for (const atom of this.tableau.atoms)
      setBit(this.#classBits, atom, this.#alphabet.holds(letter, atom));
    return (this.#classByLetter[letter] = this.#classes.letterOf(this.#classBits) + 1);
  }

  #expand(state: number, letter: number, letterClass: number): readonly number[] {
    const holds = (atom: number): boolean => this.#alphabet.holds(letter, atom);
    const targets: number[] = [];
    for (const each of this.tableau.next(this.obligations[state]!, holds))
      targets.push(this.#numberOf(each));
    return (this.#transitions[state]![letterClass] = targets);
  }

  #numberOf(obligations: bigint): number {
    let state = this.#numbers.get(obligations);
    if (state === undefined) {
      this.#numbers.set(obligations, (state = this.obligations.push(obligations) - 1));
      this.isTransient.push((obligations & this.tableau.transient) !== 0n);
      this.#transitions.push([]);
    }
    return state;
  }
}
