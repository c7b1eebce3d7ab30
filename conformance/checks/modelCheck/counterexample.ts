/**
 * Confirms counterexamples in the cases where TLC is known to be wrong. In simulations, and under
 * SYMMETRY or VIEW, TLC can report a violation of a temporal property that actually holds on the
 * behaviour it prints. It also omits the state that violates an invariant if another step from the
 * previous state cannot be evaluated.
 *
 * TLC is run again on a query: a generated module that allows just the steps of the counterexample.
 * A violation that is not confirmed is reported as inconclusive, with the kind `doubtful` and the
 * reason.
 *
 * `confirmWithTlc` works the other way round: it has TLC confirm a counterexample of the engine.
 */
import {
  budgetOf,
  isStackOverflow,
  shouldFallBackToTlc,
  withinBudget,
} from '../../tla/engine/entry/values.ts';
import { stateText } from '../../tla/graph/graph.ts';
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import { printValueFormula, parsePrintedRecords } from '../../tla/spec/arguments.ts';
import { behaviourSpec, type BehaviourSpec } from '../../tla/spec/behaviourSpec.ts';
import { formatCfg, withoutSearchSections } from '../../tla/spec/cfg.ts';
import { loadSyntax, type SpecSource } from '../../tla/spec/loadSpec.ts';
import { readSources } from '../../tla/spec/sourceText.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import { stateFormula, formatTraceStates, stepIndexVariable } from '../../tla/spec/stepNames.ts';
import {
  queryInitAndNext,
  queryTlc,
  type TlcQueryOptions,
  type Query,
} from '../../tla/spec/tlcQuery.ts';
import type { TlcResult, TlcTraceStep } from '../../tla/tlc/result.ts';
import type { TlcOptions } from '../../tla/tlc/run.ts';
import { ValueError } from '../../tla/value/valueError.ts';

/** Longer traces are trusted without confirmation, because TLC would be slow to parse them. */
const stepsMax = 1_000;
/**
 * Limit on the total states of a simulation's behaviours. Above it, only the reported
 * counterexample is rechecked.
 */
const walkStatesMax = 5_000;
const lassoLimits = { timeoutMs: 5_000, memoryMb: 256 };

/** The result of repeating a simulation without its temporal properties. */
export interface RepeatedSimulation {
  readonly tlc: TlcResult;
  readonly walks: readonly Walk[];
}

export type ConfirmOptions = TlcQueryOptions & {
  /** Skips the confirmation by the engine. */
  readonly isTlcOnly?: boolean;
  /** Lets the engine find out which of several properties a lasso violates, even with `isTlcOnly`. */
  readonly namesProperty?: boolean;
  /** Set for a simulation: generates the same random behaviours again. */
  readonly repeatSimulation?: () => Promise<RepeatedSimulation>;
};

/** Returns the result unchanged unless it is one of the kinds that TLC gets wrong. */
export async function confirmCounterexample(
  tlc: TlcResult,
  options: ConfirmOptions,
): Promise<TlcResult> {
  const { verdict, kind, trace = [], depth } = tlc;
  const isCheckable =
    trace.length > 0 && trace.length <= stepsMax && options.cfg.alias === undefined;
  if (verdict !== 'violation' || options.signal?.aborted) return tlc;
  if (trace.length > stepsMax && options.cfg.alias === undefined)
    return confirmLassoWithEngine(tlc, { ...options, isTlcOnly: true });
  if (!isCheckable) return tlc;
  const { symmetry, view } = options.cfg;
  if (kind === 'liveness') {
    if (options.repeatSimulation)
      return confirmLassoWithEngine(
        await recheckSimulation(tlc, options, await options.repeatSimulation()),
        options,
      );
    return confirmLassoWithEngine(
      symmetry === undefined && view === undefined ? tlc : await recheckWalks(tlc, options, [tlc]),
      options,
    );
  }
  const isSafetyViolation = kind === 'invariant' || kind === 'action-property';
  return isSafetyViolation && !options.repeatSimulation && trace.length < depth
    ? appendViolatingState(tlc, options)
    : tlc;
}

/**
 * Has TLC check the violated property, with a constraint that admits only the states of the trace.
 * TLC evaluates the spec's own Init and Next, so a violation that it reports is real, and ok means
 * that it rejects the counterexample. Returns undefined if TLC cannot tell, for example because it
 * cannot compare the values of two states.
 */
export async function confirmWithTlc(
  found: FoundTrace,
  options: FollowOptions,
): Promise<TlcResult | undefined> {
  const tlc =
    (found.trace?.length ?? 0) <= stepsMax ? await followTrace(found, options) : undefined;
  if (tlc?.verdict !== 'violation') return tlc?.verdict === 'ok' ? tlc : undefined;
  if (tlc.kind !== 'liveness') return tlc;
  if (found.kind !== 'liveness') return undefined;
  // TLC does not name a temporal property, and warns of the constraint.
  const { property = '', message = '' } = found;
  return { ...tlc, property, message, warnings: [] };
}

type FoundTrace = Pick<TlcResult, 'kind' | 'property' | 'message' | 'trace'>;
type FollowOptions = TlcQueryOptions & Pick<TlcOptions, 'timeoutMs' | 'memoryMb'>;

/**
 * Like `confirmWithTlc`, for a model that TLC cannot search instead, so any result is returned. Init
 * only tests the first state, because there may be too many initial states to enumerate. If TLC fails
 * to compare two values, such as "none" and 1, it tries again with their texts.
 */
export async function followSampledTrace(
  found: FoundTrace,
  options: FollowOptions,
): Promise<TlcResult | undefined> {
  // A search meets a failure of an ASSUME or of Init before it takes a step.
  if (!found.trace?.length) return queryTlc({ definitions: [] }, options.cfg, options);
  const spec = await loadBehaviourSpec(options);
  const tlc = await followTrace(found, options, { spec });
  if (tlc?.kind !== 'evaluation') return tlc;
  const byText = await followTrace(found, options, { spec, comparesTexts: true });
  return byText?.verdict === 'violation' || found.kind === 'evaluation' ? byText : tlc;
}

async function followTrace(
  { property = '', kind, trace = [] }: FoundTrace,
  options: FollowOptions,
  { spec, comparesTexts }: { spec?: BehaviourSpec | undefined; comparesTexts?: boolean } = {},
): Promise<TlcResult | undefined> {
  const variables = Object.keys(trace[0]?.state ?? {});
  const formatted = formatTraceStates(trace, variables);
  if (formatted === undefined) return undefined;
  const states = formatted.states.map((values) => `<<${values.join(', ')}>>`);
  const values = variables.map((_, i) => `BisimStates[BisimIndex][${i + 1}]`);
  // Removing a duplicate from a set makes TLC normalize the value.
  const compared = (value: string): string =>
    comparesTexts ? `ToString({${value}, ${value}})` : value;
  const isOnTrace = `\\E BisimIndex \\in DOMAIN BisimStates : ${stateFormula(variables.map(compared), values.map(compared))}`;
  const definitions = [
    `BisimStates == <<${states.join(',\n  ')}>>`,
    `BisimOnTrace == ${trace.length === 0 ? 'FALSE' : isOnTrace}`,
    ...(spec
      ? [
          `BisimInit == ${stateFormula(variables, formatted.states[0]!)} /\\ ${spec.init}`,
          `BisimNext == ${spec.next.name}`,
        ]
      : []),
  ];
  const { cfg, timeoutMs, memoryMb } = options;
  const { specification: _, ...withoutSpecification } = cfg;
  const sections = {
    ...withoutSearchSections(spec ? { ...withoutSpecification, ...queryInitAndNext } : cfg),
    invariants: cfg.invariants.filter((name) => name === property),
    properties: cfg.properties.filter((name) => name === property),
    constraints: [...cfg.constraints, 'BisimOnTrace'],
    checkDeadlock: kind === 'deadlock',
  };
  const query = { definitions, models: formatted.modelValues };
  return queryTlc(query, sections, options, { timeoutMs, memoryMb, deadlock: true });
}

/**
 * Has the engine evaluate a lasso (a counterexample that ends in a loop) too, because TLC 1.7
 * ignores constant subformulas, as in `FALSE ~> P` (tlaplus/tlaplus#604). This also shows which
 * property is violated, which TLC does not say.
 */
async function confirmLassoWithEngine(
  tlc: TlcResult,
  options: ConfirmOptions & SpecSource,
): Promise<TlcResult> {
  const { kind, lasso, trace = [] } = tlc;
  const needsName =
    options.namesProperty === true &&
    tlc.property === undefined &&
    options.cfg.properties.length > 1;
  if (kind !== 'liveness' || lasso === undefined || (options.isTlcOnly && !needsName)) return tlc;
  try {
    const { readProperties } = await import('../../tla/engine/entry/terms.ts');
    const findViolated = await readProperties(
      { ...options, cfgText: formatCfg(options.cfg) },
      await loadSyntax(options),
    );
    const states = trace.map(({ state }) => state);
    const loopStart = (typeof lasso === 'number' ? lasso : trace.length) - 1;
    const property = withinBudget(budgetOf(lassoLimits), () => findViolated(states, loopStart));
    if (property !== undefined && needsName)
      return { ...tlc, property, message: `Temporal property ${property} is violated.` };
    if (property !== undefined || options.isTlcOnly) return tlc;
  } catch (error) {
    if (
      shouldFallBackToTlc(error) ||
      isStackOverflow(error) ||
      error instanceof SpecError ||
      error instanceof ValueError
    )
      return tlc;
    throw error;
  }
  const message =
    'TLC reports a violated temporal property, but the engine finds every PROPERTY true of this behaviour. TLC 1.7 mishandles constant subformulas, as in FALSE ~> P (tlaplus/tlaplus#604).';
  return { ...tlc, verdict: 'unknown', kind: 'disagreement', message };
}

/**
 * Rechecks all behaviours of a simulation. They had to be generated again, because TLC stops at the
 * first violation that it reports.
 */
async function recheckSimulation(
  tlc: TlcResult,
  options: ConfirmOptions,
  repeated: RepeatedSimulation,
): Promise<TlcResult> {
  if (repeated.tlc.verdict !== 'ok') return repeated.tlc;
  const stateCount = repeated.walks.reduce((sum, { trace = [] }) => sum + trace.length, 0);
  if (stateCount === 0 || stateCount > walkStatesMax) return recheckWalks(tlc, options, [tlc]);
  const recheck = await recheckWalks(tlc, options, repeated.walks);
  if (recheck.kind !== 'doubtful') return recheck;
  const warning =
    'TLC reported a violated temporal property in its simulation, but all properties hold when it rechecks the same behaviours';
  return { ...repeated.tlc, warnings: [...repeated.tlc.warnings, warning] };
}

/**
 * Has TLC check the given walks again without merging states, so that any counterexample it then
 * finds is real.
 */
async function recheckWalks(
  tlc: TlcResult,
  options: ConfirmOptions,
  walks: readonly Walk[],
): Promise<TlcResult> {
  const spec = await loadBehaviourSpec(options);
  const query = spec && buildWalkQuery(walks, spec);
  if (query === undefined) return tlc;
  const sections = { specification: 'BisimSpec' };
  const { properties } = options.cfg;
  const recheck = await queryTlc(query, { ...sections, properties }, options);
  if (recheck.verdict === 'ok') {
    return markDoubtful(tlc, options, 'the behaviour it shows fulfils all properties of the cfg');
  }
  if (recheck.verdict !== 'violation') return tlc;
  const stepCheck = await queryTlc(
    query,
    { ...sections, properties: ['BisimOriginalSpec'] },
    options,
  );
  if (stepCheck.verdict === 'violation') {
    return markDoubtful(
      tlc,
      options,
      'the behaviour it shows takes steps that the spec does not allow',
    );
  }
  const { kind = 'liveness', trace = [], lasso } = recheck;
  const variables = Object.keys(tlc.trace?.[0]?.state ?? {});
  const steps = trace.map(({ state }) => ({
    state: Object.fromEntries(variables.map((name) => [name, state[name] ?? ''])),
  }));
  // Drop the original loop: its target (`lasso`) and the step that closes it (`back`).
  const { back: _back, lasso: _lasso, ...rest } = tlc;
  return { ...rest, kind, trace: steps, ...(lasso === undefined ? {} : { lasso }) };
}

function markDoubtful(
  tlc: TlcResult,
  { cfg, repeatSimulation }: ConfirmOptions,
  reason: string,
): TlcResult {
  const conditions = [
    ...(repeatSimulation ? ['in simulations'] : []),
    ...(cfg.view === undefined ? [] : ['under a VIEW']),
  ].join(' and ');
  const message = `TLC says that a temporal property is violated, but ${reason}. Its verdicts on liveness ${conditions} are not reliable: search all states, without a VIEW.`;
  return { ...tlc, verdict: 'unknown', kind: 'doubtful', message };
}

/** Appends the state that violates the property, if TLC omitted it from the trace. */
async function appendViolatingState(tlc: TlcResult, options: ConfirmOptions): Promise<TlcResult> {
  const { property, kind, trace = [], message = '' } = tlc;
  const query = buildWalkQuery([{ trace }]);
  if (query === undefined || property === undefined) return tlc;
  const propertySection =
    kind === 'invariant' ? { invariants: [property] } : { properties: [property] };
  const recheck = await queryTlc(
    query,
    { specification: 'BisimSpec', ...propertySection },
    options,
  );
  if (recheck.verdict !== 'ok') return tlc;
  const violatingStep =
    kind === 'invariant'
      ? await findViolatingSuccessor(trace.at(-1)!, property, options)
      : undefined;
  if (violatingStep !== undefined) return { ...tlc, trace: [...trace, violatingStep] };
  const missingStateNote =
    'TLC does not show the last state, in which it is false: another step from the state before it cannot be evaluated.';
  return { ...tlc, message: `${message}\n${missingStateNote}`.trim() };
}

/**
 * Finds the successor that violates the invariant, by having TLC print the state as it evaluates
 * the invariant.
 */
async function findViolatingSuccessor(
  { state }: TlcTraceStep,
  invariant: string,
  options: ConfirmOptions,
): Promise<TlcTraceStep | undefined> {
  const variables = Object.keys(state);
  const formatted = formatTraceStates([{ state }], variables);
  const spec = await loadBehaviourSpec(options);
  if (formatted === undefined || spec === undefined) return undefined;
  const definitions = [
    `BisimInit == ${stateFormula(variables, formatted.states[0]!)}`,
    `BisimPrintIfViolated == ${invariant} \\/ (${variables.map(printValueFormula).join(' /\\ ')} /\\ FALSE)`,
  ];
  const sections = {
    init: 'BisimInit',
    next: spec.next.name,
    invariants: ['BisimPrintIfViolated'],
  };
  const { prints } = await queryTlc(
    { definitions, models: formatted.modelValues },
    sections,
    options,
  );
  const values = parsePrintedRecords(['"@bisim last"', ...prints])[0]?.values ?? [];
  if (values.length < variables.length) return undefined;
  return { state: Object.fromEntries(variables.map((name, index) => [name, values[index] ?? ''])) };
}

/**
 * Returns the Init, Next and fairness that the cfg selects, or undefined if the spec has an unusual
 * form.
 */
export async function loadBehaviourSpec(
  options: ConfirmOptions,
): Promise<BehaviourSpec | undefined> {
  try {
    const syntax = await loadSyntax(options);
    return behaviourSpec(
      syntax,
      await readSources({ ...options, names: syntax.modules }),
      options.cfg,
    );
  } catch (error) {
    if (error instanceof SpecError) return undefined;
    throw error;
  }
}

export function traceToWalk(trace: Trace): Walk {
  return {
    trace: Array.from({ length: trace.length }, (_, i) => ({ state: stateText(trace, i) })),
  };
}

/** One behaviour: its states and, if it is infinite, where it loops. */
export type Walk = Pick<TlcResult, 'trace' | 'lasso'>;

/**
 * Builds a query that defines `BisimSpec`. That spec takes only the steps of these walks, in any
 * order, may stop anywhere, and has the given fairness, so TLC's verdict on it applies to the
 * walks. `BisimOriginalSpec` holds if the original spec allows those steps. Returns undefined if a
 * state cannot be parsed.
 */
function buildWalkQuery(
  walks: readonly Walk[],
  { init, next, fairness }: Partial<BehaviourSpec> = {},
): Query | undefined {
  const variables = Object.keys(walks[0]?.trace?.[0]?.state ?? {});
  const graph = new WalkGraph(variables);
  const isParsed = walks.every((walk) => graph.add(walk));
  if (!isParsed || variables.length === 0) return undefined;
  const stateEquations = (prime: string, index: string): string =>
    variables.map((name, i) => `${name}${prime} = BisimStates[${index}][${i + 1}]`).join(' /\\ ');
  const variableTuple = `<<${variables.join(', ')}>>`;
  const definitions = [
    `VARIABLE ${stepIndexVariable}`,
    `BisimStates == <<${graph.stateTuples.join(',\n  ')}>>`,
    `BisimSuccessors == <<${graph.successors.map((set) => `{${[...set].join(', ')}}`).join(', ')}>>`,
    `BisimInit == ${stepIndexVariable} \\in {${[...graph.initial].join(', ')}} /\\ ${stateEquations('', stepIndexVariable)}`,
    `BisimNext == \\E to \\in BisimSuccessors[${stepIndexVariable}] : ${stepIndexVariable}' = to /\\ ${stateEquations("'", 'to')}`,
    ...(fairness ?? []).map((text, k) => `BisimFair${k} == ${text}`),
    `BisimSpec == BisimInit /\\ [][BisimNext]_<<${[stepIndexVariable, ...variables].join(', ')}>>`,
    ...(fairness ?? []).map((_, k) => `  /\\ BisimFair${k}`),
    ...(next === undefined
      ? []
      : [`BisimOriginalSpec == ${init} /\\ [][${next.name}]_${variableTuple}`]),
  ];
  return { definitions, models: graph.modelValues };
}

/** The graph of the walks' states, which are numbered from 1 as in TLA+. */
class WalkGraph {
  readonly stateTuples: string[] = [];
  readonly successors: Set<number>[] = [];
  readonly initial = new Set<number>();
  /** The model values that occur in the states, which the query must declare. */
  readonly modelValues = new Set<string>();
  readonly #numberByTuple = new Map<string, number>();
  readonly #variables: readonly string[];

  constructor(variables: readonly string[]) {
    this.#variables = variables;
  }

  /** Adds a walk. Returns false if one of its states cannot be parsed. */
  add({ trace = [], lasso }: Walk): boolean {
    const parsed = formatTraceStates(trace, this.#variables);
    if (parsed === undefined) return false;
    for (const name of parsed.modelValues) this.modelValues.add(name);
    const stateNumbers = parsed.states.map((values) => this.#intern(`<<${values.join(', ')}>>`));
    if (stateNumbers[0] !== undefined) this.initial.add(stateNumbers[0]);
    if (typeof lasso === 'number') stateNumbers.push(stateNumbers[lasso - 1]!);
    for (const [index, to] of stateNumbers.slice(1).entries())
      this.successors[stateNumbers[index]! - 1]!.add(to);
    return true;
  }

  #intern(stateTuple: string): number {
    const existingNumber = this.#numberByTuple.get(stateTuple);
    if (existingNumber !== undefined) return existingNumber;
    const number = this.stateTuples.push(stateTuple);
    this.successors.push(new Set());
    this.#numberByTuple.set(stateTuple, number);
    return number;
  }
}
