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
  /** For each step its target, and then its letter with one more bit for `isMerged`. */
  readonly #steps: ChunkedList;

  constructor(alphabet: Alphabet, memory: TableMemory) {
    this.alphabet = alphabet;
    this.memory = memory;
    this.#firstSteps = new ChunkedList(memory);
    this.#steps = new ChunkedList(memory);
  }

  get stepCount(): number {
    return this.#steps.length >> 1;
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
    while (firstSteps.length <= state) firstSteps.push(this.stepCount);
    if (state >= this.stateCount) this.stateCount = state + 1;
  }

  /**
   * Adds a step from the state that was started last. It `isMerged` if it really leads to a different
   * state, which a VIEW merges with `to`. Repeating a step costs only memory.
   */
  addStep(to: number, letter: number, isMerged: boolean): void {
    this.#steps.push(to);
    this.#steps.push((letter << 1) | (isMerged ? 1 : 0));
    if (to >= this.stateCount) this.stateCount = to + 1;
    if (isMerged) this.hasMergedSteps = true;
  }

  /** The steps of a state end before `firstStep(state + 1)`. */
  firstStep(state: number): number {
    return state < this.#firstSteps.length ? this.#firstSteps.get(state) : this.stepCount;
  }

  target(step: number): number {
    return this.#steps.get(step << 1);
  }

  letter(step: number): number {
    return this.#steps.get((step << 1) | 1) >> 1;
  }

  /** The step must not be merged. */
  setLetter(step: number, letter: number): void {
    this.#steps.set((step << 1) | 1, letter << 1);
  }

  isMerged(step: number): boolean {
    return (this.#steps.get((step << 1) | 1) & 1) !== 0;
  }

  release(): void {
    this.#firstSteps.release();
    this.#steps.release();
  }
}
