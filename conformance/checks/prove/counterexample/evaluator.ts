// Evaluates individual terms of a spec with the engine independently of the SMT translation.

import { builtin, instantiateCode } from '../../../tla/engine/entry/programs.ts';
import {
  declaredIn,
  isStandard,
  readBehaviour,
  TermReader,
  writeTerm,
  type Behaviour,
  type Declared,
  type Operator,
  type Subformula,
  type Term,
  type TermOptions,
} from '../../../tla/engine/entry/terms.ts';
import {
  EvaluationError,
  FirstSeenOrder,
  fromTla,
  NotComputable,
  shouldFallBackToTlc,
  UnsupportedError,
  type OrderRules,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import type { State } from '../../../tla/smt/translation.ts';
import type { Cfg } from '../../../tla/spec/cfg.ts';
import type { Span, SpecSyntax } from '../../../tla/spec/syntax.ts';

/** A state, as the values of the variables in the order of `Evaluator.variables`. */
export type StateVector = readonly Value[];

export const noSpan: Span = { module: '', line: 0, column: 0, endLine: 0, endColumn: 0 };

export const conjunction = (terms: readonly Term[]): Term =>
  builtin(terms.length === 0 ? 'TRUE' : '\\land', terms, terms[0]?.span ?? noSpan);

/** Returns the term of a part of the spec, wrapped in the INSTANCEs that enclose it. */
export const termOf = ({ term, instances }: Subformula): Term =>
  instances.reduceRight<Term>((body, instance) => ({ ...instance, body }), term);

/** The definition that a term calls, unless it is a standard operator. */
export const calleeOf = (term: Term): Operator | undefined =>
  term.kind === 'call' && !isStandard(term.operator.name, term.operator.module)
    ? term.operator
    : undefined;

export const isEngineError = (error: unknown): error is Error =>
  shouldFallBackToTlc(error) || error instanceof RangeError;

/** Whether an expression has no value, as opposed to a value that the engine cannot compute. */
export const isUndefinedValueError = (error: unknown): error is EvaluationError =>
  error instanceof EvaluationError && !(error instanceof NotComputable);

/** Runs `work`, and returns undefined instead of throwing if the engine cannot finish it. */
export function tryWithEngine<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (isEngineError(error)) return undefined;
    throw error;
  }
}

export class Evaluator {
  readonly reader: TermReader;
  readonly variables: readonly string[];
  readonly declared: Declared;
  readonly init: Term;
  readonly next: Term;
  readonly #cfg: Cfg;
  readonly #values: Map<string, Value>;
  readonly #order: FirstSeenOrder;

  /** `constants` supplies values for the constants that the cfg omits. */
  constructor(
    readonly syntax: SpecSyntax,
    cfg: Cfg,
    rules: OrderRules,
    constants: State = {},
  ) {
    this.reader = new TermReader(syntax, cfg.constants);
    const { names, declared } = declaredIn(this.reader);
    this.#values = new Map(declared.values);
    for (const [name, value] of Object.entries(constants))
      this.#values.set(syntax.named(name)?.id ?? name, fromTla(value));
    this.variables = names;
    this.declared = { ...declared, values: this.#values };
    this.#cfg = cfg;
    this.#order = new FirstSeenOrder(rules);
    const { initial, next } = this.behaviour([]);
    this.init = conjunction(initial.map(termOf));
    this.next = next === undefined ? builtin('FALSE', [], noSpan) : termOf(next);
  }

  behaviour(properties: readonly string[]): Behaviour {
    return readBehaviour(this.reader, { ...this.#cfg, invariants: [], properties });
  }

  named(name: string): Term {
    const term = this.reader.namedInCfg(name);
    if (term === undefined) throw new UnsupportedError(name);
    return term;
  }

  literal(value: Value): Term {
    const id = `literal ${this.#values.size}`;
    this.#values.set(id, value);
    return { kind: 'constant', id, name: id, args: [], span: noSpan };
  }

  toStateVector(state: State): StateVector {
    return this.variables.map((name) => fromTla(state[name]!));
  }

  /**
   * Returns a function that evaluates the term in the state `now`, or on the step from `now` to
   * `next`.
   */
  compile(
    term: Term,
    params: readonly string[] = [],
  ): (now: StateVector, next?: StateVector, args?: StateVector) => Value {
    const { set, setStep, run } = this.#instantiate(term, { mode: 'value', params }, []);
    return (now, next, args = []) => {
      if (next === undefined) set!(now);
      else setStep!(now, next);
      return run!(...args) as Value;
    };
  }

  /** Enumerates initial states or successors until `isWanted` accepts one, which is returned. */
  search(
    term: Term,
    mode: 'init' | 'step',
  ): (now: StateVector, isWanted: (state: StateVector) => boolean) => StateVector | undefined {
    const next: Value[] = [];
    const { listen, set, run } = this.#instantiate(term, { mode }, next);
    const foundSignal = new Error('found');
    return (now, isWanted) => {
      listen!(() => {
        if (isWanted([...next])) throw foundSignal;
      });
      set!(now);
      try {
        run!();
        return undefined;
      } catch (error) {
        if (error === foundSignal) return [...next];
        throw error;
      }
    };
  }

  #instantiate(
    term: Term,
    options: TermOptions,
    next: Value[],
  ): ReturnType<typeof instantiateCode>['functions'] {
    const compiled = writeTerm(this.syntax, this.declared, term, options);
    return instantiateCode(compiled, { order: this.#order, next }).functions;
  }
}
