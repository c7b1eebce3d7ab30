import type { TableMemory } from '../search/tableMemory.ts';
import type { Alphabet } from './alphabet.ts';
import { ChunkedList } from './chunkedList.ts';

/**
 * A graph whose steps are labelled with letters, in four bytes per state and eight per step. The
 * steps are numbered, and those of one state are consecutive. A state that is never started has none.
 */
export class LabelledGraph {
  /** One more than the greatest state that was started, or is the target of a step. */
  stateCount = 0;
  hasMergedSteps = false;
  readonly alphabet: Alphabet;
  readonly memory: TableMemory;
  readonly #firstSteps: ChunkedList;
  readonly #targets: ChunkedList;
  /** The letter, followed by one bit for `isMerged`. */
  readonly #labels: ChunkedList;

  constructor(alphabet: Alphabet, memory: TableMemory) {
    this.alphabet = alphabet;
    this.memory = memory;
    this.#firstSteps = new ChunkedList(memory);
    this.#targets = new ChunkedList(memory);
    this.#labels = new ChunkedList(memory);
  }

  get stepCount(): number {
    return this.#targets.length;
  }

  /** Begins the steps of a state with its stuttering step. States must come in ascending order. */
  startState(state: number, stutteringLetter: number): void {
    this.startSteps(state);
    this.addStep(state, stutteringLetter, false);
  }

  /** Like `startState`, but adds no step. */
  startSteps(state: number): void {
    const firstSteps = this.#firstSteps;
    if (state < firstSteps.length) throw new Error(`state ${state} is started out of order`);
    while (firstSteps.length <= state) firstSteps.push(this.#targets.length);
    if (state >= this.stateCount) this.stateCount = state + 1;
  }

  /**
   * Adds a step from the state that was started last. It `isMerged` if it really leads to a different
   * state, which a VIEW merges with `to`. Repeating a step costs only memory.
   */
  addStep(to: number, letter: number, isMerged: boolean): void {
    this.#targets.push(to);
    this.#labels.push((letter << 1) | (isMerged ? 1 : 0));
    if (to >= this.stateCount) this.stateCount = to + 1;
    if (isMerged) this.hasMergedSteps = true;
  }

  /** The steps of a state end before `firstStep(state + 1)`. */
  firstStep(state: number): number {
    return state < this.#firstSteps.length ? this.#firstSteps.get(state) : this.#targets.length;
  }

  target(step: number): number {
    return this.#targets.get(step);
  }

  letter(step: number): number {
    return this.#labels.get(step) >> 1;
  }

  isMerged(step: number): boolean {
    return (this.#labels.get(step) & 1) !== 0;
  }

  release(): void {
    for (const list of [this.#firstSteps, this.#targets, this.#labels]) list.release();
  }
}
