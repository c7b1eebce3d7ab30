// Turns a satisfiable SMT query into small TLA+ states, with few elements, short sequences and
// numbers near zero. The solver is asked only for the values of its symbols at literal arguments,
// which all solvers print in the same way. The result is not trusted: the engine confirms the
// states. Strings and model values are called atoms.

import { ValueTable } from '../value/table.ts';
import type { TlaValue } from '../value/value.ts';
import {
  FALSE,
  integer,
  integerOf,
  isQuantifier,
  placeholder,
  TRUE,
  booleanLiteral,
  type Expr,
} from './logic/expr.ts';
import { withArgs } from './logic/rewrite.ts';
import { applicationText, Script } from './logic/script.ts';
import { atomValue, type Atoms } from './symbolic/atoms.ts';
import { apply, domainOf } from './symbolic/equality.ts';
import { range } from './symbolic/sets.ts';
import { isEnumerated, maxListSize, scalar, type SetValue, type Value } from './symbolic/value.ts';
import { Untranslatable, type Model, type SendCommands, type State } from './translation.ts';

const maxValues = 20_000;

const unreadableModelError = (): Untranslatable =>
  new Untranslatable('the model has no finite description');

class ModelReader {
  readonly #literals = new Map<Expr, Expr>();
  #valueCount = 0;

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
    if (result.literal === undefined) throw unreadableModelError();
    this.#literals.set(expr, result);
    return result;
  }

  async #evaluate(expr: Expr): Promise<Expr> {
    const { op, args } = expr;
    if (isQuantifier(op)) throw unreadableModelError();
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
      throw unreadableModelError();
    const operands = args.map((each) => script.textOf(each));
    const term = applicationText(name, operands);
    if (sort === 'Int') {
      const answer = await this.send(`(get-value (${term}))`);
      const [, sign, digits] = /\s(\(-\s+)?(\d+)[\s)]*$/.exec(answer) ?? [];
      if (digits === undefined) throw unreadableModelError();
      return integer(sign === undefined ? BigInt(digits) : -BigInt(digits));
    }
    if (sort === 'Bool') return booleanLiteral(await this.#isTrue(term));
    for (const each of atoms) if (await this.#isTrue(`(= ${term} ${each.name})`)) return each.expr;
    throw unreadableModelError();
  }

  async #isTrue(term: string): Promise<boolean> {
    return /\strue[\s)]*$/.test(await this.send(`(get-value (${term}))`));
  }

  async #holds(formula: Expr): Promise<boolean> {
    return (await this.literal(formula)) === TRUE;
  }

  async #elements(set: SetValue): Promise<readonly Value[]> {
    const bounds = set.range;
    const literalRange =
      bounds && range(await this.literal(bounds.low), await this.literal(bounds.high));
    const parts = (literalRange ?? set).parts(maxListSize);
    if (!isEnumerated(parts)) throw unreadableModelError();
    const elements: Value[] = [];
    for (const { guard, value } of parts) if (await this.#holds(guard)) elements.push(value);
    return elements;
  }

  async #value(value: Value): Promise<TlaValue> {
    if (++this.#valueCount > maxValues) throw unreadableModelError();
    if (value.kind === 'scalar') {
      const { literal } = await this.literal(value.expr);
      return typeof literal === 'string' ? atomValue(literal) : literal!;
    }
    if (value.kind === 'variant') {
      for (const each of value.cases)
        if (await this.#holds(each.guard)) return this.#value(each.value);
      throw unreadableModelError();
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

const maxChecks = 300;
const maxElements = 128;
const maxComponents = 2000;
/** The indexes to shrink if a function's domain is not known in advance. */
const firstIndexes = [0, 1, 2, 3];

/**
 * The expressions that determine the size of some values: the conditions for membership in their
 * sets, and their integers.
 */
class SizeExpressions {
  readonly memberships = new Set<Expr>();
  readonly numbers = new Set<Expr>();
  #components = 0;

  add(value: Value): void {
    if (++this.#components > maxComponents) return;
    if (value.kind === 'scalar') {
      if (value.expr.sort === 'Int') this.#collect(this.numbers, value.expr);
    } else if (value.kind === 'variant') {
      for (const each of value.cases) this.add(each.value);
    } else if (value.kind === 'set') {
      for (const each of this.#elements(value)) this.add(each);
    } else {
      const domain = domainOf(value);
      if (domain.range) this.#collect(this.numbers, domain.range.high);
      const keys = this.#elements(domain);
      if (keys.length === 0 && domain.range)
        keys.push(...firstIndexes.map((index) => scalar(integer(index))));
      for (const key of keys) this.add(apply(value, key));
    }
  }

  #elements(set: SetValue): Value[] {
    const parts = set.parts(maxElements).filter(({ variables }) => variables.length === 0);
    // Try to remove the last elements first, so that those which the cfg lists first remain.
    for (const { guard } of parts.toReversed()) this.#collect(this.memberships, guard);
    return parts.map(({ value }) => value);
  }

  #collect(into: Set<Expr>, expr: Expr): void {
    if (expr.literal === undefined && expr.height === 0) into.add(expr);
  }
}

const checkSat = async (send: SendCommands): Promise<string> => (await send('(check-sat)')).trim();

class Shrinker {
  #checks = 0;

  constructor(
    readonly script: Script,
    readonly send: SendCommands,
  ) {}

  /** Shrinks the model by adding assertions, as long as the query stays satisfiable. */
  async shrink({ memberships, numbers }: SizeExpressions): Promise<void> {
    await this.#assertWherePossible(
      [...memberships],
      (each) => `(not ${this.script.textOf(each)})`,
    );
    const largeNumbers = await this.#assertWherePossible([...numbers], (each) =>
      this.#absoluteAtMost(each, 3n),
    );
    for (const each of largeNumbers) await this.#minimize(each);
    let smallNumbers = [...numbers].filter((each) => !largeNumbers.includes(each));
    for (const limit of [2n, 1n, 0n]) {
      const rejected = await this.#assertWherePossible(smallNumbers, (each) =>
        this.#absoluteAtMost(each, limit),
      );
      smallNumbers = smallNumbers.filter((each) => !rejected.includes(each));
    }
  }

  #absoluteAtMost(number: Expr, limit: bigint): string {
    return `(<= (- ${limit}) ${this.script.textOf(number)} ${limit})`;
  }

  async #assertIfSatisfiable(formulas: readonly string[]): Promise<boolean> {
    if (++this.#checks > maxChecks) return false;
    // Uses `check-sat-assuming` instead of `push` and `pop`, because Z3's `push` can fail at the
    // resource limit.
    const flag = `preference${this.#checks}`;
    await this.send(
      `(declare-const ${flag} Bool)(assert (=> ${flag} (and true ${formulas.join(' ')})))`,
    );
    const answer = (await this.send(`(check-sat-assuming (${flag}))`)).trim();
    await this.send(answer === 'sat' ? `(assert ${flag})` : `(assert (not ${flag}))`);
    // An attempt that used up the resource limit is too expensive to repeat often, so it counts as
    // many checks.
    if (answer === 'unknown') this.#checks += maxChecks / 3;
    return answer === 'sat';
  }

  /** Asserts `goal` for as many items as possible, and returns the others. */
  async #assertWherePossible(
    items: readonly Expr[],
    goal: (item: Expr) => string,
  ): Promise<readonly Expr[]> {
    if (items.length === 0 || (await this.#assertIfSatisfiable(items.map(goal)))) return [];
    if (items.length === 1) return items;
    const half = items.length >> 1;
    const first = await this.#assertWherePossible(items.slice(0, half), goal);
    return [...first, ...(await this.#assertWherePossible(items.slice(half), goal))];
  }

  async #minimize(number: Expr): Promise<void> {
    if (++this.#checks > maxChecks || (await checkSat(this.send)) !== 'sat') return;
    const value = integerOf(await new ModelReader(this.script, this.send).literal(number))!;
    let [unsatisfiableBound, satisfiableBound] = [3n, (value < 0n ? -value : value) + 1n];
    while (satisfiableBound - unsatisfiableBound > 1n) {
      const middle = (satisfiableBound + unsatisfiableBound) / 2n;
      if (await this.#assertIfSatisfiable([this.#absoluteAtMost(number, middle)]))
        satisfiableBound = middle;
      else unsatisfiableBound = middle;
    }
  }
}

type Values = ReadonlyMap<string, Value>;

/** The symbolic counterpart of a `Model`. */
export interface SymbolicModel {
  readonly atoms: Atoms;
  readonly constants: Values;
  readonly before: Values | undefined;
  readonly after: Values | undefined;
  readonly args: (() => readonly Value[]) | undefined;
}

async function unlessUntranslatable<T>(run: () => T | Promise<T>): Promise<T | undefined> {
  try {
    return await run();
  } catch (error) {
    if (error instanceof Untranslatable) return undefined;
    throw error;
  }
}

async function readModel(reader: ModelReader, symbolic: SymbolicModel): Promise<Model> {
  const list = async (values: Iterable<Value>): Promise<TlaValue[]> => {
    const results: TlaValue[] = [];
    for (const value of values) results.push(await reader.value(value));
    return results;
  };
  const state = async (values: Values | undefined): Promise<State | undefined> => {
    const results = values && (await unlessUntranslatable(() => list(values.values())));
    return results && Object.fromEntries([...values.keys()].map((name, i) => [name, results[i]!]));
  };
  return {
    constants: await state(symbolic.constants),
    before: await state(symbolic.before),
    after: await state(symbolic.after),
    args: await unlessUntranslatable(() => symbolic.args && list(symbolic.args())),
  };
}

export async function findModel(
  assertions: readonly Expr[],
  symbolic: SymbolicModel,
  send: SendCommands,
): Promise<Model | 'unsat' | 'unknown'> {
  const { constants, before, after, args, atoms } = symbolic;
  const groups = [new SizeExpressions(), new SizeExpressions()] as const;
  await unlessUntranslatable(() => {
    for (const value of constants.values()) groups[0].add(value);
    for (const value of (before ?? after)?.values() ?? []) groups[1].add(value);
    for (const value of args?.() ?? []) groups[1].add(value);
  });
  const sizeExpressions = groups.flatMap(({ memberships, numbers }) => [
    ...memberships,
    ...numbers,
  ]);
  const script = new Script(assertions, [...sizeExpressions, ...atoms.usedAtoms]);
  await send(script.text);
  const answer = await checkSat(send);
  if (answer !== 'sat') return answer === 'unsat' ? answer : 'unknown';
  // Read a model before shrinking, because the solver may fail to find one again.
  const unshrunkModel = await readModel(new ModelReader(script, send), symbolic);
  const shrinker = new Shrinker(script, send);
  for (const sizes of groups) await unlessUntranslatable(() => shrinker.shrink(sizes));
  if ((await checkSat(send)) !== 'sat') return unshrunkModel;
  return readModel(new ModelReader(script, send), symbolic);
}
