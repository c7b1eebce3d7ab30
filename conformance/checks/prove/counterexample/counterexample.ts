// Turns the model (satisfying assignment) that the SMT solver found for a failed proof obligation
// into a counterexample for the report. The engine first reproduces the failure independently of
// the SMT translation. If the engine cannot check some part of it, the counterexample is reported
// as unconfirmed.
//
// An obligation fails in one of two ways: its goal (a lemma or a property) is false, or an
// expression is undefined, such as a function applied outside its domain.

import { builtin } from '../../../tla/engine/entry/programs.ts';
import {
  isTemporal,
  orderRules,
  writtenOperator,
  type Parameter,
  type Term,
} from '../../../tla/engine/entry/terms.ts';
import {
  asFunction,
  budgetOf,
  elements,
  equal,
  EvaluationError,
  FcnLike,
  formatState,
  fromTla,
  isIn,
  LimitReached,
  SetValue,
  spend,
  textOf,
  withinBudget,
  type OrderRules,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import type { ProofCounterexample } from '../../../results/schemas/proveReport.ts';
import { assumptionScript } from '../../../tla/smt/translate.ts';
import {
  Untranslatable,
  type Lemma,
  type Model,
  type Obligation,
  type Query,
  type State,
  type Translation,
  type TranslationInput,
} from '../../../tla/smt/translation.ts';
import { formatCfg, type Cfg, type CfgConstant } from '../../../tla/spec/cfg.ts';
import type { SpecSource } from '../../../tla/spec/loadSpec.ts';
import { readSources, type TextAt } from '../../../tla/spec/sourceText.ts';
import { spanLocation, type Span } from '../../../tla/spec/syntax.ts';
import type { NamedArgument, StepText } from '../../../tla/value/stepText.ts';
import { canonicalText, ValueTable } from '../../../tla/value/table.ts';
import { ValueError } from '../../../tla/value/valueError.ts';
import {
  tryWithEngine,
  calleeOf,
  conjunction,
  Evaluator,
  isEngineError,
  isUndefinedValueError,
  termOf,
  type StateVector,
} from './evaluator.ts';
import { applyOperator, conjunctsOf, selectPart } from './formulaParts.ts';
import { reachableStates } from './reachable.ts';
import { spelledSpan, lineText } from '../../../tla/modules/origin.ts';

// The subformula that makes an action true or a lemma false, with the values of its bound
// variables. A single value decides a true `\E` or a false `\A`, so a witness can be found even in
// an infinite set.

export interface Witness {
  readonly term: Term;
  readonly bindings: readonly NamedArgument[];
  /** The innermost operator around the term. */
  readonly call?: { readonly action: string; readonly args: readonly NamedArgument[] };
}

interface ScopedWitness extends Witness {
  /**
   * Wraps a term in the definitions and bindings that surround this subformula, so that it can be
   * evaluated alone.
   */
  readonly withScope: (term: Term) => Term;
}

/** Compiling a term costs about as much as this many evaluation steps. */
const compileCost = 10_000;
const enumeratedElementsMax = 1_000;

function subvalues(value: Value): readonly Value[] {
  if (value instanceof SetValue) return [value, ...value.items.flatMap(subvalues)];
  if (!(value instanceof FcnLike)) return [value];
  const { domain, values } = value.materialize();
  return [value, ...[...domain.keys, ...values].flatMap(subvalues)];
}

/** Finds the innermost subformula that gives a formula its truth value in one state or step. */
class WitnessFinder {
  readonly #evaluator: Evaluator;
  readonly #now: StateVector;
  readonly #next: StateVector | undefined;
  readonly #hints: StateVector;

  /**
   * `now` and `next` are the states before and after a step. The values in `hints` are tried first
   * for quantifiers over large sets.
   */
  constructor(evaluator: Evaluator, now: StateVector, next?: StateVector, hints: StateVector = []) {
    this.#evaluator = evaluator;
    this.#now = now;
    this.#next = next;
    this.#hints = hints;
  }

  /**
   * Returns a witness that the term has the value `truth`, or undefined if it has the opposite
   * value. Throws if the engine cannot decide.
   */
  find(term: Term, truth: boolean): Witness | undefined {
    return this.#find({ term, bindings: [], withScope: (each) => each }, truth);
  }

  #evaluate(subformula: ScopedWitness, term: Term): Value {
    spend(compileCost);
    return this.#evaluator.compile(subformula.withScope(term))(this.#now, this.#next);
  }

  #find(subformula: ScopedWitness, truth: boolean): ScopedWitness | undefined {
    try {
      if (this.#evaluate(subformula, subformula.term) !== truth) return undefined;
    } catch (error) {
      if (!isEngineError(error) || isUndefinedValueError(error) || error instanceof RangeError)
        throw error;
      const found = this.#isEstablishedByParts(subformula, truth)
        ? subformula
        : this.#findInParts(subformula, truth);
      if (found === undefined) throw error;
      return found;
    }
    return tryWithEngine(() => this.#findInParts(subformula, truth)) ?? subformula;
  }

  #isEstablishedByParts(subformula: ScopedWitness, truth: boolean): boolean {
    const { term } = subformula;
    if (term.kind !== 'builtin' || term.name !== (truth ? '\\land' : '\\lor')) return false;
    return term.args.every(
      (each) => this.#find({ ...subformula, term: each }, truth) !== undefined,
    );
  }

  #findInParts(subformula: ScopedWitness, truth: boolean): ScopedWitness | undefined {
    for (const part of this.#decidingParts(subformula, truth)) {
      try {
        const found = this.#find(part, truth);
        if (found !== undefined) return found;
      } catch (error) {
        if (!isEngineError(error) || isUndefinedValueError(error) || error instanceof LimitReached)
          throw error;
      }
    }
    return undefined;
  }

  /**
   * Yields the parts that decide the subformula: if any of them has the value `truth`, so does the
   * subformula.
   */
  *#decidingParts(subformula: ScopedWitness, truth: boolean): Generator<ScopedWitness> {
    const { term, withScope } = subformula;
    if (term.kind === 'let' || term.kind === 'instance')
      yield { ...subformula, term: term.body, withScope: (body) => withScope({ ...term, body }) };
    else if (term.kind === 'call') {
      const operator = calleeOf(term);
      if (operator === undefined) return;
      const callee = this.#bind({ ...subformula, bindings: [] }, operator.params, term.args);
      const call = { action: writtenOperator(term)!.name, args: callee.bindings };
      yield { ...callee, term: operator.body, call };
    } else if (term.kind === 'binding') {
      if (term.name === (truth ? '$BoundedExists' : '$BoundedForall'))
        yield* this.#instances(subformula, term);
    } else if (term.kind === 'builtin')
      yield* this.#operands(subformula, term, truth).map((each) => ({ ...subformula, term: each }));
  }

  #operands(
    subformula: ScopedWitness,
    term: Extract<Term, { kind: 'builtin' }>,
    truth: boolean,
  ): readonly Term[] {
    const { name, args } = term;
    if (name === (truth ? '\\lor' : '\\land') || (name === '\\land' && args.length === 1))
      return args;
    if (name !== '=>' && name !== '$IfThenElse') return [];
    if (this.#evaluate(subformula, args[0]!) === true) return [args[1]!];
    return [args[2] ?? builtin('TRUE', [], term.span)];
  }

  #bind(
    subformula: ScopedWitness,
    params: readonly Parameter[],
    args: readonly Term[],
  ): ScopedWitness {
    const newBindings = params.flatMap(({ name }, i) => {
      const value = tryWithEngine(() => textOf(this.#evaluate(subformula, args[i]!)));
      return value === undefined ? [] : [{ name, value }];
    });
    return {
      ...subformula,
      bindings: [...subformula.bindings, ...newBindings],
      withScope: (body) =>
        subformula.withScope(applyOperator({ name: 'LAMBDA', params }, args, body)),
    };
  }

  /** Instantiates the quantifier's first variable. */
  *#instances(
    subformula: ScopedWitness,
    term: Extract<Term, { kind: 'binding' }>,
  ): Generator<ScopedWitness> {
    const [first, ...binders] = term.binders.flatMap((binder) =>
      binder.isTuple ? [binder] : binder.params.map((param) => ({ ...binder, params: [param] })),
    );
    const rest = binders.length === 0 ? term.args[0]! : { ...term, binders };
    for (const value of this.#candidates(this.#evaluate(subformula, first!.domain!))) {
      const values = first!.isTuple ? asFunction(value).values : [value];
      const args = values.map((each) => this.#evaluator.literal(each));
      yield { ...this.#bind(subformula, first!.params, args), term: rest };
    }
  }

  #candidates(set: Value): readonly Value[] {
    const allElements = tryWithEngine(() => elements(set));
    if (allElements !== undefined && allElements.length <= enumeratedElementsMax)
      return allElements;
    const nearbyValues = new Set(
      [...this.#hints, ...(this.#next ?? []), ...this.#now, 0, 1].flatMap(subvalues),
    );
    const integers = [...nearbyValues].filter((each) => typeof each === 'number');
    for (const a of integers)
      for (const b of integers) nearbyValues.add((a - b) | 0).add((a + 1) | 0);
    return [...nearbyValues].filter((each) => tryWithEngine(() => isIn(each, set)) === true);
  }
}

/** Thrown if the engine does not reproduce the failure. The message gives the reason. */
class UnconfirmedError extends Error {}

type TranslationSummary = Pick<Translation, 'init' | 'actions' | 'lemmas'>;

interface Failure {
  /**
   * The states involved: none if an assumption fails, one for a state predicate, and two for a
   * step.
   */
  readonly states: readonly StateVector[];
  /** Why an expression is undefined, if that is the failure. */
  readonly undefinedReason?: string;
}

/** Checks with the engine that the solver's model really violates one proof obligation. */
class Reproduction {
  readonly isInitial: boolean;
  /** The initial predicate or the action that the obligation concerns, if any. */
  readonly action: Term | undefined;
  /** The lemma or property to prove. Undefined if the obligation is that the action is defined. */
  readonly goal: Term | undefined;
  /** Whether the goal is an action rather than a state predicate. */
  readonly isStepGoal: boolean;
  readonly #lemma: Lemma | undefined;
  readonly #hints: StateVector;
  readonly #translation: TranslationSummary;
  readonly #obligation: Obligation;
  readonly #model: Model;

  constructor(
    readonly evaluator: Evaluator,
    translation: TranslationSummary,
    obligation: Obligation,
    model: Model,
  ) {
    this.#translation = translation;
    this.#obligation = obligation;
    this.#model = model;
    const { kind, action, goal } = obligation;
    this.isInitial = kind === 'initiation' || action === translation.init.name;
    const namedAction = translation.actions.find(({ name }) => name === action);
    this.action = this.isInitial
      ? evaluator.init
      : namedAction && selectPart(evaluator.next, namedAction, 'action');
    if (action !== undefined && this.action === undefined)
      throw new UnconfirmedError(`${action} is not an action`);
    this.#lemma = translation.lemmas.find(({ name }) => name === goal);
    this.isStepGoal = this.#lemma === undefined && namedAction !== undefined;
    if (goal !== undefined)
      this.goal = this.#lemma ? this.#lemmaTerm(this.#lemma) : this.#property(goal);
    this.#hints = (model.args ?? []).map((each) => fromTla(each));
  }

  #lemmaTerm(lemma: Lemma): Term {
    return selectPart(this.evaluator.named(lemma.invariant), lemma, 'lemma');
  }

  #property(name: string): Term {
    const formula = this.evaluator.named(name);
    if (!isTemporal(formula)) return formula;
    const {
      initialProperties,
      steps: stepPredicates,
      invariants,
    } = this.evaluator.behaviour([name]);
    const statePredicates = this.isInitial ? initialProperties : invariants;
    return conjunction((this.isStepGoal ? stepPredicates : statePredicates).map(termOf));
  }

  witnessFinder([now = [], next]: readonly StateVector[]): WitnessFinder {
    return new WitnessFinder(this.evaluator, now, next, this.#hints);
  }

  /** Returns the states that the goal reads: the last state of the path, or its last step. */
  goalStates(path: readonly StateVector[]): readonly StateVector[] {
    return path.slice(this.isStepGoal ? -2 : -1);
  }

  /**
   * Returns the reproduced failure, or throws. With `expectsUndefined`, the failure must be an
   * undefined expression rather than a false goal.
   */
  run(expectsUndefined: boolean): Failure {
    const start = this.isInitial ? [] : [this.#checkHypotheses(expectsUndefined)];
    const { goal } = this;
    if (goal === undefined)
      return this.#expectUndefined(start, () => {
        const step = this.#proposedStep(start);
        try {
          if (step !== undefined) this.witnessFinder(step).find(this.action!, true);
        } catch (error) {
          if (isUndefinedValueError(error)) throw error;
        }
        this.#search(start, () => false);
      });
    let undefinedReason: string | undefined;
    const evaluate = tryWithEngine(() => this.evaluator.compile(goal));
    const fails = (path: readonly StateVector[]): boolean => {
      const states = this.goalStates(path);
      const value = tryWithEngine(() => evaluate?.(states[0]!, states[1]));
      if (value !== undefined) return value === false && !expectsUndefined;
      try {
        return this.witnessFinder(states).find(goal, false) !== undefined && !expectsUndefined;
      } catch (error) {
        if (!expectsUndefined || !isUndefinedValueError(error)) throw error;
        undefinedReason = error.message;
        return true;
      }
    };
    const states = this.#failingPath(start, fails);
    if (states !== undefined)
      return { states, ...(undefinedReason !== undefined && { undefinedReason }) };
    const result = expectsUndefined ? 'has a value' : 'holds';
    const where = this.action ? `whatever ${this.#obligation.action} does` : 'in this state';
    throw new UnconfirmedError(
      `${this.#obligation.goal} ${result} ${where}; the solver may have resolved a CHOOSE differently`,
    );
  }

  /** Tries the solver's step first, and then every other step that the action allows. */
  #failingPath(
    start: readonly StateVector[],
    fails: (path: readonly StateVector[]) => boolean,
  ): readonly StateVector[] | undefined {
    const { action } = this;
    if (action === undefined) return fails(start) ? start : undefined;
    const step = this.#proposedStep(start);
    if (step && tryWithEngine(() => this.witnessFinder(step).find(action, true)) && fails(step))
      return step;
    const found = this.#search(start, (state) => fails([...start, state]));
    return found && [...start, found];
  }

  /** Extends `start` with the state that the solver chose as the result of the step, if any. */
  #proposedStep(start: readonly StateVector[]): readonly StateVector[] | undefined {
    const { after } = this.#model;
    return after && [...start, this.evaluator.toStateVector(after)];
  }

  #search(
    [now]: readonly StateVector[],
    isWanted: (state: StateVector) => boolean,
  ): StateVector | undefined {
    return this.evaluator.search(this.action!, now ? 'step' : 'init')(now ?? [], isWanted);
  }

  #expectUndefined(states: readonly StateVector[], evaluate: () => void): Failure {
    try {
      evaluate();
    } catch (error) {
      if (isUndefinedValueError(error)) return { states, undefinedReason: error.message };
      throw error;
    }
    throw new UnconfirmedError('every expression that the engine evaluates has a value');
  }

  #require(term: Term, states: readonly StateVector[], description: string): void {
    if (this.witnessFinder(states).find(term, true) === undefined)
      throw new UnconfirmedError(`${description} is false in the solver's model`);
  }

  #checkHypotheses(expectsUndefined: boolean): StateVector {
    if (this.#model.before === undefined)
      throw new UnconfirmedError("the solver's state has no finite representation");
    const before = this.evaluator.toStateVector(this.#model.before);
    for (const lemma of this.#translation.lemmas) {
      // A counterexample needs only the invariant to hold, whose conjuncts come first.
      if (lemma.isIntermediate) break;
      // A lemma must be well defined assuming only the lemmas before it.
      if (expectsUndefined && this.action === undefined && lemma === this.#lemma) break;
      this.#require(this.#lemmaTerm(lemma), [before], `the hypothesis ${lemma.name}`);
    }
    return before;
  }
}

export interface CounterexampleInput {
  readonly source: SpecSource;
  /** The input from which `translation` was made. */
  readonly input: Pick<TranslationInput, 'syntax' | 'cfg' | 'open'>;
  readonly translation: TranslationSummary;
  readonly obligation: Obligation;
  readonly query: Pick<Query, 'undefinedAt'>;
  readonly model: Model;
  /** The states that lead from an initial state to the model, if they are known. */
  readonly earlierStates?: readonly State[];
  /** Asks the solver, which decides the assumptions that the engine cannot evaluate. */
  readonly isUnsatisfiable?: (script: string) => Promise<boolean>;
}

type Findings = Omit<ProofCounterexample, 'constants' | 'overrides'>;
/** The innermost false conjunct, or the undefined expression, with its location. */
type Culprit = NonNullable<ProofCounterexample['culprit']>;

const reachableStatesMax = 5_000;
const culpritLengthMax = 200;

const runWithTimeout = <T>(timeoutMs: number, work: () => T): T =>
  withinBudget(budgetOf({ timeoutMs, memoryMb: 512 }), work);

export function constantText({ kind, value }: CfgConstant): string {
  const table = new ValueTable();
  return kind === '=' ? table.format(table.parse(value)) : value;
}

const stateText = (state: State): Record<string, string> =>
  Object.fromEntries(Object.entries(state).map(([name, value]) => [name, canonicalText(value)]));

const expectsUndefined = ({ obligation, query }: CounterexampleInput): boolean =>
  obligation.kind === 'definedness' || query.undefinedAt !== undefined;

function titleOf(request: CounterexampleInput): string {
  const { kind, action, goal } = request.obligation;
  if (expectsUndefined(request))
    return `${goal ?? action ?? 'An assumption'} is not always defined`;
  if (action === undefined) return `The invariant does not imply ${goal}`;
  if (action === request.translation.init.name) return `${action} does not establish ${goal}`;
  return `${action} does not ${kind === 'consecution' ? 'preserve' : 'satisfy'} ${goal}`;
}

function culpritAt(span: Span, textAt: TextAt): Culprit {
  const line = textAt(spelledSpan(span))
    .replaceAll(/("(?:\\.|[^"\\])*")|\\\*.*/g, '$1')
    .replaceAll(/\s*\n\s*/g, ' ')
    .trim();
  const text = line.length > culpritLengthMax ? `${line.slice(0, culpritLengthMax)}…` : line;
  return { text, location: spanLocation(span), bindings: [] };
}

function reasonOf(error: unknown): string {
  if (error instanceof EvaluationError) return `it cannot evaluate ${error.message}`;
  if (error instanceof ValueError)
    return `its integers have 32 bits, and it cannot represent the model (${error.message})`;
  if (error instanceof UnconfirmedError || isEngineError(error)) return error.message;
  throw error;
}

function unconfirmedFindings(
  request: CounterexampleInput,
  reason: string,
  textAt: TextAt,
): Findings {
  const { before, after, args = [] } = request.model;
  const steps: StepText[] = before ? [{ args: [], state: stateText(before) }] : [];
  if (after !== undefined)
    steps.push({
      ...(before && { action: request.obligation.action ?? 'Next' }),
      args: args.map((value) => ({ name: '', value: canonicalText(value) })),
      state: stateText(after),
    });
  const undefinedAt = request.query.undefinedAt;
  return {
    title: titleOf(request),
    confirmed: false,
    unconfirmedReason: reason,
    reachability: 'unknown',
    steps,
    ...(undefinedAt && {
      culprit: { ...culpritAt(undefinedAt.span, textAt), undefinedReason: undefinedAt.reason },
    }),
  };
}

interface Path {
  readonly states: readonly StateVector[];
  readonly reachability: ProofCounterexample['reachability'];
  /** The path violates the same goal, but not by the solver's step. */
  readonly endsInOtherViolation?: boolean;
}

/**
 * Finds a path to the failure. A path from an initial state is preferred, because it shows that no
 * additional lemma can complete the proof.
 */
function pathTo(
  reproduction: Reproduction,
  { states, undefinedReason }: Failure,
  earlierStates?: readonly State[],
): Path {
  const { evaluator, goal, isInitial, isStepGoal } = reproduction;
  if (earlierStates !== undefined) {
    const earlier = earlierStates.map((each) => evaluator.toStateVector(each));
    return { states: [...earlier, ...states], reachability: 'reachable' };
  }
  const [first, ...rest] = states;
  if (first === undefined || isInitial) return { states, reachability: 'reachable' };
  const isFailureStart = (state: StateVector): boolean =>
    state.every((each, i) => equal(each, first[i]!));
  const hasPredicate = goal !== undefined && !isStepGoal && undefinedReason === undefined;
  const evaluateGoal = hasPredicate ? tryWithEngine(() => evaluator.compile(goal)) : undefined;
  const { path, isComplete } = reachableStates(
    evaluator,
    reachableStatesMax,
    (state) => isFailureStart(state) || tryWithEngine(() => evaluateGoal?.(state)) === false,
  );
  if (path === undefined) return { states, reachability: isComplete ? 'unreachable' : 'unknown' };
  const endsInOtherViolation = !isFailureStart(path.at(-1)!);
  return {
    states: endsInOtherViolation ? path : [...path, ...rest],
    reachability: 'reachable',
    endsInOtherViolation,
  };
}

/** Throws unless the counterexample's constants satisfy every assumption. */
async function checkAssumptions(
  { model, isUnsatisfiable }: CounterexampleInput,
  cfg: Cfg,
  evaluator: Evaluator,
): Promise<void> {
  const { syntax, reader } = evaluator;
  const isProved = async (term: Term): Promise<boolean> => {
    try {
      const script = assumptionScript(syntax, cfg, model.constants ?? {}, term);
      return (await isUnsatisfiable?.(script)) === true;
    } catch (error) {
      if (error instanceof Untranslatable) return false;
      throw error;
    }
  };
  for (const { body, span } of syntax.assumptions)
    for (const term of conjunctsOf(reader.term(body!))) {
      try {
        if (runWithTimeout(5_000, () => new WitnessFinder(evaluator, []).find(term, true)))
          continue;
      } catch (error) {
        if (isEngineError(error) && (await isProved(term))) continue;
        throw error;
      }
      throw new UnconfirmedError(
        `the assumption at ${lineText(span)} is false in the solver's model`,
      );
    }
}

async function confirmedFindings(
  request: CounterexampleInput,
  cfg: Cfg,
  rules: OrderRules,
  textAt: TextAt,
): Promise<Findings> {
  const { input, obligation, model } = request;
  const evaluator = new Evaluator(input.syntax, cfg, rules, model.constants);
  const isConstant = (name: string): boolean => input.syntax.named(name)?.kind === 'constant';
  if (model.constants === undefined && input.open.some(isConstant))
    throw new UnconfirmedError("the solver's constants have no finite representation");
  await checkAssumptions(request, cfg, evaluator);
  const reproduction = new Reproduction(evaluator, request.translation, obligation, model);
  const failure = runWithTimeout(5_000, () => reproduction.run(expectsUndefined(request)));
  const { states, reachability, endsInOtherViolation } = runWithTimeout(1_000, () =>
    pathTo(reproduction, failure, request.earlierStates),
  );
  const stepAt = (row: StateVector, i: number): StepText => {
    const state = formatState(evaluator.variables, row);
    if (i === 0) return { args: [], state };
    const isFailing =
      i === states.length - 1 && failure.states.length === 2 && endsInOtherViolation !== true;
    const finder = reproduction.witnessFinder([states[i - 1]!, row]);
    const term = isFailing ? reproduction.action! : evaluator.next;
    const witness = tryWithEngine(() => finder.find(term, true));
    const action = isFailing ? obligation.action! : 'Next';
    return { ...(witness?.call ?? { action, args: witness?.bindings ?? [] }), state };
  };
  const culprit = (): Culprit => {
    const { undefinedReason } = failure;
    const { span } = request.query.undefinedAt ?? obligation;
    if (undefinedReason !== undefined) return { ...culpritAt(span, textAt), undefinedReason };
    const finder = reproduction.witnessFinder(reproduction.goalStates(states));
    const witness = tryWithEngine(() => finder.find(reproduction.goal!, false));
    return { ...culpritAt(witness?.term.span ?? span, textAt), bindings: witness?.bindings ?? [] };
  };
  return runWithTimeout(5_000, () => ({
    title: endsInOtherViolation === true ? `${obligation.goal} does not hold` : titleOf(request),
    confirmed: true,
    reachability,
    culprit: culprit(),
    steps: states.map(stepAt),
  }));
}

/** If the engine cannot reproduce the failure, the result has the solver's states and the reason. */
export async function confirmCounterexample(
  request: CounterexampleInput,
): Promise<ProofCounterexample> {
  const { syntax, cfg, open } = request.input;
  // The solver invents elements, and a proof must hold in whatever order CHOOSE tries them.
  const knownOrder = await orderRules({ ...request.source, cfgText: formatCfg(cfg) });
  const rules = { ...knownOrder, isExtensible: true };
  const textAt = await readSources({ ...request.source, names: syntax.modules });
  const fixed = cfg.constants.filter(({ name }) => !open.includes(name));
  const entries = (kind: '=' | '<-'): Record<string, string> =>
    Object.fromEntries(
      fixed.flatMap((each) => (each.kind === kind ? [[each.name, constantText(each)]] : [])),
    );
  const instance = {
    constants: { ...entries('='), ...stateText(request.model.constants ?? {}) },
    overrides: entries('<-'),
  };
  try {
    return {
      ...(await confirmedFindings(request, { ...cfg, constants: fixed }, rules, textAt)),
      ...instance,
    };
  } catch (error) {
    return { ...unconfirmedFindings(request, reasonOf(error), textAt), ...instance };
  }
}
