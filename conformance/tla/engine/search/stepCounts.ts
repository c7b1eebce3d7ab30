// Counts the steps of each action, and remembers some of the states in which the search took it.

/** The source of a step is remembered whenever its action's count has grown by this factor. */
const growthFactor = 1.5;

export class StepCounts {
  /** By action. */
  readonly generated: Float64Array;
  /** By action: the indexes of states, from all phases of the search. */
  readonly sources: readonly number[][];
  readonly #nextRemembered: Float64Array;

  constructor(actionCount: number) {
    this.generated = new Float64Array(actionCount);
    this.sources = Array.from({ length: actionCount }, () => []);
    this.#nextRemembered = new Float64Array(actionCount);
  }

  add(action: number, source: number): void {
    const count = ++this.generated[action]!;
    if (count < this.#nextRemembered[action]!) return;
    this.#nextRemembered[action] = count * growthFactor;
    this.sources[action]!.push(source);
  }
}
