// Checks the goals of a proof on the first reachable states of the cfg's model. The engine finds a
// shallow bug in a moment, whereas the solver may search for minutes. The steps that it takes also
// show that the proof is not vacuous. Finding nothing means nothing.

import { runYielding } from '../../../tla/engine/entry/programs.ts';
import { isTemporal, orderRules, type Term } from '../../../tla/engine/entry/terms.ts';
import { LimitReached, toTla } from '../../../tla/engine/entry/values.ts';
import type { Obligation, State, Translation } from '../../../tla/smt/translation.ts';
import { formatCfg, type Cfg } from '../../../tla/spec/cfg.ts';
import type { SpecSource } from '../../../tla/spec/loadSpec.ts';
import type { SpecSyntax } from '../../../tla/spec/syntax.ts';
import { conjunction, Evaluator, isEngineError, termOf, type StateVector } from './evaluator.ts';
import { actionsOf, conjunctsOf, selectPart } from './formulaParts.ts';
import { searchReachable, type Step } from './reachable.ts';

/** A violation within this many states of the cfg's model is reported with its whole behaviour. */
const statesMax = 5_000;
const stepsMax = 100_000;
/** These only guard against a spec whose single states are too costly. */
const limits = { timeoutMs: 30_000, stallMs: 10_000, memoryMb: 512 };

export interface ModelCheck {
  /** The obligations that fail at the end of `path`, which begins in an initial state. */
  readonly failed: readonly Pick<Obligation, 'kind' | 'action' | 'goal'>[];
  readonly path: readonly State[];
  /**
   * Present if the constants satisfy the assumptions and there is an initial state. Lists the actions
   * that were taken.
   */
  readonly witnessed?: ReadonlySet<string> | undefined;
}

interface ModelCheckInput {
  readonly source: SpecSource;
  readonly syntax: SpecSyntax;
  readonly cfg: Cfg;
  readonly translation: Pick<Translation, 'init' | 'lemmas' | 'properties'>;
  readonly signal?: AbortSignal | undefined;
}

const noFindings: ModelCheck = { failed: [], path: [] };

interface Formula {
  readonly goal: string;
  /** Undefined if the engine cannot evaluate the formula. */
  readonly holds: (now: StateVector, next?: StateVector) => boolean | undefined;
}

/** Gives up on a formula after its first error, which the solver is left to report. */
function formulaOf(evaluator: Evaluator, goal: string, term: Term): Formula {
  let evaluate: ReturnType<Evaluator['compile']> | undefined;
  let hasFailed = false;
  const holds: Formula['holds'] = (now, next) => {
    if (hasFailed) return undefined;
    try {
      return (evaluate ??= evaluator.compile(term))(now, next) === true;
    } catch (error) {
      if (!isEngineError(error) || error instanceof LimitReached) throw error;
      hasFailed = true;
      return undefined;
    }
  };
  return { goal, holds };
}

/** The formulas of a proof, by where they must hold. */
type Goals = Record<'inductive' | 'implied' | 'initially' | 'eachStep', Formula[]>;

function goalsOf(
  evaluator: Evaluator,
  { lemmas, properties }: ModelCheckInput['translation'],
): Goals {
  const goals: Goals = { inductive: [], implied: [], initially: [], eachStep: [] };
  const add = (where: keyof Goals, name: string, terms: readonly Term[]): void => {
    if (terms.length > 0) goals[where].push(formulaOf(evaluator, name, conjunction(terms)));
  };
  for (const lemma of lemmas) {
    const term = selectPart(evaluator.named(lemma.invariant), lemma, 'lemma');
    add(lemma.isIntermediate ? 'implied' : 'inductive', lemma.name, [term]);
  }
  for (const { name } of properties) {
    const term = evaluator.named(name);
    if (isTemporal(term)) {
      const { invariants, initialProperties, steps } = evaluator.behaviour([name]);
      add('implied', name, invariants.map(termOf));
      add('initially', name, initialProperties.map(termOf));
      add('eachStep', name, steps.map(termOf));
    } else if (!lemmas.some((lemma) => lemma.name === name)) add('implied', name, [term]);
  }
  return goals;
}

/** `action` is the name of the initial predicate if the step has no first state. */
function failuresAt(
  goals: Goals,
  { from, state, isNew }: Step,
  action: string,
): ModelCheck['failed'] {
  const falseAmong = (formulas: readonly Formula[], now = state, next?: StateVector): string[] =>
    formulas.filter(({ holds }) => holds(now, next) === false).map(({ goal }) => goal);
  const kind = from ? 'consecution' : 'initiation';
  const lemmas = isNew ? falseAmong(goals.inductive) : [];
  const ofStep = from ? falseAmong(goals.eachStep, from.state, state) : falseAmong(goals.initially);
  // An implication is refuted only by a state that satisfies the invariant.
  const ofState = isNew && lemmas.length === 0 ? falseAmong(goals.implied) : [];
  return [
    ...lemmas.map((goal) => ({ kind, action, goal }) as const),
    ...ofState.map((goal) => ({ kind: 'implication', goal }) as const),
    ...ofStep.map((goal) => ({ kind: 'implication', action, goal }) as const),
  ];
}

function* search(
  evaluator: Evaluator,
  { translation }: ModelCheckInput,
): Generator<void, ModelCheck> {
  const assumptions = evaluator.syntax.assumptions
    .flatMap(({ body }) => conjunctsOf(evaluator.reader.term(body!)))
    .map((term) => formulaOf(evaluator, 'ASSUME', term).holds([]));
  if (assumptions.includes(false)) return noFindings;
  const goals = goalsOf(evaluator, translation);
  const actions = actionsOf(evaluator.next);
  const taken = new Set<string>();
  let failed: ModelCheck['failed'] = [];
  const { states, path = [] } = yield* searchReachable(evaluator, {
    actions: actions.map(({ term }) => term),
    statesMax,
    stepsMax,
    isTarget(step) {
      const { name } = step.from ? actions[step.from.action]! : translation.init;
      if (step.from) taken.add(name);
      failed = failuresAt(goals, step, name);
      return failed.length > 0;
    },
  });
  const toState = (state: StateVector): State =>
    Object.fromEntries(evaluator.variables.map((name, i) => [name, toTla(state[i]!)]));
  const isWitness = states.length > 0 && !assumptions.includes(undefined);
  return { failed, path: path.map(toState), witnessed: isWitness ? taken : undefined };
}

export async function shortModelCheck(input: ModelCheckInput): Promise<ModelCheck> {
  const { source, syntax, cfg, signal = new AbortController().signal } = input;
  // A proof must hold in whatever order CHOOSE tries the elements.
  const rules = {
    ...(await orderRules({ ...source, cfgText: formatCfg(cfg) })),
    isExtensible: true,
  };
  try {
    const evaluator = new Evaluator(syntax, cfg, rules);
    return await runYielding(search(evaluator, input), { ...limits, signal });
  } catch (error) {
    if (isEngineError(error)) return noFindings;
    throw error;
  }
}
