// Each action of a next-state relation as a search of its own: for its steps with the arguments that are known. What must
// hold: with none given, the actions together find what Next does.

import type { Leaf, Passed } from '../spec/nextLeaves.ts';
import type { Span } from '../spec/syntax.ts';
import type { Binder, Operator, Parameter, Term, TermReader } from './term.ts';

/** A term over sets: each holds the argument where it is known, and is empty where it is not. */
export interface ActionSteps {
  readonly given: readonly Parameter[];
  readonly term: Term;
}

export interface NamedLeaf {
  readonly leaf: Leaf;
  /** Places of the operands that may be given. */
  readonly given: readonly number[];
  /** Evaluated in place of the leaf's expression. Its sets follow those of the operands. */
  readonly instead?: ActionSteps;
}

/** Whether a parameter is one of the sets in `given`, which are not part of the spec. */
export const isGivenId = (id: string): boolean => id.startsWith('given ');

export const builtin = (name: string, args: readonly Term[], span: Span): Term => ({
  kind: 'builtin',
  name,
  args,
  span,
});

export const parameter = ({ id, name }: Parameter, span: Span): Term => ({
  kind: 'parameter',
  id,
  name,
  args: [],
  span,
});

/** `body` between its sibling conjuncts, or as the body of the operator around it. `key` must be unique. */
export function aroundAction(
  reader: TermReader,
  passed: Exclude<Passed, { kind: 'exists' }>,
  body: Term,
  key: string,
): Term {
  const { span } = body;
  const term = (each: Leaf['expression']): Term => reader.term(each);
  if (passed.kind === 'beside')
    return builtin(
      '$ConjList',
      [...passed.before.map(term), body, ...passed.after.map(term)],
      span,
    );
  const { operator, expression } = passed;
  if (operator.params.length === 0) return body;
  const own: Operator = { ...reader.operator(operator), id: `${operator.id} of ${key}`, body };
  const args = reader.syntax.operands(expression).map(term);
  const call: Term = { kind: 'call', operator: own, args, span };
  return { kind: 'let', operators: [own], body: call, span };
}

class Writer {
  /** By id of what a quantifier binds: the set that may hold its value. */
  readonly #picked = new Map<string, Parameter>();

  constructor(
    private readonly reader: TermReader,
    private readonly number: number,
  ) {}

  written({ leaf: { expression, path }, given, instead }: NamedLeaf): ActionSteps {
    const { reader, number } = this;
    const action = reader.term(expression);
    const { span } = action;
    const operands = action.kind === 'call' ? action.args : [];
    const checks: Term[] = [];
    const params = given.map((at): Parameter => {
      const param = { id: `given ${number} ${at}`, name: 'given', arity: 0 };
      const bound = this.#boundAs(operands[at], path);
      if (bound !== undefined && !this.#picked.has(bound)) this.#picked.set(bound, param);
      else checks.push(this.#check(param, operands[at]!));
      return param;
    });
    const own = instead?.term ?? action;
    const inner = checks.length === 0 ? own : builtin('$ConjList', [...checks, own], span);
    const term = path.reduceRight((body, passed, at) => this.#around(passed, body, at), inner);
    return { given: [...params, ...(instead?.given ?? [])], term };
  }

  /** The quantifier's name that an operand is, perhaps under other names on the way. */
  #boundAs(operand: Term | undefined, path: readonly Passed[]): string | undefined {
    let named = operand;
    for (const passed of path.toReversed()) {
      if (named?.kind !== 'parameter') return undefined;
      const { id } = named;
      if (passed.kind === 'call') {
        const at = passed.operator.params.indexOf(id);
        if (at >= 0) named = this.reader.term(this.reader.syntax.operands(passed.expression)[at]!);
      } else if (passed.kind === 'exists') {
        const binder = this.#binders(passed.expression).find(({ params }) =>
          params.some((each) => each.id === id),
        );
        if (binder !== undefined) return binder.isTuple ? undefined : id;
      }
    }
    return undefined;
  }

  #binders(expression: Leaf['expression']): readonly Binder[] {
    const term = this.reader.term(expression);
    return term.kind === 'binding' ? term.binders : [];
  }

  #isOpen(param: Parameter, span: Span): Term {
    return builtin('=', [parameter(param, span), builtin('$SetEnumerate', [], span)], span);
  }

  #check(param: Parameter, operand: Term): Term {
    const { span } = operand;
    const isIt = builtin('\\in', [operand, parameter(param, span)], span);
    return builtin('\\lor', [this.#isOpen(param, span), isIt], span);
  }

  #around(passed: Passed, body: Term, at: number): Term {
    const { span } = body;
    if (passed.kind === 'exists') {
      const binders = this.#binders(passed.expression).flatMap((each) => this.#narrowed(each));
      return { kind: 'binding', name: '$BoundedExists', binders, args: [body], span };
    }
    return aroundAction(this.reader, passed, body, `${this.number} ${at}`);
  }

  /** Over the value that is given, if it is one of the set: that may be too large to go through. */
  #narrowed(binder: Binder): readonly Binder[] {
    const { params, domain, isTuple } = binder;
    if (isTuple || domain === undefined) return [binder];
    return params.map((param) => {
      const by = this.#picked.get(param.id);
      if (by === undefined) return { ...binder, params: [param] };
      const { span } = domain;
      const each = { id: `${by.id} each`, name: param.name, arity: 0 };
      const over = { params: [each], isTuple: false, domain: parameter(by, span) };
      const inSet = builtin('\\in', [parameter(each, span), domain], span);
      const narrow: Term = {
        kind: 'binding',
        name: '$SubsetOf',
        binders: [over],
        args: [inSet],
        span,
      };
      const set = builtin('$IfThenElse', [this.#isOpen(by, span), domain, narrow], span);
      return { ...binder, params: [param], domain: set };
    });
  }
}

export const actionSteps = (
  reader: TermReader,
  leaves: readonly NamedLeaf[],
): readonly ActionSteps[] => leaves.map((each, number) => new Writer(reader, number).written(each));
