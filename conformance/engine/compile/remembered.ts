// Operators whose values are worth being remembered: those that go through sets, of at most one argument. Invariants:
// a value is taken for an argument only while all variables that it was found from are what they were.

import type { Operator, Term } from '../term.ts';
import type { Analysis } from './analysis.ts';
import type { Code } from './code.ts';
import type { Scope } from './scope.ts';
import { isStandard } from './standard.ts';

/** Beyond them variables share a bit. */
const bitsMax = 30;
const readsMax = 12;

export class Remembered {
  readonly #loops = new Map<string, boolean>();

  constructor(
    private readonly analysis: Analysis,
    private readonly code: Code,
  ) {}

  /** It goes through a set, itself or by what it calls. */
  #isLong(term: Term | undefined): boolean {
    if (term === undefined) return false;
    if (term.kind === 'binding') return true;
    if (term.kind === 'let' || term.kind === 'instance') return this.#isLong(term.body);
    if ('args' in term && term.args.some((each) => this.#isLong(each))) return true;
    if (term.kind !== 'call') return false;
    const { id, body, name, module } = term.operator;
    if (isStandard(name, module)) return false;
    const known = this.#loops.get(id);
    if (known !== undefined) return known;
    this.#loops.set(id, false);
    const is = this.#isLong(body);
    this.#loops.set(id, is);
    return is;
  }

  /** The variables, as JavaScript has them, that a value is found from; undefined: it is not worth it. */
  reads(operator: Operator, { isNext, given }: Scope): readonly string[] | undefined {
    if (operator.params.length > 1 || given !== undefined) return undefined;
    const { variables, primes, applies } = this.analysis.needsOfOperator(operator);
    if (primes || applies || !this.#isLong(operator.body)) return undefined;
    if (variables >>> bitsMax !== 0) return undefined;
    const places = Array.from({ length: bitsMax }, (_, i) => i).filter((i) => (variables >> i) & 1);
    return places.length > readsMax ? undefined : places.map((i) => `${isNext ? 'n' : 's'}${i}`);
  }

  /** `name` is the operator as it is; what is returned asks it only for what is not known. */
  function(name: string, param: string | undefined, reads: readonly string[]): string {
    const { code } = this;
    const [own, known] = [code.fresh('g'), code.fresh('r')];
    code.outside(`const ${known} = new Recent();`);
    if (reads.length > 0) code.outside(`var ${reads.map((each) => `${known}${each}`).join(', ')};`);
    const differs = reads.map((each) => `${known}${each} !== ${each}`).join(' || ');
    const given = param ?? '0';
    code.functionNamed(`${known}f`, [], () => {
      for (const each of reads) code.add(`${known}${each} = ${each};`);
      code.add(`${known}.forget();`);
    });
    code.functionNamed(own, param === undefined ? [] : [param], () => {
      if (reads.length > 0) code.add(`if (${differs}) ${known}f();`);
      code.add(`const of = ${known}.of(${given});`);
      code.add('if (of !== undefined) return of;');
      code.add(`const found = ${name}(${param ?? ''});`);
      // On the way another state may have been looked at.
      if (reads.length > 0) code.add(`if (${differs}) ${known}f();`);
      code.add(`return ${known}.keep(${given}, found);`);
    });
    return own;
  }
}
