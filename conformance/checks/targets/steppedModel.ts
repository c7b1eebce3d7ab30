/**
 * A model that is evaluated one state at a time, for guided walks, which test code without a stored
 * state graph. It adds to `EngineSystem` the cfg's bounds and properties, and the guard outcomes
 * behind each step. A guard is a condition in an action, and its outcome is whether it was true.
 * The steps of a state are exactly the edges that TLC's graph would have there.
 */
import {
  leafRoute,
  type Action,
  type Evaluation,
  type Program,
  type State,
} from '../../tla/engine/entry/programs.ts';
import type { ProbedBranch } from '../../tla/engine/entry/terms.ts';
import {
  hashOf,
  LimitReached,
  mix,
  order,
  parseValue,
  shouldFallBackToTlc,
  UnsupportedError,
  withinLazyBudget,
  type Allowance,
  type Value,
} from '../../tla/engine/entry/values.ts';
import { formatCfg, withoutSearchSections } from '../../tla/spec/cfg.ts';
import { leavesOf } from '../../tla/spec/declarations.ts';
import type { ActionInstance } from '../../tla/spec/instances.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import type { Span } from '../../tla/spec/syntax.ts';
import {
  EngineSystem,
  exactCall,
  fixedTable,
  type StepSearch,
} from '../../tla/transitions/engineSystem.ts';
import { type Picks, unpickableArgumentsAdvice } from '../../tla/transitions/picks.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import type { GuidedModel } from './guidedModel.ts';
import type { Branch } from './takenSteps.ts';

/** An action with its arguments. */
export interface ModelCall {
  /** The index in `SteppedModel.labels`; -1 for an initial state. */
  readonly label: number;
  /** For an adapter: the values that the action picks with `\E`, which are further arguments. */
  readonly picked?: readonly Value[] | undefined;
}

/** One of the candidates that a running binding lists for an action's nondeterminism. */
export interface ListedChoice {
  readonly index: number;
  /** See `choiceText`. */
  readonly text: string;
}

/**
 * A state, and the path by which a walk can reach it. It also stands for the last step of that
 * path.
 */
export interface Visit extends ModelCall {
  readonly state: State;
  /** Identifies the state for guidance and counting. Checks never rely on it. */
  readonly fingerprint: number;
  readonly parent: Visit | undefined;
  /** A hash of the guard outcomes that led to the last step. */
  readonly branch: number;
  /** The indexes in `SteppedModel.branches` through which the last step can be made. */
  branches: readonly number[];
  readonly depth: number;
  /**
   * False if the state violates a CONSTRAINT, or the step an ACTION_CONSTRAINT. The step is then
   * compared with the code, but the walk does not continue from it.
   */
  readonly isWithinConstraints: boolean;
  /**
   * Set once the code has taken the last step: the nondeterministic choice that it made and, for
   * pure code, its resulting state.
   */
  taken?: { readonly branch?: Omit<Branch, 'edge'>; readonly chosen?: ListedChoice };
}

export interface Successors {
  readonly steps: readonly Visit[];
  /**
   * The calls whose arguments exist in this state, whether or not they are enabled. Absent if no
   * action picks arguments, so that every label can be called.
   */
  readonly calls?: readonly ModelCall[];
  /** An ACTION_CONSTRAINT forbids every step, so the code cannot be checked in this state. */
  readonly isAtModelBound: boolean;
  readonly isDeadlock: boolean;
  /** The distinct guard outcomes in this state: twice the guard's index, plus 1 if it was true. */
  readonly outcomes: readonly number[];
}

/**
 * The guards and branches that checking a state would exercise. A preview only guides the search,
 * and may be incomplete.
 */
export interface Preview {
  readonly outcomes: readonly number[];
  readonly steps: readonly Pick<Visit, 'label' | 'branch' | 'branches'>[];
  /**
   * Steps that are disabled by a single false guard. Only a state with such a step exposes code
   * that lacks that guard.
   */
  readonly nearMisses: readonly {
    readonly label: number;
    readonly guard: number;
  }[];
}

const initialStatesMax = 1_000_000;
/** When a false guard is ignored, the rest of the action may be arbitrarily expensive. */
const previewMsMax = 2_000;

export function fingerprintOf(state: State): number {
  let [low, high] = [0, 1];
  for (const value of state) {
    low = mix(low, hashOf(value));
    high = mix(hashOf(value), high);
  }
  return (high >>> 11) * 2 ** 32 + (low >>> 0);
}

export const isSameState = (a: Visit, b: Pick<Visit, 'state' | 'fingerprint'>): boolean =>
  a.fingerprint === b.fingerprint && a.state.every((value, i) => order(value, b.state[i]!) === 0);

export const isSameCall = (a: ModelCall, b: ModelCall): boolean =>
  a.label === b.label && (a.picked ?? []).every((value, i) => order(value, b.picked![i]!) === 0);

const noBranches: readonly number[] = [];

function distinctBranches(program: Program): readonly number[] {
  const taken = program.takenBranches();
  return taken.length === 0 ? noBranches : [...new Set(taken)];
}

/** Whether two states agree on every variable that is not hidden, judging by their hashes. */
export const hasSameView = (
  { variables }: SteppedModel,
  { hidden = [] }: { readonly hidden?: readonly string[] | undefined },
  a: Visit,
  b: Visit,
): boolean =>
  variables.every(
    (name, i) => hidden.includes(name) || hashOf(a.state[i]!) === hashOf(b.state[i]!),
  );

/** The path from the initial state to `visit`. */
export function pathOf(visit: Visit): Visit[] {
  const path: Visit[] = [];
  for (let at: Visit | undefined = visit; at !== undefined; at = at.parent) path.push(at);
  return path.reverse();
}

/** Throws `UnsupportedError` for a spec that the engine does not support. */
export async function loadSteppedModel(
  model: GuidedModel,
  picks?: Picks,
  reportsGuards: 'tests' | 'conjuncts' = 'tests',
): Promise<SteppedModel> {
  const { source, bound, prepared } = model;
  const syntax = await loadSyntax(source);
  const actions = leavesOf(syntax, { ...source, cfg: prepared.cfg, bound }).map((leaf, i) => {
    const { action, params } = prepared.spec.disjuncts[i]!;
    return { name: `${action} ${i}`, params, routes: [leafRoute(syntax, leaf, params)] };
  });
  const { cfg } = prepared;
  const hasSearchOptions = (cfg.symmetry ?? cfg.view ?? cfg.postcondition) !== undefined;
  const cfgText = hasSearchOptions ? formatCfg(withoutSearchSections(cfg)) : model.cfgText;
  const system = await EngineSystem.load(
    { ...source, cfgText, reportsGuards },
    fixedTable(actions),
    { withChecks: reportsGuards === 'tests' },
  );
  const [unsupported] = system.program.behaviour.unsupportedFeatures;
  if (unsupported !== undefined) throw new UnsupportedError(`${unsupported}, which the cfg names`);
  return new SteppedModel(system, actions, model, picks);
}

/** Records the guards that the engine evaluates for one action, to describe the steps it finds. */
class GuardTrail {
  /** Every outcome so far: twice the guard's index, plus 1 if it was true. */
  readonly outcomes = new Set<number>();
  /** The outcomes that lead to the current point of the evaluation. */
  readonly #trail: number[] = [];
  /** The last position of each guard in the trail. */
  readonly #positions: number[] = [];
  /** The position of the false guard that was waived, or -1. */
  #waivedPosition = -1;
  readonly #waivesOneGuard: boolean;

  /**
   * If the flag is set, one false guard per step is waived, that is, treated as true. The steps
   * then include those that are nearly enabled.
   */
  constructor(waivesOneGuard: boolean) {
    this.#waivesOneGuard = waivesOneGuard;
  }

  /** A hash of the branch of the action that led to the step just found. */
  get branch(): number {
    let hash = 0;
    for (const outcome of this.#trail) hash = mix(outcome, hash);
    return hash;
  }

  /** The false guard that was waived to reach the step just found, if any. */
  get waivedGuard(): number | undefined {
    return this.#waivedPosition < 0 ? undefined : this.#trail[this.#waivedPosition]! >> 1;
  }

  beginAction(): void {
    this.#trail.length = 0;
    this.#waivedPosition = -1;
  }

  /** Records a guard's outcome. Returns the value with which the evaluation continues. */
  recordOutcome(guard: number, holds: boolean, isBranch: boolean): boolean {
    const trail = this.#trail;
    const position = this.#positions[guard] ?? Infinity;
    // If a guard recurs, the search has backtracked to it to try the next element of a set.
    if (position < trail.length && trail[position]! >> 1 === guard) {
      trail.length = position;
      if (this.#waivedPosition >= position) this.#waivedPosition = -1;
    }
    const outcome = 2 * guard + Number(holds);
    this.#positions[guard] = trail.push(outcome) - 1;
    if (this.#waivedPosition >= 0) return holds;
    this.outcomes.add(outcome);
    if (holds || isBranch || !this.#waivesOneGuard) return holds;
    this.#waivedPosition = trail.length - 1;
    return true;
  }
}

export class SteppedModel {
  readonly variables: readonly string[];
  /** Every action that a binding implements, with every combination of constant arguments. */
  readonly labels: readonly ActionInstance[];
  readonly guards: readonly Span[];
  readonly branches: readonly ProbedBranch[];
  readonly #system: EngineSystem;
  /**
   * For each label, one search per disjunct of Next in which it appears. After the entries for
   * `labels` come the actions that the binding does not implement, which only keep a finished model
   * from deadlocking.
   */
  readonly #searches: readonly (readonly StepSearch[])[];
  readonly #checksDeadlock: boolean;
  readonly #limits: Allowance;
  #trail: Pick<GuardTrail, 'branch' | 'recordOutcome'> = new GuardTrail(false);
  readonly #picks: Picks | undefined;

  constructor(
    system: EngineSystem,
    disjuncts: readonly Action[],
    { prepared, allowance }: GuidedModel,
    picks?: Picks,
  ) {
    this.#picks = picks;
    const { program } = system;
    const { spec, cfg, arguments: runArguments } = prepared;
    const isImplemented = ({ action }: ActionInstance): boolean =>
      spec.actions.some(({ name }) => name === action);
    this.variables = program.variables;
    this.labels = runArguments.instances.filter(isImplemented);
    this.guards = program.guards;
    this.branches = program.branches;
    this.#system = system;
    this.#searches = [
      ...this.labels,
      ...runArguments.instances.filter((each) => !isImplemented(each)),
    ].map(({ action, args }) =>
      disjuncts
        .filter((_, i) => spec.disjuncts[i]!.action === action)
        .map((disjunct) => system.search(exactCall(disjunct, args.map(parseValue)))!),
    );
    this.#checksDeadlock = cfg.checkDeadlock !== false;
    this.#limits = allowance;
    program.watchGuards((guard, holds, isBranch) =>
      this.#trail.recordOutcome(guard, holds, isBranch),
    );
  }

  /** The names of the cfg's invariants and properties that `violation` checks. */
  get checked(): string[] {
    const { invariants, initialProperties, steps } = this.#system.program;
    const names = new Set([...invariants, ...initialProperties, ...steps].map(({ name }) => name));
    return [...names].filter((name) => !this.unchecked.includes(name));
  }

  /** The names of the temporal properties, which no finite walk can decide. */
  get unchecked(): string[] {
    return [...new Set(this.#system.program.behaviour.temporal)];
  }

  falseAssumption(): Span | undefined {
    return this.#evaluate(({ assumptions }) => assumptions.find(({ holds }) => !holds())?.span);
  }

  initialStates(): Visit[] {
    return this.#evaluate((program) => {
      const visits: Visit[] = [];
      const byFingerprint = new Map<number, Visit>();
      program.init(() => {
        const visit = this.#createVisit(program, undefined, -1, true);
        const other = byFingerprint.get(visit.fingerprint);
        if (other !== undefined && isSameState(other, visit)) return;
        byFingerprint.set(visit.fingerprint, visit);
        if (visits.push(visit) > initialStatesMax)
          throw new LimitReached(`the model has more than ${initialStatesMax} initial states`);
      });
      return visits;
    });
  }

  /** Returns all steps from a state or, if a label is given, just the steps with that label. */
  successors(from: Visit, onlyLabel?: number): Successors {
    const successors = this.#stepsOfLabels(from, onlyLabel);
    const picks = this.#picks;
    if (picks === undefined) return successors;
    const labels = onlyLabel === undefined ? [...this.labels.keys()] : [onlyLabel];
    const completed = withinLazyBudget(this.#limits, () =>
      labels.map((label) => {
        const steps = successors.steps.filter((step) => step.label === label);
        return this.#withPicks(picks, from, label, steps);
      }),
    );
    return {
      ...successors,
      steps: completed.flatMap(({ steps }) => steps),
      calls: completed.flatMap(({ calls }) => calls),
    };
  }

  /** Distributes the steps of one label among the values that its action picks. */
  #withPicks(
    picks: Picks,
    { state }: Visit,
    label: number,
    steps: readonly Visit[],
  ): { readonly calls: readonly ModelCall[]; readonly steps: readonly Visit[] } {
    const { action, args: texts } = this.labels[label]!;
    if (!Object.hasOwn(picks.names, action)) return { calls: [{ label }], steps };
    const args = texts.map(parseValue);
    const calls: ModelCall[] = [];
    for (const picked of picks.candidates(action, args, state))
      if (!calls.some((other) => isSameCall(other, { label, picked })))
        calls.push({ label, picked });
    const unexplained = new Set(steps);
    let hasUnknownTarget = false;
    const pickedSteps = calls.flatMap(({ picked }) => {
      const targets = picks.successors(action, [...args, ...picked!], state).map((next) => {
        const target = { state: next, fingerprint: fingerprintOf(next) };
        return steps.find((step) => isSameState(step, target));
      });
      return [...new Set(targets)].flatMap((step) => {
        if (step === undefined) hasUnknownTarget = true;
        else unexplained.delete(step);
        return step === undefined ? [] : [{ ...step, picked }];
      });
    });
    if (unexplained.size === 0 && !hasUnknownTarget) return { calls, steps: pickedSteps };
    const message = `the arguments of ${action} cannot be determined: its picked values do not account for exactly its steps`;
    throw new UsageError('exec-picks', message, unpickableArgumentsAdvice);
  }

  #stepsOfLabels(from: Visit, onlyLabel?: number): Successors {
    return this.#evaluate((program) => {
      const { stepConstraints } = program;
      const trail = (this.#trail = new GuardTrail(false));
      const steps: Visit[] = [];
      let [label, firstStepOfLabel, foundCount, allowedCount] = [0, 0, 0, 0];
      const addStep = (): void => {
        foundCount += 1;
        // Read first, because a constraint may use an operator that records branches too.
        const branches = distinctBranches(program);
        const isAllowed = stepConstraints.every(({ holds }) => holds());
        if (isAllowed) allowedCount += 1;
        if (label >= this.labels.length) return;
        const step = this.#createVisit(program, from, label, isAllowed);
        step.branches = branches;
        for (let i = firstStepOfLabel; i < steps.length; i++) {
          const other = steps[i]!;
          if (!isSameState(other, step)) continue;
          if (branches.length > 0) other.branches = [...new Set([...other.branches, ...branches])];
          return;
        }
        steps.push(step);
      };
      const end = onlyLabel === undefined ? this.#searches.length : onlyLabel + 1;
      for (label = onlyLabel ?? 0; label < end; label++) {
        firstStepOfLabel = steps.length;
        for (const search of this.#searches[label]!) {
          trail.beginAction();
          search(program, from.state, addStep);
        }
      }
      return {
        steps,
        isAtModelBound: stepConstraints.length > 0 && allowedCount === 0,
        isDeadlock: this.#checksDeadlock && foundCount === 0,
        outcomes: [...trail.outcomes],
      };
    });
  }

  /** Returns undefined if the state is too costly to preview. */
  preview({ state }: Visit): Preview | undefined {
    const trail = (this.#trail = new GuardTrail(true));
    const steps: Preview['steps'][number][] = [];
    const nearMisses: Preview['nearMisses'][number][] = [];
    const evaluate = (label: number, search: StepSearch): void => {
      trail.beginAction();
      try {
        search(this.#system.program, state, () => {
          const { branch, waivedGuard: guard } = trail;
          if (guard === undefined)
            steps.push({ label, branch, branches: distinctBranches(this.#system.program) });
          else nearMisses.push({ label, guard });
        });
      } catch (error) {
        // After a waived guard an expression may well be undefined. Any other evaluation error
        // recurs when the state is visited.
        if (!isUndefinedExpression(error)) throw error;
        const { waivedGuard: guard } = trail;
        if (guard !== undefined) nearMisses.push({ label, guard });
      }
    };
    try {
      withinLazyBudget({ ...this.#limits, timeoutMs: previewMsMax }, () => {
        for (let label = 0; label < this.labels.length; label++)
          for (const search of this.#searches[label]!) evaluate(label, search);
      });
    } catch (error) {
      if (error instanceof LimitReached) return undefined;
      throw error;
    }
    return { outcomes: [...trail.outcomes], steps, nearMisses };
  }

  /**
   * Removes from `idle` each guard that decides a step from this state: with TRUE in its place, an
   * action has a further successor, or is undefined.
   */
  removeDecidingGuards(state: State, idle: Set<number>): void {
    const { program } = this.#system;
    const falseGuards = new Set<number>();
    let waived: number | undefined;
    const recordOutcome = (guard: number, holds: boolean): boolean => {
      if (!holds && waived === undefined && idle.has(guard)) falseGuards.add(guard);
      return holds || guard === waived;
    };
    this.#trail = { branch: 0, recordOutcome };
    const targetsOf = (label: number, without?: number): State[] => {
      const targets: State[] = [];
      waived = without;
      for (const search of this.#searches[label]!)
        search(program, state, () => void targets.push([...program.next]));
      return targets;
    };
    const distinctCount = (targets: State[]): number => new Set(targets.map(fingerprintOf)).size;
    withinLazyBudget(this.#limits, () => {
      for (const label of this.labels.keys()) {
        const allowed = targetsOf(label);
        for (const guard of falseGuards) {
          falseGuards.delete(guard);
          try {
            const targets = targetsOf(label, guard);
            if (targets.length > allowed.length && distinctCount(targets) > distinctCount(allowed))
              idle.delete(guard);
          } catch (error) {
            if (!isUndefinedExpression(error)) throw error;
            idle.delete(guard);
          }
        }
      }
    });
  }

  /** The name of an invariant or action property that the state or its last step violates. */
  violation({ state, parent }: Visit): string | undefined {
    return this.#evaluate((program) => {
      const properties = [
        ...program.invariants,
        ...(parent ? program.steps : program.initialProperties),
      ];
      program.setStep(parent?.state ?? state, state);
      return properties.find(({ holds }) => !holds())?.name;
    });
  }

  /** Creates the `Visit` for the state that a search has just found. */
  #createVisit(
    program: Program,
    parent: Visit | undefined,
    label: number,
    isAllowed: boolean,
  ): Visit {
    const isWithinConstraints = isAllowed && program.constraints.every(({ holds }) => holds());
    const state = [...program.next];
    const branch = parent ? this.#trail.branch : 0;
    const depth = parent ? parent.depth + 1 : 0;
    return {
      state,
      fingerprint: fingerprintOf(state),
      parent,
      label,
      branch,
      branches: noBranches,
      depth,
      isWithinConstraints,
    };
  }

  #evaluate<T>(work: Evaluation<T>): T {
    return this.#system.evaluate((program) => withinLazyBudget(this.#limits, () => work(program)));
  }
}

const isUndefinedExpression = (error: unknown): boolean =>
  !(error instanceof LimitReached) && (shouldFallBackToTlc(error) || error instanceof RangeError);
