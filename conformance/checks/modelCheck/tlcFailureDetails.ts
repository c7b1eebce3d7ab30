/**
 * Adds detail to TLC's failures: the arguments of steps and the locations of errors. Nothing here
 * changes a verdict.
 */
import type { Cfg } from '../../tla/spec/cfg.ts';
import { readSpecBehaviour, type SpecBehaviour } from '../../tla/spec/declarations.ts';
import type { ParameterNames } from '../../tla/spec/parameterNames.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import {
  labelTraceSteps,
  labelCounterexample,
  formatTraceStates,
  stateFormula,
} from '../../tla/spec/stepNames.ts';
import { queryTlc, queryInitAndNext } from '../../tla/spec/tlcQuery.ts';
import type { TlcResult, TlcTraceStep, TlcViolation } from '../../tla/tlc/result.ts';
import { type TlcOptions, runTlc } from '../../tla/tlc/run.ts';
import { loadBehaviourSpec } from './counterexample.ts';
import type { ModelFiles } from './modelInput.ts';

type Counterexamples = Pick<TlcResult, 'trace' | 'lasso' | 'back' | 'further'>;

export interface LabelledResult<Result> {
  readonly tlc: Result;
  readonly parameterNames?: ParameterNames;
}

/**
 * With --continue, TLC reports `further` violations after the first. Only this many of them get
 * arguments on their steps, because each costs a TLC run. The rest keep TLC's labels.
 */
const labelledViolationsMax = 8;

/**
 * Adds arguments to the steps of counterexamples, if the spec's Next can be split into actions.
 * That includes `back`, the step that closes the loop of a liveness counterexample. `bound` lists
 * the action names of a binding.
 */
export async function addStepArguments<Result extends Counterexamples>(
  tlc: Result,
  cfg: Cfg,
  { module, libraryPaths, modules = [], bound }: Omit<ModelFiles, 'cfg'>,
  options: Pick<TlcOptions, 'jar' | 'signal'>,
): Promise<LabelledResult<Result>> {
  const traces = [tlc, ...tlc.further].map(({ trace }) => trace ?? []);
  if (traces.every(({ length }) => length < 2)) return { tlc };
  const source = { ...options, module, libraryPaths, modules, cfg, bound };
  try {
    const spec = await readSpecBehaviour(source);
    const parameterNames = Object.fromEntries(spec.actions.map((each) => [each.name, each.params]));
    const steps = traces.flatMap((trace) => trace.slice(1));
    const isParameterless = takesNoArguments(spec, [...steps, ...(tlc.back ? [tlc.back] : [])]);
    const labelled = isParameterless
      ? withNoArguments(tlc)
      : await labelCounterexample(tlc, spec, source);
    const further: TlcViolation[] = [];
    for (const [index, each] of labelled.further.entries()) {
      const shouldLabel = !isParameterless && index < labelledViolationsMax;
      further.push(
        shouldLabel ? { ...each, trace: await labelTraceSteps(each.trace, spec, source) } : each,
      );
    }
    return { tlc: { ...labelled, further }, parameterNames };
  } catch (error) {
    if (error instanceof SpecError) return { tlc };
    throw error;
  }
}

/** TLC prints variables in the order of a hash table, and the engine in the given one. */
export function withVariableOrder(tlc: TlcResult, variables: readonly string[]): TlcResult {
  const trace = (tlc.trace ?? []).map((step) => {
    const entries = Object.entries(step.state);
    entries.sort(([a], [b]) => variables.indexOf(a) - variables.indexOf(b));
    return { ...step, state: Object.fromEntries(entries) };
  });
  return { ...tlc, trace };
}

type Step = Pick<TlcTraceStep, 'action' | 'args'>;

/**
 * If no action in these steps has parameters, TLC's labels are already complete and no extra run is
 * needed.
 */
function takesNoArguments({ actions }: SpecBehaviour, steps: readonly Step[]): boolean {
  const parameterless = new Set(
    actions.filter(({ params }) => params.length === 0).map((a) => a.name),
  );
  return steps.every(({ action }) => action !== undefined && parameterless.has(action));
}

function withNoArguments<Result extends Counterexamples>(tlc: Result): Result {
  const withEmptyArgs = <S extends Step>(step: S): S =>
    step.action === undefined ? step : { ...step, args: [] };
  return {
    ...tlc,
    ...(tlc.trace ? { trace: tlc.trace.map(withEmptyArgs) } : {}),
    ...(tlc.back ? { back: withEmptyArgs(tlc.back) } : {}),
    further: tlc.further.map((each) => ({ ...each, trace: each.trace.map(withEmptyArgs) })),
  };
}

/**
 * The time limit of the extra TLC run. Beyond it, the user is better served by the error without a
 * location.
 */
const rerunTimeoutMs = 60_000;

/**
 * Adds what TLC omits from an evaluation error, by running it once more. TLC 2.18 reports the location
 * in an invariant only for initial states, and the failing initial state only in simulations.
 * A simulation also omits the location in an action.
 */
export async function locateEvaluationError(
  failure: TlcResult,
  cfg: Cfg,
  options: TlcOptions,
): Promise<TlcResult> {
  const isEvaluation = failure.kind === 'evaluation' || failure.kind === 'assert';
  const isSimulation = typeof options.mode === 'object' && 'simulate' in options.mode;
  if (!isEvaluation || options.signal?.aborted) return failure;
  if (cfg.invariants.length === 0 && !isSimulation) return failure;
  const lastStep = failure.trace?.at(-1);
  const timeoutMs = Math.min(options.timeoutMs, rerunTimeoutMs);
  const { checkpoints: _, ...rest } = options;
  const rerunOptions = { ...rest, workers: 1, coverage: false, timeoutMs };
  if (lastStep === undefined) {
    if (failure.initial > 0 || cfg.invariants.length === 0) return failure;
    const simulate = { num: 1, depth: 1, seed: 0 };
    const { trace } = await runTlc({ ...rerunOptions, mode: { simulate } });
    return trace?.length === 1 ? { ...failure, trace } : failure;
  }
  if (failure.location !== undefined) return failure;
  const variables = Object.keys(lastStep.state);
  const formatted = formatTraceStates([lastStep], variables);
  if (formatted === undefined) return failure;
  const nextName = isSimulation
    ? (await loadBehaviourSpec({ ...options, cfg }))?.next.name
    : undefined;
  // An unnamed Next would be copied into the generated query, and errors would point there instead
  // of into the spec.
  const stepFormula = /^\w+$/.test(nextName ?? '')
    ? nextName
    : `UNCHANGED <<${variables.join(', ')}>>`;
  const definitions = [
    `BisimInit == ${stateFormula(variables, formatted.states[0]!)}`,
    `BisimNext == BisimInit /\\ ${stepFormula}`,
  ];
  const sections = { ...queryInitAndNext, invariants: cfg.invariants };
  const rerun = await queryTlc(
    { definitions, models: formatted.modelValues },
    sections,
    { ...options, cfg },
    { timeoutMs },
  );
  if (rerun.kind !== failure.kind || rerun.location === undefined) return failure;
  return {
    ...failure,
    location: rerun.location,
    message: appendCause(failure.message, rerun.message),
  };
}

/**
 * Appends the rerun's message, which has the cause, to that of a depth-first search, which reports
 * only that the evaluation of an invariant failed.
 */
function appendCause(message = '', cause = ''): string {
  return /^Evaluating [^\n]+ failed\.$/.test(message) ? `${message}\n${cause}` : message;
}
