// The variables that an action leaves as they are, whichever way it is taken, and those that it changes at most at one of
// its arguments. What must hold: a step that changes more is none of the action's; where that is not certain, the variable
// is not among them.

import type { Operator, Term } from '../term.ts';
import { variableBit } from '../variableBit.ts';
import type { Compiler } from './compiler.ts';

/** Beyond them variables share a bit, which says nothing of one. */
const bitsMax = 30;

/** Of a pair in a CASE. */
const valueOf = (pair: Term): Term | undefined =>
  pair.kind === 'builtin' ? pair.args[1] : undefined;

const pathOf = (pair: Term): readonly Term[] => {
  const path = pair.kind === 'builtin' ? pair.args[0] : undefined;
  return path?.kind === 'builtin' ? path.args : [];
};

type Find = (body: Term, param: string | undefined) => number;

export class LeftAlone {
  readonly #c: Compiler;
  /** By operator and parameter, as an action, a name of variables and a value; those under way say nothing yet. */
  readonly #actions = new Map<string, number>();
  readonly #names = new Map<string, number>();
  readonly #values = new Map<string, number>();

  constructor(c: Compiler) {
    this.#c = c;
  }

  /** A bit for each; not for terms under an INSTANCE, whose variables are others. `at`: they may change there. */
  by(term: Term | undefined, at?: string): number {
    if (term === undefined) return 0;
    if (term.kind === 'let') return this.by(term.body, at);
    if (term.kind === 'call')
      return this.#of(term, at, this.#actions, (body, param) => this.by(body, param));
    if (term.kind === 'binding')
      return term.name === '$BoundedExists' ? this.by(term.args[0], at) : 0;
    if (term.kind !== 'builtin') return 0;
    const { name, args } = term;
    const [first, second, third] = args;
    switch (name) {
      case 'UNCHANGED':
        return this.#named(first);
      case '=':
        return at === undefined ? 0 : this.#next(first) & this.#only(second, at);
      case '\\land':
      case '$ConjList':
        return args.reduce((bits, each) => bits | this.by(each, at), 0);
      case '\\lor':
      case '$DisjList':
        return args.reduce((bits, each) => bits & this.by(each, at), -1);
      case '$IfThenElse':
        return (this.by(first, at) | this.by(second, at)) & this.by(third, at);
      case '$Case':
        return args.reduce((bits, each) => bits & this.by(valueOf(each), at), -1);
      default:
        return 0;
    }
  }

  /** What an action of an argument changes at most there. */
  byArgument(operator: Operator, index: number): number {
    const param = operator.params[index];
    return param === undefined || param.arity > 0 ? 0 : this.by(operator.body, param.id);
  }

  #of(
    { operator, args }: { readonly operator: Operator; readonly args: readonly Term[] },
    at: string | undefined,
    known: Map<string, number>,
    find: Find,
  ): number {
    const { declared, calls } = this.#c;
    const { id, params } = operator;
    const isOther = declared.operators.has(id) || declared.values.has(id);
    if (isOther || calls.isStandard(operator)) return 0;
    const index = args.findIndex((each) => each.kind === 'parameter' && each.id === at);
    const param = at === undefined ? undefined : params[index]?.id;
    const key = `${id} ${param ?? ''}`;
    const before = known.get(key);
    if (before !== undefined) return before;
    known.set(key, 0);
    const bits = find(operator.body, param);
    known.set(key, bits);
    return bits;
  }

  #bitOf(id: string): number {
    const index = this.#c.declared.variables.get(id);
    return index !== undefined && index < bitsMax ? variableBit(index) : 0;
  }

  /** Of a variable, or a tuple of some, perhaps under a name. */
  #named(term: Term | undefined): number {
    if (term?.kind === 'variable') return this.#bitOf(term.id);
    if (term?.kind === 'call' && term.args.length === 0)
      return this.#of(term, undefined, this.#names, (body) => this.#named(body));
    if (term?.kind !== 'builtin' || term.name !== '$Tuple') return 0;
    return term.args.reduce((bits, each) => bits | this.#named(each), 0);
  }

  /** Of a primed variable. */
  #next(term: Term | undefined): number {
    if (term?.kind !== 'builtin' || term.name !== "'") return 0;
    const [variable] = term.args;
    return variable?.kind === 'variable' ? this.#bitOf(variable.id) : 0;
  }

  /** The variable of which a value is what it was, but for this place. */
  #only(term: Term | undefined, at: string): number {
    if (term?.kind === 'variable') return this.#bitOf(term.id);
    if (term?.kind === 'call')
      return this.#of(term, at, this.#values, (body, param) =>
        param === undefined ? 0 : this.#only(body, param),
      );
    if (term?.kind !== 'builtin') return 0;
    const { name, args } = term;
    if (name === '$IfThenElse') return this.#only(args[1], at) & this.#only(args[2], at);
    if (name === '$Case')
      return args.reduce((bits, each) => bits & this.#only(valueOf(each), at), -1);
    const [whole, ...pairs] = args;
    const isThere = pairs.every((pair) => {
      const [first] = pathOf(pair);
      return first?.kind === 'parameter' && first.id === at;
    });
    return name === '$Except' && isThere ? this.#only(whole, at) : 0;
  }
}
