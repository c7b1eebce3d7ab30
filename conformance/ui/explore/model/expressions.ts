// The TLA+ expressions that a user of the explorer watches or searches for, compiled on first use.

import type { Model } from './model.ts';
import { expressionsOf, type Compiled, type Expression } from '../../../tla/expression/unit.ts';

export type Compile = (expressions: readonly string[]) => Promise<Compiled>;

export class Expressions {
  readonly #compiled = new Map<string, Expression>();
  /**
   * Failed compilations stay cached too, because the page asks again at every step and each attempt
   * runs SANY.
   */
  readonly #compiling = new Map<string, Promise<void>>();
  readonly #model: Model;
  readonly #compile: Compile | undefined;

  constructor(model: Model, compile: Compile | undefined) {
    this.#model = model;
    this.#compile = compile;
    for (const entry of model.data.expressions)
      this.#compiled.set(entry.name, {
        isAction: entry.isAction,
        value: (previous, state) => model.value(entry, previous, state),
      });
  }

  add(batch: Compiled): void {
    for (const [text, expression] of expressionsOf(batch, this.#model.data.variables))
      this.#compiled.set(text, expression);
  }

  async get(text: string): Promise<Expression> {
    const ready = this.#compiled.get(text.trim());
    if (ready !== undefined) return ready;
    if (this.#compile === undefined)
      throw new Error(
        'An offline page evaluates only variables and state definitions, by name. Run bisim explore for other expressions.',
      );
    if (!this.#compiling.has(text))
      this.#compiling.set(
        text,
        this.#compile([text]).then((batch) => this.add(batch)),
      );
    await this.#compiling.get(text);
    return this.#compiled.get(text.trim())!;
  }
}
