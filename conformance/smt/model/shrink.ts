// Steers the solver to a small model: few elements, short sequences and numbers near zero.

import { integer, integerOf, type Expr } from '../logic/expr.ts';
import type { Script } from '../logic/script.ts';
import { apply, domainOf } from '../symbolic/equality.ts';
import { scalar, type SetValue, type Value } from '../symbolic/value.ts';
import type { SendCommands } from '../translation.ts';
import { ModelReader } from './modelReader.ts';

const maxChecks = 300;
const maxElements = 128;
const maxComponents = 2000;
/** The indexes to shrink where a domain is not known beforehand. */
const firstIndexes = [0, 1, 2, 3];

/** The expressions that determine the size of some values. */
export class Sizes {
  readonly memberships = new Set<Expr>();
  readonly numbers = new Set<Expr>();
  #components = 0;

  add(value: Value): void {
    if (++this.#components > maxComponents) return;
    if (value.kind === 'scalar') {
      if (value.expr.sort === 'Int') this.#note(this.numbers, value.expr);
    } else if (value.kind === 'variant') {
      for (const each of value.cases) this.add(each.value);
    } else if (value.kind === 'set') {
      for (const each of this.#elements(value)) this.add(each);
    } else {
      const domain = domainOf(value);
      if (domain.range) this.#note(this.numbers, domain.range.high);
      const keys = this.#elements(domain);
      if (keys.length === 0 && domain.range)
        keys.push(...firstIndexes.map((index) => scalar(integer(index))));
      for (const key of keys) this.add(apply(value, key));
    }
  }

  #elements(set: SetValue): Value[] {
    const parts = set.parts(maxElements).filter(({ variables }) => variables.length === 0);
    // The last elements go first, which leaves those that the cfg lists first.
    for (const { guard } of parts.toReversed()) this.#note(this.memberships, guard);
    return parts.map(({ value }) => value);
  }

  #note(into: Set<Expr>, expr: Expr): void {
    if (expr.literal === undefined && expr.height === 0) into.add(expr);
  }
}

export const checkSat = async (send: SendCommands): Promise<string> =>
  (await send('(check-sat)')).trim();

export class Shrinker {
  #checks = 0;

  constructor(
    readonly script: Script,
    readonly send: SendCommands,
  ) {}

  /** Adds assertions that keep the query satisfiable. */
  async shrink({ memberships, numbers }: Sizes): Promise<void> {
    await this.#prefer([...memberships], (each) => `(not ${this.script.textOf(each)})`);
    const large = await this.#prefer([...numbers], (each) => this.#within(each, 3n));
    for (const each of large) await this.#minimize(each);
    let small = [...numbers].filter((each) => !large.includes(each));
    for (const limit of [2n, 1n, 0n]) {
      const rejected = await this.#prefer(small, (each) => this.#within(each, limit));
      small = small.filter((each) => !rejected.includes(each));
    }
  }

  #within(number: Expr, limit: bigint): string {
    return `(<= (- ${limit}) ${this.script.textOf(number)} ${limit})`;
  }

  async #attempt(formulas: readonly string[]): Promise<boolean> {
    if (++this.#checks > maxChecks) return false;
    // Assumptions instead of scopes, because Z3's `push` can fail at the resource limit.
    const flag = `preference${this.#checks}`;
    await this.send(
      `(declare-const ${flag} Bool)(assert (=> ${flag} (and true ${formulas.join(' ')})))`,
    );
    const answer = (await this.send(`(check-sat-assuming (${flag}))`)).trim();
    await this.send(answer === 'sat' ? `(assert ${flag})` : `(assert (not ${flag}))`);
    // An attempt that used up the resource limit is too expensive to repeat often.
    if (answer === 'unknown') this.#checks += maxChecks / 3;
    return answer === 'sat';
  }

  /** Asserts `goal` for as many items as possible, and returns the others. */
  async #prefer(items: readonly Expr[], goal: (item: Expr) => string): Promise<readonly Expr[]> {
    if (items.length === 0 || (await this.#attempt(items.map(goal)))) return [];
    if (items.length === 1) return items;
    const half = items.length >> 1;
    const first = await this.#prefer(items.slice(0, half), goal);
    return [...first, ...(await this.#prefer(items.slice(half), goal))];
  }

  async #minimize(number: Expr): Promise<void> {
    if (++this.#checks > maxChecks || (await checkSat(this.send)) !== 'sat') return;
    const value = integerOf(await new ModelReader(this.script, this.send).literal(number))!;
    let [impossible, possible] = [3n, (value < 0n ? -value : value) + 1n];
    while (possible - impossible > 1n) {
      const middle = (possible + impossible) / 2n;
      if (await this.#attempt([this.#within(number, middle)])) possible = middle;
      else impossible = middle;
    }
  }
}
