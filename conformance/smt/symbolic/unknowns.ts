// Supplies the SMT symbols or variables that an arbitrary value is made of.

import {
  call,
  freshVariable,
  nextId,
  node,
  type Expr,
  type Interval,
  type SmtSymbol,
  type Sort,
} from '../logic/expr.ts';
import { Untranslatable } from '../translation.ts';

export interface Unknowns {
  /** See `TranslationInput.maxSize`. */
  readonly maxSize?: number | undefined;
  /** Applies the unknown function of this name. */
  get(name: string, args: readonly Expr[], sort: Sort, bounds?: Interval): Expr;
}

const signature = (name: string, args: readonly Expr[], sort: Sort): string =>
  [name, ...args.map((each) => each.sort), sort].join(' ');

/** Uninterpreted symbols, for states, constants and the arguments of actions. */
export class FreeUnknowns implements Unknowns {
  readonly #symbols = new Map<string, SmtSymbol>();

  constructor(
    readonly maxSize: number | undefined,
    readonly isConstant = false,
  ) {}

  get(name: string, args: readonly Expr[], sort: Sort, bounds?: Interval): Expr {
    const key = signature(name, args, sort);
    const { isConstant } = this;
    const symbol = this.#symbols.get(key) ?? { id: nextId(), name, sort, bounds, isConstant };
    this.#symbols.set(key, symbol);
    return call(symbol, args);
  }
}

const arraySort = (args: readonly Expr[], sort: Sort): Sort =>
  args.reduceRight((range, each) => `(Array ${each.sort} ${range})`, sort);

/** Variables for a quantifier. Functions become arrays, which SMT-LIB can quantify over. */
export class BoundUnknowns implements Unknowns {
  readonly #variables = new Map<string, Expr>();
  #isClosed = false;

  get(name: string, args: readonly Expr[], sort: Sort): Expr {
    const key = signature(name, args, sort);
    if (!this.#variables.has(key)) {
      if (this.#isClosed)
        throw new Untranslatable('a quantifier over this set of sets or functions is unsupported');
      this.#variables.set(key, freshVariable(arraySort(args, sort)));
    }
    return args.reduce(
      (array, index, i) => node('select', arraySort(args.slice(i + 1), sort), [array, index]),
      this.#variables.get(key)!,
    );
  }

  /** Returns the variables to bind. Any later one would escape the quantifier. */
  close(): readonly Expr[] {
    this.#isClosed = true;
    return [...this.#variables.values()];
  }
}
