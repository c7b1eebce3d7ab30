// The TLA+ expressions that a user of the explorer watches or searches for, compiled on first use.

import type { Value } from '../../../tla/engine/entry/values.ts';
import { instantiate, setStates, type Compiled, type State, type Model } from './model.ts';

export interface Expression {
  /** Whether the expression has primes, and therefore no value in a first state. */
  readonly isAction: boolean;
  value(previous: State | undefined, state: State): Value;
}

export type Compile = (expressions: readonly string[]) => Promise<Compiled>;

export class Expressions {
  readonly #compiled = new Map<string, Expression>();
  /**
   * Failed compilations stay cached too, because the page asks again at every step and each attempt
   * starts Java.
   */
  readonly #compiling = new Map<string, Promise<void>>();

  constructor(
    private readonly model: Model,
    private readonly compile: Compile | undefined,
  ) {
    for (const entry of model.data.expressions)
      this.#compiled.set(entry.name, {
        isAction: entry.isAction,
        value: (previous, state) => model.value(entry, previous, state),
      });
  }

  add(batch: Compiled): void {
    const functions = instantiate(batch);
    // Each run of the parser may number the variables differently, so states are reordered to
    // match.
    const columns = batch.data.variables.map((name) => this.model.data.variables.indexOf(name));
    const reordered = (state: State): State => columns.map((column) => state[column]!);
    for (const { name, entry, isAction } of batch.data.expressions)
      this.#compiled.set(name.trim(), {
        isAction,
        value: (previous, state) => {
          setStates(functions, reordered(previous ?? state), reordered(state));
          return functions[entry]!() as Value;
        },
      });
  }

  async get(text: string): Promise<Expression> {
    const ready = this.#compiled.get(text.trim());
    if (ready !== undefined) return ready;
    if (this.compile === undefined)
      throw new Error(
        'An offline page evaluates only variables and state definitions, by name. Run bisim explore for other expressions.',
      );
    if (!this.#compiling.has(text))
      this.#compiling.set(
        text,
        this.compile([text]).then((batch) => this.add(batch)),
      );
    await this.#compiling.get(text);
    return this.#compiled.get(text.trim())!;
  }
}
