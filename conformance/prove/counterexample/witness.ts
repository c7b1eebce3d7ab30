// Explains why an action is true or a lemma is false, by descending to the deciding subformula.
// One witness decides such a quantifier, so this also works over infinite sets.

import { builtin } from '../../engine/actionSteps.ts';
import type { Parameter, Term } from '../../engine/term.ts';
import { textOf } from '../../engine/tlaValues.ts';
import { spend } from '../../engine/value/budget.ts';
import { asFunction } from '../../engine/value/functions.ts';
import { elements, isIn } from '../../engine/value/sets.ts';
import { FcnLike, SetValue, type Value } from '../../engine/value/value.ts';
import { LimitReached } from '../../engine/refused.ts';
import type { NamedArgument } from '../../value/stepText.ts';
import { attempt, isEngineError, isUndefined, type Evaluator, type Row } from './evaluator.ts';
import { applied, isAnd, isOr } from './formulaParts.ts';

export interface Witness {
  readonly term: Term;
  readonly bindings: readonly NamedArgument[];
  /** The innermost operator around the term. */
  readonly call?: { readonly action: string; readonly args: readonly NamedArgument[] };
}

interface Site extends Witness {
  /** Puts a term in the scope of this site. */
  readonly close: (term: Term) => Term;
}

/** Compiling a term costs about as much as this many evaluation steps. */
const compileCost = 10_000;
const enumeratedMax = 1_000;

function subvalues(value: Value): readonly Value[] {
  if (value instanceof SetValue) return [value, ...value.items.flatMap(subvalues)];
  if (!(value instanceof FcnLike)) return [value];
  const { domain, values } = value.made();
  return [value, ...[...domain.keys, ...values].flatMap(subvalues)];
}

export class Witnesses {
  /** `hints` are tried first for quantifiers over large sets. */
  constructor(
    private readonly evaluator: Evaluator,
    private readonly now: Row,
    private readonly next?: Row,
    private readonly hints: Row = [],
  ) {}

  /** Undefined if the term has the other truth value. Throws if the engine cannot decide. */
  find(term: Term, truth: boolean): Witness | undefined {
    return this.#find({ term, bindings: [], close: (each) => each }, truth);
  }

  #value(site: Site, term: Term): Value {
    spend(compileCost);
    return this.evaluator.compile(site.close(term))(this.now, this.next);
  }

  #find(site: Site, truth: boolean): Site | undefined {
    try {
      if (this.#value(site, site.term) !== truth) return undefined;
    } catch (error) {
      if (!isEngineError(error) || isUndefined(error) || error instanceof RangeError) throw error;
      const found = this.#isEstablishedByParts(site, truth) ? site : this.#descend(site, truth);
      if (found === undefined) throw error;
      return found;
    }
    return attempt(() => this.#descend(site, truth)) ?? site;
  }

  #isEstablishedByParts(site: Site, truth: boolean): boolean {
    const { term } = site;
    if (term.kind !== 'builtin' || !(truth ? isAnd : isOr)(term.name)) return false;
    return term.args.every((each) => this.#find({ ...site, term: each }, truth) !== undefined);
  }

  #descend(site: Site, truth: boolean): Site | undefined {
    for (const part of this.#decidingParts(site, truth)) {
      try {
        const found = this.#find(part, truth);
        if (found !== undefined) return found;
      } catch (error) {
        if (!isEngineError(error) || isUndefined(error) || error instanceof LimitReached)
          throw error;
      }
    }
    return undefined;
  }

  /** If any of these has the value `truth`, so does the site. */
  *#decidingParts(site: Site, truth: boolean): Generator<Site> {
    const { term, close } = site;
    if (term.kind === 'let' || term.kind === 'instance')
      yield { ...site, term: term.body, close: (body) => close({ ...term, body }) };
    else if (term.kind === 'call') {
      const operator = this.evaluator.definition(term.operator);
      if (operator === undefined) return;
      const inside = this.#bind({ ...site, bindings: [] }, operator.params, term.args);
      const call = { action: term.operator.name, args: inside.bindings };
      yield { ...inside, term: operator.body, call };
    } else if (term.kind === 'binding') {
      if (term.name === (truth ? '$BoundedExists' : '$BoundedForall'))
        yield* this.#instances(site, term);
    } else if (term.kind === 'builtin')
      yield* this.#operands(site, term, truth).map((each) => ({ ...site, term: each }));
  }

  #operands(site: Site, term: Extract<Term, { kind: 'builtin' }>, truth: boolean): readonly Term[] {
    const { name, args } = term;
    if ((truth ? isOr : isAnd)(name) || (isAnd(name) && args.length === 1)) return args;
    if (name !== '=>' && name !== '$IfThenElse') return [];
    if (this.#value(site, args[0]!) === true) return [args[1]!];
    return [args[2] ?? builtin('TRUE', [], term.span)];
  }

  #bind(site: Site, params: readonly Parameter[], args: readonly Term[]): Site {
    const bound = params.flatMap(({ name }, i) => {
      const value = attempt(() => textOf(this.#value(site, args[i]!)));
      return value === undefined ? [] : [{ name, value }];
    });
    return {
      ...site,
      bindings: [...site.bindings, ...bound],
      close: (body) => site.close(applied({ name: 'LAMBDA', params }, args, body)),
    };
  }

  /** Instantiates the quantifier's first variable. */
  *#instances(site: Site, term: Extract<Term, { kind: 'binding' }>): Generator<Site> {
    const [first, ...binders] = term.binders.flatMap((binder) =>
      binder.isTuple ? [binder] : binder.params.map((param) => ({ ...binder, params: [param] })),
    );
    const rest = binders.length === 0 ? term.args[0]! : { ...term, binders };
    for (const value of this.#candidates(this.#value(site, first!.domain!))) {
      const values = first!.isTuple ? asFunction(value).values : [value];
      const args = values.map((each) => this.evaluator.literal(each));
      yield { ...this.#bind(site, first!.params, args), term: rest };
    }
  }

  #candidates(set: Value): readonly Value[] {
    const all = attempt(() => elements(set));
    if (all !== undefined && all.length <= enumeratedMax) return all;
    const seen = new Set(
      [...this.hints, ...(this.next ?? []), ...this.now, 0, 1].flatMap(subvalues),
    );
    const integers = [...seen].filter((each) => typeof each === 'number');
    for (const a of integers) for (const b of integers) seen.add((a - b) | 0).add((a + 1) | 0);
    return [...seen].filter((each) => attempt(() => isIn(each, set)) === true);
  }
}
