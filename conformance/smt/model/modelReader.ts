// Reads TLA+ values from the solver's current model. The solver is asked only for the values of its
// symbols at literal arguments, which all solvers print alike.

import { ValueTable } from '../../value/table.ts';
import type { TlaValue } from '../../value/value.ts';
import {
  FALSE,
  integer,
  isQuantifier,
  placeholder,
  TRUE,
  truth,
  type Expr,
} from '../logic/expr.ts';
import { withArgs } from '../logic/rewrite.ts';
import { applicationText, type Script } from '../logic/script.ts';
import { atomValue } from '../symbolic/atoms.ts';
import { apply, domainOf } from '../symbolic/equality.ts';
import { range } from '../symbolic/sets.ts';
import { isListed, maxListSize, type SetValue, type Value } from '../symbolic/value.ts';
import { Untranslatable, type SendCommands } from '../translation.ts';

const maxValues = 20_000;

const unreadable = (): Untranslatable => new Untranslatable('the model has no finite description');

export class ModelReader {
  readonly #literals = new Map<Expr, Expr>();
  #values = 0;

  constructor(
    readonly script: Script,
    readonly send: SendCommands,
  ) {}

  /** Throws `Untranslatable` if the value is infinite, undefined or too large. */
  async value(value: Value): Promise<TlaValue> {
    // The table merges equal elements, and turns functions into sequences and records.
    const table = new ValueTable();
    return table.value(table.intern(await this.#value(value)));
  }

  async literal(expr: Expr): Promise<Expr> {
    if (expr.literal !== undefined) return expr;
    const result = this.#literals.get(expr) ?? (await this.#evaluate(expr));
    if (result.literal === undefined) throw unreadable();
    this.#literals.set(expr, result);
    return result;
  }

  async #evaluate(expr: Expr): Promise<Expr> {
    const { op, args } = expr;
    if (isQuantifier(op)) throw unreadable();
    if (op === 'ite') return this.literal(args[(await this.#holds(args[0]!)) ? 1 : 2]!);
    const literals: Expr[] = [];
    for (const each of args) {
      const literal = await this.literal(each);
      if ((op === 'and' && literal === FALSE) || (op === 'or' && literal === TRUE)) return literal;
      literals.push(literal);
    }
    const result = withArgs(expr, literals);
    if (op !== 'apply') return result;
    return result === expr ? this.#lookUp(expr) : this.literal(result);
  }

  async #lookUp({ symbol, args, sort }: Expr): Promise<Expr> {
    const { script } = this;
    const name = script.symbols.get(symbol!);
    const atoms = [...script.atoms.values()].filter(({ expr }) => expr.sort === sort);
    // The query does not constrain a symbol that it does not mention.
    if (name === undefined) return atoms[0]?.expr ?? placeholder(sort);
    if (args.some(({ literal }) => typeof literal === 'string' && !script.atoms.has(literal)))
      throw unreadable();
    const operands = args.map((each) => script.textOf(each));
    const term = applicationText(name, operands);
    if (sort === 'Int') {
      const answer = await this.send(`(get-value (${term}))`);
      const [, sign, digits] = /\s(\(-\s+)?(\d+)[\s)]*$/.exec(answer) ?? [];
      if (digits === undefined) throw unreadable();
      return integer(sign === undefined ? BigInt(digits) : -BigInt(digits));
    }
    if (sort === 'Bool') return truth(await this.#isTrue(term));
    for (const each of atoms) if (await this.#isTrue(`(= ${term} ${each.name})`)) return each.expr;
    throw unreadable();
  }

  async #isTrue(term: string): Promise<boolean> {
    return /\strue[\s)]*$/.test(await this.send(`(get-value (${term}))`));
  }

  async #holds(formula: Expr): Promise<boolean> {
    return (await this.literal(formula)) === TRUE;
  }

  async #elements(set: SetValue): Promise<readonly Value[]> {
    const bounds = set.range;
    const known = bounds && range(await this.literal(bounds.low), await this.literal(bounds.high));
    const parts = (known ?? set).parts(maxListSize);
    if (!isListed(parts)) throw unreadable();
    const elements: Value[] = [];
    for (const { guard, value } of parts) if (await this.#holds(guard)) elements.push(value);
    return elements;
  }

  async #value(value: Value): Promise<TlaValue> {
    if (++this.#values > maxValues) throw unreadable();
    if (value.kind === 'scalar') {
      const { literal } = await this.literal(value.expr);
      return typeof literal === 'string' ? atomValue(literal) : literal!;
    }
    if (value.kind === 'variant') {
      for (const each of value.cases)
        if (await this.#holds(each.guard)) return this.#value(each.value);
      throw unreadable();
    }
    const table = new ValueTable();
    const distinct = new Map<number, Value>();
    for (const each of await this.#elements(value.kind === 'set' ? value : domainOf(value)))
      distinct.set(table.intern(await this.#value(each)), each);
    if (value.kind === 'set') return new Set([...distinct.keys()].map((id) => table.value(id)));
    const entries = new Map<TlaValue, TlaValue>();
    for (const [id, key] of distinct)
      entries.set(table.value(id), await this.#value(apply(value, key)));
    return entries;
  }
}
