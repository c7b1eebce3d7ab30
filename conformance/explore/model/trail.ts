// Follows the evaluation of an action: its arguments, what `\E` has chosen, and which conjuncts hold.

import { attempted } from '../../engine/value/given.ts';
import { hashOf, type Atom, type Value } from '../../engine/value/value.ts';

export interface NamedValue {
  readonly name: string;
  readonly value: Value;
}

type LazyArguments = readonly (readonly [Atom, () => Value])[];

/** The evaluation of an action for one list of arguments. */
class Attempt {
  args: readonly NamedValue[] = [];
  /** Whether each conjunct that was reached ever held. */
  readonly outcomes = new Map<number, boolean>();
  last: number | undefined;

  /** A conjunct that holds for some choice is not what disables the action, and later ones are never reached. */
  get neverHeld(): number[] {
    return [...this.outcomes].filter(([, held]) => !held).map(([conjunct]) => conjunct);
  }

  /** Under `\A`, the conjunct that failed may have held for an earlier element. */
  get falseConjuncts(): number[] {
    const { neverHeld, last } = this;
    return neverHeld.length > 0 || last === undefined ? neverHeld : [last];
  }
}

export class Trail {
  readonly picked: NamedValue[] = [];
  /** The quantifiers and conjuncts around the action. */
  readonly outer = new Attempt();
  readonly attempts: Attempt[] = [];
  current: Attempt | undefined;
  #args: LazyArguments = [];

  constructor(private readonly attemptsMax = 0) {
    if (attemptsMax > 0) this.current = this.outer;
  }

  /** Omits arguments that have no finite value. */
  get args(): NamedValue[] {
    const args: NamedValue[] = [];
    for (const [{ text: name }, evaluate] of this.#args)
      attempted(() => {
        const value = evaluate();
        hashOf(value);
        args.push({ name, value });
        return true;
      });
    return args;
  }

  enter(args: LazyArguments): void {
    this.#args = args;
    this.current = undefined;
    if (this.attempts.length >= this.attemptsMax) return;
    this.current = new Attempt();
    this.current.args = this.args;
    this.attempts.push(this.current);
  }

  leave(): void {
    if (this.attemptsMax > 0) this.current = this.outer;
  }

  pick({ text: name }: Atom, value: Value): void {
    this.picked.push({ name, value });
  }

  unpick(count: number): void {
    this.picked.length -= count;
  }

  reach(conjunct: number): void {
    const { current } = this;
    if (current === undefined) return;
    current.last = conjunct;
    if (!current.outcomes.has(conjunct)) current.outcomes.set(conjunct, false);
  }

  pass(conjunct: number): void {
    this.current?.outcomes.set(conjunct, true);
  }
}
