/**
 * Finds the implications in invariants and properties whose premise never held in a complete
 * search, so that their conclusion was never tested. The set of a \A counts as a premise too.
 *
 * Each premise becomes a witness: a formula that is true where the premise holds for some values of
 * the enclosing quantifiers. A witness that was true once is not evaluated again, so the scan of a
 * correct spec usually ends after a few states. The scan has no share of the search's time as its
 * limit, because only all states tell a premise that is rarely true from one that never is.
 */
import { builtin, type Program, type State } from '../../../tla/engine/entry/programs.ts';
import { isTemporal, operandsOf, type Term } from '../../../tla/engine/entry/terms.ts';
import {
  elements,
  isEvaluationFailure,
  SetValue,
  UnsupportedError,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import type { ReachedStates } from '../../../tla/engine/entry/searches.ts';
import { formatInteger } from '../../../base/text/quantities.ts';
import type { Span } from '../../../tla/spec/syntax.ts';
import type { Lint } from '../checkTypes.ts';
import {
  conjunctsOf,
  isBuiltin,
  isConjunction,
  spanKey,
  withinInstances,
  type ModelTerms,
} from './modelTerms.ts';
import { spreadIndexes, witnessOrder } from './scanOrder.ts';

interface Occurrence {
  readonly span: Span;
  /** The premises of the enclosing implications. */
  readonly outer: readonly Span[];
  readonly witness: Term;
  /** Whether it is within `[][A]_v`, and so is evaluated on steps. */
  readonly isAction: boolean;
  /** Set if the span is that of the set of a \A, whose premise is that the set has an element. */
  readonly isDomain?: true;
}

/** A premise with all its occurrences. It held if any witness did. */
interface Premise {
  readonly property: string;
  readonly occurrences: Occurrence[];
}

type Predicate = (current: State, next: State) => boolean;

interface CompiledPremise extends Premise {
  /** Each is undefined if the premise has no occurrence of that kind. */
  readonly holdsInState: Predicate | undefined;
  readonly holdsOnStep: Predicate | undefined;
  /** A bit mask of the variables that the witnesses may read. */
  readonly variables: number;
}

/** Steps are not stored. If there are more than this, premises about steps are not reported. */
const stepsMax = 200_000;
/** In a larger model, this many steps are scanned for states that a constraint excludes. */
const sampledStepsMax = 10_000;
/** Calls multiply the occurrences of a premise. A formula with more than this is skipped. */
const occurrencesMax = 1_000;

export async function falsePremises(
  model: ModelTerms,
  { states, stepCount }: { readonly states: ReachedStates; readonly stepCount: number },
  loadProgram: () => Promise<Program>,
  run: <T>(work: Generator<void, T>) => Promise<T>,
): Promise<Lint[]> {
  const premises = premisesOf(model).flatMap((premise) => compile(model, premise));
  const pending = new Set(premises);
  const isLarge = stepCount > stepsMax;
  for (const premise of premises) if (isLarge && premise.holdsOnStep) pending.delete(premise);
  await run(scanStates(pending, states));
  // The properties are also checked on the successors that a constraint excludes.
  const hasBound = model.cfg.constraints.length + model.cfg.actionConstraints.length > 0;
  if ([...pending].some(({ holdsOnStep }) => holdsOnStep !== undefined || hasBound))
    await run(
      scanSteps(pending, states, await loadProgram(), isLarge ? sampledStepsMax : Infinity),
    );
  const enlarge = hasBound
    ? 'relax the cfg’s constraint and any constants that bound the model'
    : 'raise the model’s constants';
  const neverHeld = new Set([...pending].map(({ occurrences }) => spanKey(occurrences[0]!.span)));
  return [...pending]
    .filter((premise) => !isWithinAny(premise, neverHeld))
    .map(({ property, occurrences, holdsOnStep }) => ({
      span: occurrences[0]!.span,
      property,
      gap: 'false-premise',
      message: occurrences[0]!.isDomain
        ? `this set in ${property} is empty wherever it is used in the ${formatInteger(states.size)} states, so the body of its \\A was never tested`
        : `this premise in ${property} holds in ${holdsOnStep ? 'no step from' : 'none of'} the ${formatInteger(states.size)} states, so its conclusion was never tested`,
      fix: `Correct the premise or the actions that should lead to it, or ${enlarge}.`,
    }));
}

function premisesOf(model: ModelTerms): Premise[] {
  const { invariants, steps, temporal } = model.behaviour;
  const finder = new OccurrenceFinder(model);
  const premises = new Map<string, Premise>();
  for (const property of [...invariants, ...steps, ...temporal]) {
    // A refined spec is checked through its own model. Here it need not take all its branches.
    if (property.instances.length > 0 && steps.includes(property)) continue;
    for (const occurrence of finder.find(withinInstances(property))) {
      const key = spanKey(occurrence.span);
      if (!premises.has(key)) premises.set(key, { property: property.name, occurrences: [] });
      premises.get(key)!.occurrences.push(occurrence);
    }
  }
  return [...premises.values()].filter(({ occurrences }) => model.text(occurrences[0]!.span));
}

const conjunction = (first: Term, second: Term): Term =>
  builtin('\\land', [first, second], second.span);

const negation = (term: Term): Term => builtin('\\lnot', [term], term.span);

/** Finds the implications that a formula asserts: those under conjunctions, \A and conclusions. */
class OccurrenceFinder {
  readonly #model: ModelTerms;
  readonly #byOperator = new Map<string, readonly Occurrence[]>();

  constructor(model: ModelTerms) {
    this.#model = model;
  }

  find(term: Term): readonly Occurrence[] {
    const found = this.#find(term);
    return found.length > occurrencesMax ? [] : found;
  }

  #within(inner: Term, wrap: (witness: Term) => Term): Occurrence[] {
    return this.find(inner).map((each) => ({ ...each, witness: wrap(each.witness) }));
  }

  #find(term: Term): readonly Occurrence[] {
    if (term.kind === 'let' || term.kind === 'instance')
      return this.#within(term.body, (body) => ({ ...term, body }));
    if (term.kind === 'call' || term.kind === 'constant') return this.#findInCall(term);
    const [first, second, third] = operandsOf(term) as [Term, Term, Term];
    if (term.kind === 'binding' && term.name === '$BoundedForall') return this.#findInForall(term);
    if (isConjunction(term) || isBuiltin(term, '[]'))
      return operandsOf(term).flatMap((each) => this.find(each));
    if (isBuiltin(term, '$SquareAct'))
      return this.#within(first, (body) => builtin('$AngleAct', [body, second], term.span)).map(
        (each) => ({ ...each, isAction: true }),
      );
    if (isBuiltin(term, '$IfThenElse') && !isTemporal(first))
      return [
        ...this.#guarded(first, second, (body) => conjunction(first, body)),
        ...this.#guarded(first, third, (body) => conjunction(negation(first), body)),
      ];
    if (!isBuiltin(term, '=>', '~>') || isTemporal(first)) return [];
    const nested = this.#guarded(first, second, (body) => conjunction(first, body)).map((each) => ({
      ...each,
      outer: [first.span, ...each.outer],
    }));
    // `P => FALSE` says that P never holds.
    if (isBuiltin(second, 'FALSE')) return [];
    return [
      { span: first.span, outer: [], witness: this.#orSwitchedOff(first), isAction: false },
      ...nested,
    ];
  }

  #findInForall(term: Term & { readonly kind: 'binding' }): Occurrence[] {
    const [body] = term.args as [Term];
    const exists = (inner: Term): Term => ({ ...term, name: '$BoundedExists', args: [inner] });
    const nested = this.#within(body, exists);
    // `\A x \in S : FALSE` says that S is empty.
    if (isBuiltin(body, 'FALSE')) return nested;
    if (term.binders.every(({ domain }) => this.#isNonEmptyConstant(domain!))) return nested;
    const domains = term.binders.map(({ domain }) => domain!.span);
    const { endLine, endColumn } = domains.at(-1)!;
    const span = { ...domains[0]!, endLine, endColumn };
    const witness = exists(builtin('TRUE', [], span));
    return [
      { span, outer: [], witness, isAction: false, isDomain: true },
      ...nested.map((each) => ({ ...each, outer: [span, ...each.outer] })),
    ];
  }

  /** Most sets are constants of the cfg, for which compiling a witness would be wasted. */
  #isNonEmptyConstant(set: Term): boolean {
    const value = set.kind === 'constant' ? this.#model.declared.values.get(set.id) : undefined;
    return value instanceof SetValue && elements(value).length > 0;
  }

  #guarded(condition: Term, inner: Term, wrap: (witness: Term) => Term): Occurrence[] {
    return this.#within(inner, (witness) =>
      this.#model.isConstant(condition)
        ? builtin('\\lor', [negation(wrap(builtin('TRUE', [], inner.span))), witness], inner.span)
        : wrap(witness),
    );
  }

  /** A constant conjunct is an option of the model, which a cfg may switch off on purpose. */
  #orSwitchedOff(premise: Term): Term {
    const options = conjunctsOf(premise).filter((each) => this.#model.isConstant(each));
    if (options.length === 0) return premise;
    const isOff = negation(builtin('\\land', options, premise.span));
    return builtin('\\lor', [isOff, premise], premise.span);
  }

  #findInCall(term: Term): readonly Occurrence[] {
    const operator = this.#model.callee(term);
    if (operator === undefined || this.#model.analysis.isRecursive(operator)) return [];
    let found = this.#byOperator.get(operator.id);
    if (found === undefined) {
      // The cfg's overrides can form a cycle that the spec does not have.
      this.#byOperator.set(operator.id, []);
      this.#byOperator.set(operator.id, (found = this.find(operator.body)));
    }
    if (operator.params.length === 0) return found;
    // A local copy of the operator binds its parameters for the witness.
    return found.map((each, i) => {
      const copy = { ...operator, id: `${operator.id} premise ${i}`, body: each.witness };
      const { span } = term;
      const body: Term = { kind: 'call', operator: copy, args: operandsOf(term), span };
      return { ...each, witness: { kind: 'let', operators: [copy], body, span } };
    });
  }
}

/** Returns nothing if the engine cannot evaluate the premise. */
function compile(model: ModelTerms, premise: Premise): CompiledPremise[] {
  const predicate = (forSteps: boolean): Predicate | undefined => {
    const occurrences = premise.occurrences.filter(({ isAction }) => isAction === forSteps);
    if (occurrences.length === 0) return undefined;
    const witnesses = occurrences.map(({ witness }) => witness);
    const evaluate = model.compile(builtin('\\lor', witnesses, occurrences[0]!.span));
    return (current, next) => {
      try {
        return evaluate(current, next) === true;
      } catch (error) {
        // A witness lacks the conjuncts that guard its premise. Nothing is known about it then.
        if (isEvaluationFailure(error)) return true;
        throw error;
      }
    };
  };
  try {
    const variables = premise.occurrences.reduce(
      (bits, { witness }) => bits | model.analysis.dependencies(witness).variables,
      0,
    );
    return [
      { ...premise, variables, holdsInState: predicate(false), holdsOnStep: predicate(true) },
    ];
  } catch (error) {
    if (error instanceof UnsupportedError) return [];
    throw error;
  }
}

/** Removes the premises that hold in a state. */
function* scanStates(pending: Set<CompiledPremise>, states: ReachedStates): Generator<void> {
  const falseInAll = new Set<string>();
  for (const premise of pending) {
    if (premise.holdsInState === undefined || isWithinAny(premise, falseInAll)) continue;
    if (yield* holdsInSomeState(premise, states)) pending.delete(premise);
    else falseInAll.add(spanKey(premise.occurrences[0]!.span));
  }
}

/** Whether each occurrence is in the conclusion of one of the premises with these keys. */
const isWithinAny = ({ occurrences }: Premise, keys: ReadonlySet<string>): boolean =>
  occurrences.every(({ outer }) => outer.some((span) => keys.has(spanKey(span))));

function* holdsInSomeState(
  { holdsInState, variables }: CompiledPremise,
  states: ReachedStates,
): Generator<void, boolean> {
  const isNew = states.createProjectionFilter?.(variables) ?? (() => true);
  const state: Value[] = [];
  let count = 0;
  for (const index of witnessOrder(states.size)) {
    if (++count % 64 === 0) yield;
    if (!isNew(index)) continue;
    states.read(index, state);
    if (holdsInState!(state, state)) return true;
  }
  return false;
}

/** Removes the premises that hold on a step, or in the state that it leads to. */
function* scanSteps(
  pending: Set<CompiledPremise>,
  states: ReachedStates,
  program: Program,
  stepLimit: number,
): Generator<void> {
  const state: Value[] = [];
  const { next } = program;
  let stepCount = 0;
  for (const index of spreadIndexes(states.size)) {
    if (pending.size === 0 || stepCount > stepLimit) return;
    states.read(index, state);
    program.step(state, () => {
      stepCount++;
      for (const premise of pending)
        if (premise.holdsOnStep?.(state, next) || premise.holdsInState?.(next, next))
          pending.delete(premise);
    });
    yield;
  }
}
