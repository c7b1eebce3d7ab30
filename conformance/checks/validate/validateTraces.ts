/**
 * Trace validation: checks that recorded runs are behaviours of a spec. The engine goes first, and
 * TLC checks the runs that it cannot decide.
 *
 * Invariant: The verdict is `ok` only if at least one trace with at least one event was checked,
 * every trace matched to its end, and all corrupted copies (the negative controls) were rejected.
 */
import { dirname, resolve } from 'node:path';
import { writtenCfg } from '../../project/config/flagModel/store.ts';
import { readGapPolicy } from '../../project/config/readGapPolicy.ts';
import { writtenModule } from '../../tla/modules/extendedCopy.ts';
import { HeapLimit } from '../../base/limits/heapLimit.ts';
import { rejectUnknownOptions } from '../../project/binding/fields.ts';
import { ModelUndecided } from '../../base/errors/modelUndecided.ts';
import { cacheKey, type Cache } from '../../base/cache/cache.ts';
import type { RecordedSpec } from '../../project/binding/recordedSpec.ts';
import type { Allowance } from '../../tla/engine/entry/values.ts';
import type { BoundModel } from '../../project/config/bindingFiles.ts';
import { requireFile, type SpecFiles } from '../../project/config/specFiles.ts';
import { delayedLine } from '../../project/recording/lanes.ts';
import { assumedPrecisionGaps } from '../../project/recording/precisionAudit.ts';
import { joinRemarks, type Remarks } from '../../project/recording/remarks.ts';
import type { MergedTrace } from '../../project/recording/mergeRecordings.ts';
import type { ParametersOf } from '../../project/recording/unreadFields.ts';
import { checkBinding } from '../../project/binding/contract.ts';
import { hashToolkitSources, specReaders } from '../../base/installation/toolkitHash.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import type { UnsupportedConjunct } from '../../tla/spec/requirements.ts';
import type { JarOptions } from '../../tla/tlc/jar.ts';
import type { ExitCode } from '../../base/verdict/exitCodes.ts';
import { gap, mergeFindings, type Claim, type Gap } from '../../base/verdict/findings.ts';
import type { GapPolicy } from '../../base/verdict/gapPolicy.ts';
import { judgeWithSecondAttempts } from './secondAttempts.ts';
import type { TlcLimits } from './batch.ts';
import { countNegativeControls, TlcValidator } from './tlcValidator.ts';
import { requireOwnConstants } from './constantsOfTraces.ts';
import { hasQuintUnit } from '../../tla/modules/quintUnit.ts';
import { decodeRun, type DecodedRun } from './decodeRun.ts';
import { EngineValidator } from './engineValidator.ts';
import { loadModel, type LoadedModel } from './loadModel.ts';
import {
  constantsReading,
  decodedReading,
  withOtherReadings,
  type OtherReading,
  type ReadingVerdict,
} from './otherReadings.ts';
import { readTraces, type LoadedTraces, type TraceDeclarations } from './readTraces.ts';
import { withSilentMax, type Rejection } from './rejection.ts';
import { stepsMaxDefault } from './matchTrace.ts';
import { commonBounds, ignoredActionsOf, specFindings } from './specFindings.ts';
import { constrainsSpec, CoverageCounter, type TraceCoverage } from './traceCoverage.ts';
import {
  argumentTexts,
  TracePlan,
  unrecordedVariables,
  type PlannedTrace,
  type TraceRules,
} from './tracePlan.ts';
import {
  concludeValidation,
  doubtGaps,
  isMatched,
  specUsageError,
  traceFindings,
  vacuityOf,
  type TraceResult,
  type ValidationFindings,
} from './verdict.ts';
import { rejectedRun, type RejectedRun } from './rejectedRun.ts';
import { lineText } from '../../tla/modules/origin.ts';
import { refuseRandomSpec } from './randomSpec.ts';
import { isJavaPresent } from '../../tla/tlc/java.ts';

/** Options for {@link validateTraces}. */
export interface ValidateOptions extends TraceDeclarations {
  readonly timeoutMs?: number;
  readonly memoryMb?: number;
  readonly jar?: JarOptions;
  readonly signal?: AbortSignal;
  readonly cache?: Cache;
  /** The path of a module whose default export is a `LogMapping`, for logs in other formats. */
  readonly map?: string;
  /**
   * Step limit for each search of a run's silent steps, hidden values and orders. Reaching it makes
   * the run inconclusive. Default: 1,000,000, or 100,000 states per event in a followed log.
   */
  readonly stepsMax?: number;
  /** Set to false to skip the diagnosis of a rejected trace. */
  readonly explain?: boolean;
  /** Adds `run` to each rejected trace. Default: false. */
  readonly keepRuns?: boolean;
  /** Invariants and properties of the cfg not to check, such as those that only bound the model; true for all. */
  readonly skipProperties?: boolean | readonly string[];
  /** Which gaps make the verdict `unknown`. Default: as the project's config says. */
  readonly gaps?: GapPolicy;
  /** The base directory for relative paths in reports. */
  readonly from?: string;
  readonly onProgress?: (text: string) => void;
}

/** A recorded event that the spec allowed, used to measure coverage. */
export interface MatchedStep {
  readonly trace: string;
  readonly file: string;
  readonly line: number;
  readonly actions: readonly string[];
  /** The recorded arguments as TLA+ text, by parameter name. */
  readonly args: Readonly<Record<string, string>>;
}

/** The result of validating one trace. */
export interface ValidatedTrace {
  readonly name: string;
  readonly verdict: 'accepted' | 'rejected' | 'unknown';
  readonly events: number;
  /** Length of the longest prefix of events that the spec allows. */
  readonly matched: number;
  readonly notes: readonly string[];
  /** The indexes of the notes that are the texts of gaps. */
  readonly gapNotes?: readonly number[];
  readonly rejection?: Rejection;
  /** With `keepRuns`: the constants and steps that led to the rejection. */
  readonly run?: RejectedRun;
  /** The evaluator that produced the verdict; absent if the trace was not checked. */
  readonly judgedBy?: 'engine' | 'tlc';
}

/** The result of {@link validateTraces}. */
export interface ValidateOutcome {
  readonly verdict: 'ok' | 'violation' | 'unknown' | 'error';
  readonly exitCode: ExitCode;
  /** The traces, and the properties and actions of the spec. */
  readonly claims: readonly Claim[];
  readonly gaps: readonly Gap[];
  /** Whether every gap that is not accepted makes the verdict `unknown`. */
  readonly strict: boolean;
  readonly spec: string;
  readonly cfg: string;
  readonly traces: readonly ValidatedTrace[];
  readonly matchedSteps: readonly MatchedStep[];
  /** How much of the spec the matched events constrained. */
  readonly coverage?: TraceCoverage;
  /** The invariants and properties whose safety conjuncts were checked on each run. */
  readonly properties?: readonly string[];
  /** Temporal properties that a finite run might violate, and that were not checked. */
  readonly uncheckedProperties?: readonly string[];
  /** Variables of the spec that were not compared: the binding hides them, or no recording names them. */
  readonly hidden: readonly string[];
  /**
   * The negative controls: deliberately corrupted traces, each of which must be rejected at the
   * corruption.
   */
  readonly knownBad: { readonly rejected: number; readonly total: number };
  readonly problems: readonly string[];
  readonly cached: boolean;
  readonly seconds: number;
  readonly tlc: string;
}

/** Part of the cache key. Change it whenever the meaning of a cached outcome changes. */
const cacheFormatVersion = 'validate-outcome-12';
const timeoutMsDefault = 600_000;
/** Keeps this process and TLC together within 1 GB for 10,000 events. */
const memoryMbDefault = 768;

/**
 * What recordings are checked against: a binding's model, or a spec without a binding. In the
 * latter case, recordings must use the spec's own names.
 */
export type ValidationTarget =
  | Pick<BoundModel | BoundModel<RecordedSpec>, 'binding' | 'files'>
  | UnboundModel;

export interface UnboundModel {
  readonly binding?: undefined;
  readonly files: SpecFiles;
  /** Actions that happen without being recorded. */
  readonly silent?: readonly string[];
  /** A claim that no event needs more silent steps than this. Default: any number. */
  readonly silentMax?: number;
}

/**
 * Returns the rules for a spec without a binding, where each run hides the variables that it never
 * names.
 */
function unboundRules(
  { silent = [], silentMax }: UnboundModel,
  traces: readonly MergedTrace[],
  variables: readonly string[],
): TraceRules {
  const hidden = unrecordedVariables(variables, traces);
  return {
    ...bindingRules({ hidden, silent, ...(silentMax !== undefined && { silentMax }) }),
    hidesUnrecorded: true,
  };
}

export function bindingRules(binding: Partial<TraceRules>): TraceRules {
  const { hidden = [], silent = [], silentMax = Infinity, composed = {}, optional = [] } = binding;
  if (silentMax !== Infinity && !(Number.isSafeInteger(silentMax) && silentMax >= 1)) {
    const advice = 'Give a whole number from 1, or omit it to allow any number of silent steps.';
    throw new UsageError('binding', `silentMax is ${silentMax}`, advice);
  }
  return { hidden, silent, silentMax, composed, optional };
}

export const targetRules = (
  target: ValidationTarget,
  { spec }: LoadedModel,
  traces: readonly MergedTrace[],
): TraceRules =>
  target.binding === undefined
    ? unboundRules(target, traces, spec.declarations.variables)
    : bindingRules(target.binding);

const modelSourceOf = (
  target: ValidationTarget,
  options: ValidateOptions,
): Parameters<typeof loadModel>[0] => ({
  ...target.files,
  skipProperties: target.binding?.skipProperties,
  runConstants: target.binding && 'records' in target.binding && target.binding.runConstants,
  ...options,
});

export async function loadTargetModel(
  target: ValidationTarget,
  options: ValidateOptions,
): Promise<LoadedModel> {
  const model = await loadModel(modelSourceOf(target, options));
  const actions = new Set(model.spec.actions.map(({ name }) => name));
  const { variables } = model.spec.declarations;
  if (target.binding !== undefined && 'actions' in target.binding)
    checkBinding(target.binding, { actions, variables });
  return model;
}

export const limitsOf = (
  target: ValidationTarget,
  options: ValidateOptions,
): TlcLimits & Allowance => ({
  ...target.files,
  ...(options.jar && { jar: options.jar }),
  ...(options.signal && { signal: options.signal }),
  timeoutMs: options.timeoutMs ?? timeoutMsDefault,
  memoryMb: options.memoryMb ?? memoryMbDefault,
});

const optionNames = Object.keys({
  merge: true,
  separate: true,
  sequential: true,
  format: true,
  precisionNs: true,
  repeatedLogs: true,
  timeoutMs: true,
  memoryMb: true,
  jar: true,
  signal: true,
  cache: true,
  map: true,
  stepsMax: true,
  explain: true,
  keepRuns: true,
  skipProperties: true,
  gaps: true,
  from: true,
  onProgress: true,
} satisfies Record<keyof ValidateOptions, true>);

/** Checks that recordings are behaviours of a spec (trace validation), like `bisim validate`. */
export async function validateTraces(
  target: ValidationTarget,
  paths: readonly string[],
  options: ValidateOptions = {},
): Promise<ValidateOutcome> {
  rejectUnknownOptions('validateTraces', options, optionNames);
  try {
    const gaps = options.gaps ?? (await projectPolicy(target, paths, options));
    return await readAndValidate(target, paths, { ...options, gaps });
  } catch (error) {
    if (!(error instanceof HeapLimit)) throw error;
    throw new ModelUndecided(
      'memory limit reached: the recordings do not fit in the heap',
      'Validate fewer at once, use --follow, or set NODE_OPTIONS=--max-old-space-size=MEGABYTES.',
    );
  }
}

function projectPolicy(
  { files }: ValidationTarget,
  paths: readonly string[],
  { from = '.' }: ValidateOptions,
): Promise<GapPolicy> {
  const inputs = [writtenModule(files.module), writtenCfg(files.cfg), ...paths];
  return readGapPolicy(...inputs.map((each) => dirname(resolve(from, each))));
}

async function readAndValidate(
  target: ValidationTarget,
  paths: readonly string[],
  options: ValidateOptions,
): Promise<ValidateOutcome> {
  const model = await loadTargetModel(target, options);
  // A binding's `lower` converts the program's own log files into recordings.
  const files =
    (await target.binding?.lower?.(resolveRecordingPaths(paths, options.from))) ?? paths;
  return validateLoaded(target, model, await readTracesFor(target, model, files, options), options);
}

export interface SpecNames {
  readonly modelValues: ReadonlySet<string>;
  readonly constants: readonly string[];
  readonly variables: readonly string[];
  readonly parametersOf: ParametersOf;
}

export function readTracesFor(
  target: ValidationTarget,
  model: LoadedModel,
  files: readonly string[],
  options: ValidateOptions,
): Promise<LoadedTraces> {
  const names = specNamesOf(target, model);
  return readTraces(files, { ...options, ...names, hasQuintUnit: hasQuintUnit(target.files) });
}

/** The names by which a recording is read. */
export function specNamesOf(target: ValidationTarget, model: LoadedModel): SpecNames {
  const { actions, modelValues } = model;
  const { constants, variables } = model.spec.declarations;
  const { composed } = bindingRules(target.binding ?? {});
  const ofAction: ParametersOf = (name) => {
    const action = actions.named(name);
    return action && actions.withBoundNames(action).params;
  };
  const ofComposed: ParametersOf = (name) =>
    Object.hasOwn(composed, name)
      ? composed[name]!.flatMap((each) => ofAction(each) ?? [])
      : undefined;
  const parametersOf: ParametersOf = (name) => ofAction(name) ?? ofComposed(name);
  return { modelValues, constants, variables, parametersOf };
}

/** Every entry point that has whole runs gets its verdict here. */
export async function validateLoaded(
  target: ValidationTarget,
  model: LoadedModel,
  loadedTraces: LoadedTraces,
  options: ValidateOptions,
): Promise<ValidateOutcome> {
  requireOwnConstants(loadedTraces.traces, target.files.constantsFromTraces);
  const rules = targetRules(target, model, loadedTraces.traces);
  const key = cacheKey([
    cacheFormatVersion,
    hashToolkitSources(
      ...specReaders,
      'checks/validate',
      'checks/modelCheck',
      'project/recording',
      'tla/transitions',
      'tla/engine',
      'checks/types',
      'base/verdict',
    ),
    model.key,
    JSON.stringify([rules, ignoredActionsOf(target.binding), options.skipProperties]),
    `${target.files.name} ${target.binding === undefined}`,
    JSON.stringify([model.runConstants, model.flaggedConstants, model.sourceGaps]),
    `${options.explain} ${options.keepRuns}`,
    loadedTraces.key,
  ]);
  const cached = (await options.cache?.getJson(key)) as ValidationFindings | undefined;
  if (cached !== undefined) return concludeValidation({ ...cached, cached: true }, options.gaps);
  const decode = (trace: MergedTrace): DecodedRun => decodeRun(model, rules.composed, trace);
  const runs = loadedTraces.traces.map(decode);
  const readings = [
    ...loadedTraces.readings.map((each) => decodedReading(each, decode)),
    ...runs.flatMap((run, i) => constantsReading(run, { indexes: [i] })),
  ];
  const plan = new TracePlan(model, rules);
  const { hasGivenUp, ...found } = await runValidators(target, plan, runs, readings, options);
  const isInterrupted = options.signal?.aborted === true;
  const isFinished =
    !isInterrupted &&
    !hasGivenUp &&
    !found.errors?.length &&
    found.traces.every(({ verdict }) => verdict !== 'unknown');
  if (options.cache && isFinished && (await model.isCacheable()))
    await options.cache.putJson(key, found);
  return concludeValidation(found, options.gaps);
}

/**
 * Validates runs that another check has already rejected, so that every entry point gives the same
 * diagnosis. This never changes a verdict: the result is empty if the spec cannot be evaluated.
 */
export async function diagnoseRuns(
  target: ValidationTarget,
  runs: readonly Pick<MergedTrace, 'starts' | 'events'>[],
  options: ValidateOptions = {},
): Promise<readonly ValidatedTrace[]> {
  if (!(await isJavaPresent())) return [];
  const settings = { timeoutMs: 60_000, memoryMb: 512, skipProperties: true, ...options };
  const traces = runs.map((run) => ({ ...run, name: 'a run', constants: new Map(), notes: [] }));
  try {
    const model = await loadTargetModel(target, settings);
    const plan = new TracePlan(model, targetRules(target, model, traces));
    return (await runValidators(target, plan, traces, [], settings)).traces;
  } catch {
    return [];
  }
}

const resolveRecordingPaths = (paths: readonly string[], from = process.cwd()): string[] =>
  paths.map((path) => {
    const file = resolve(from, path);
    return requireFile(file, 'recording', 'Give a file that the program recorded.');
  });

const validatorOptionsOf = (
  target: ValidationTarget,
  plan: TracePlan,
  options: ValidateOptions,
) => ({
  ...options,
  plan,
  model: plan.model,
  limits: limitsOf(target, options),
  stepsMax: options.stepsMax ?? stepsMaxDefault,
});

/** Checks each trace with the engine, and with TLC if the engine cannot decide it. */
async function judgeTraces(
  target: ValidationTarget,
  plan: TracePlan,
  traces: readonly PlannedTrace[],
  options: ValidateOptions,
) {
  const validatorOptions = validatorOptionsOf(target, plan, options);
  const engine = await new EngineValidator(validatorOptions).judge(traces);
  const undecidedTraces = traces.filter((trace) => !engine.decided.has(trace));
  const tlc = new TlcValidator({
    ...validatorOptions,
    errors: engine.errors,
    engineControlCount: engine.negativeControls.total,
  });
  const tlcResults = await tlc.judge(undecidedTraces);
  const results = traces.map(
    (trace) => engine.decided.get(trace) ?? tlcResults[undecidedTraces.indexOf(trace)]!,
  );
  return { results, engine, tlc };
}

/**
 * Checks one more reading of a run. A search that the engine gives up is left at that, unless the
 * spec `needsTlc`: many files have too many orders for TLC as well.
 */
async function judgeOtherRun(
  target: ValidationTarget,
  model: LoadedModel,
  run: MergedTrace,
  options: ValidateOptions,
  { needsTlc, stallMax }: { readonly needsTlc: boolean; readonly stallMax: number | undefined },
): Promise<ReadingVerdict> {
  // An interrupted validation still reports the rejections that it has found.
  if (options.signal?.aborted) return 'unknown';
  const firstPlan = new TracePlan(model, targetRules(target, model, [run]));
  const results = await judgeWithSecondAttempts(firstPlan, [run], async (plan, traces) => {
    if (needsTlc) return (await judgeTraces(target, plan, traces, options)).results;
    const engine = new EngineValidator({ ...validatorOptionsOf(target, plan, options), stallMax });
    const { decided } = await engine.judge(traces);
    return traces.map((trace) => decided.get(trace) ?? { trace, matched: -1 });
  });
  if (results.every(isMatched)) return 'matched';
  return results.some(({ rejection }) => rejection) ? 'rejected' : 'unknown';
}

async function runValidators(
  target: ValidationTarget,
  plan: TracePlan,
  recorded: readonly MergedTrace[],
  readings: readonly OtherReading[],
  options: ValidateOptions,
): Promise<ValidationFindings & { readonly hasGivenUp: boolean }> {
  const endMs = performance.now() + (options.timeoutMs ?? timeoutMsDefault);
  const attempts: Awaited<ReturnType<typeof judgeTraces>>[] = [];
  const laterOptions = (): ValidateOptions => {
    const timeoutMs = Math.max(1, Math.round(endMs - performance.now()));
    return { ...options, timeoutMs, explain: false, keepRuns: false };
  };
  const first = await judgeWithSecondAttempts(plan, recorded, async (reading, planned) => {
    const settings = attempts.length === 0 ? options : laterOptions();
    attempts.push(await judgeTraces(target, reading, planned, settings));
    return attempts.at(-1)!.results;
  });
  const needsTlc = first.some(({ judgedBy }) => judgedBy === 'tlc');
  const { results, hasGivenUp } = await withOtherReadings(first, readings, (run, stallMax) =>
    judgeOtherRun(target, plan.model, run, laterOptions(), { needsTlc, stallMax }),
  );
  const tlcRuns = attempts.flatMap(({ tlc }) => tlc.runs);
  const specErrors = results.flatMap(({ specError }) => specError ?? []);
  // If another trace was rejected, report that rejection instead of throwing.
  if (specErrors.length > 0 && !results.some(({ rejection }) => rejection))
    throw specUsageError(specErrors);
  if (results.some(({ rejection }) => rejection && !rejection.property))
    refuseRandomSpec(plan.model);
  const remarksByTrace = results.map((each) => remarksOn(plan, each));
  const traces = results.map((each, i) => ({
    ...toValidatedTrace(each, plan.rules, remarksByTrace[i]!),
    ...(options.keepRuns &&
      each.rejection && { run: rejectedRun(each.trace.trace.constants, each) }),
  }));
  const negativeControls = attempts.reduce(
    ({ rejected, total }, { engine }) => ({
      rejected: rejected + engine.negativeControls.rejected,
      total: total + engine.negativeControls.total,
    }),
    countNegativeControls(tlcRuns),
  );
  const counter = new CoverageCounter(plan);
  const matchedSteps = listMatches(results, counter);
  const gaps = remarksByTrace.flatMap((each) => each.gaps);
  return {
    ...describeFindings(
      { target, plan, counter, options, constants: recorded.map((each) => each.constants) },
      { traces, negativeControls, gaps },
    ),
    traces,
    matchedSteps,
    knownBad: negativeControls,
    hasGivenUp,
    cached: false,
    seconds: tlcRuns.reduce((sum, { reached: progress }) => sum + progress.seconds, 0),
    tlc: tlcRuns.find(({ reached: progress }) => progress.version !== '')?.reached.version ?? '',
  };
}

/** A fatal gap among the result keeps the trace from being accepted even if all events match. */
function remarksOn(plan: TracePlan, result: TraceResult): Required<Remarks> {
  const { trace: planned, note, rejection, undecidedReason } = result;
  const { name, events, rejectionNotes = [], starts, doubts = [] } = planned.trace;
  const { gaps, ...remarks } = joinRemarks([
    planned.trace,
    ...(rejection ? rejectionNotes : []),
    ...snapshotGaps(starts),
    ...(note === undefined ? [] : [note]),
  ]);
  const isConstraining = planned.events.some((event) => constrainsSpec(plan, event));
  const doubtful = doubtGaps(name, {
    unfinished: [undecidedReason],
    undecided: [...modelInconclusiveReasons(plan.model), result.specError?.message, ...doubts],
    vacuous: vacuityOf(name, events.length, isConstraining),
  });
  // No trace passes by default, whatever kept a validator from explaining its result.
  const isExplained = [...doubtful, ...(result.gaps ?? [])].some(({ isFatal }) => isFatal);
  if (!isMatched(result) && rejection === undefined && !isExplained)
    doubtful.push(...doubtGaps(name, { unfinished: [`${name}: the search was stopped`] }));
  const order = isMatched(result) ? planned.events.map(({ event }) => event) : [];
  const ofTimes = [...delayedLine(order), ...assumedPrecisionGaps(order)];
  return {
    ...remarks,
    gaps: [...doubtful, ...namedAfter(name, [...gaps, ...ofTimes, ...(result.gaps ?? [])])],
  };
}

export const namedAfter = (name: string, gaps: readonly Gap[]): Gap[] =>
  gaps.map((each) => ({ ...each, name }));

export const modelInconclusiveReasons = ({ unsupported }: LoadedModel): string[] =>
  unsupported.filter(({ isEssential }) => isEssential).map(unsupportedText);

function unsupportedText({ source, name, span }: UnsupportedConjunct): string {
  const skipHint =
    source === 'specification' ? '' : `, or leave it out with --skip-property ${name}`;
  return `${lineText(span)}: this part of ${source} ${name} cannot be checked on a run. Write it as a conjunction of []P and [][A]_v${skipHint}.`;
}

function toValidatedTrace(
  { trace: { trace }, matched, rejection, judgedBy }: TraceResult,
  rules: TraceRules,
  { notes, gapNotes, gaps }: Required<Remarks>,
): ValidatedTrace {
  return {
    name: trace.name,
    verdict: traceVerdict(rejection, gaps),
    events: trace.events.length,
    matched: Math.max(0, matched),
    notes,
    ...(gapNotes.length > 0 && { gapNotes }),
    ...(rejection && { rejection: withSilentMax(rejection, rules) }),
    ...(judgedBy && { judgedBy }),
  };
}

export function traceVerdict(
  rejection: Rejection | undefined,
  gaps: readonly Gap[],
): ValidatedTrace['verdict'] {
  if (rejection !== undefined) return 'rejected';
  return gaps.some(({ isFatal }) => isFatal) ? 'unknown' : 'accepted';
}

export function snapshotGaps(starts: MergedTrace['starts']): Gap[] {
  if (!starts.some(({ isSnapshot }) => isSnapshot)) return [];
  const text = 'it starts from a snapshot, which is not checked against the initial predicate';
  return [gap('snapshot-start', text, { accepted: 'declared with "snapshot" in its header' })];
}

/** The part of an outcome that does not depend on how its traces were matched. */
export function describeFindings(
  input: Parameters<typeof specFindings>[0],
  matched: Omit<Parameters<typeof traceFindings>[0], 'subject'>,
): Omit<ValidationFindings, 'traces' | 'matchedSteps' | 'knownBad' | 'cached' | 'seconds' | 'tlc'> {
  const { target, plan, counter } = input;
  const { problems, ...ofTraces } = traceFindings({ ...matched, subject: target.files.name });
  // Runs that were cut short leave most of the spec uncovered, which needs no second explanation.
  const isComplete = problems.length === 0 && !matched.traces.some(({ rejection }) => rejection);
  const findings = mergeFindings(isComplete ? [ofTraces, specFindings(input)] : [ofTraces]);
  const bounds = commonBounds(input);
  return {
    ...findings,
    ...(bounds && { claims: findings.claims.map((claim) => ({ ...claim, bounds })) }),
    problems,
    ...describeModel(target, plan),
    coverage: counter.coverage(),
  };
}

function describeModel(
  target: ValidationTarget,
  { model, hidden }: TracePlan,
): Pick<ValidateOutcome, 'spec' | 'cfg' | 'properties' | 'uncheckedProperties' | 'hidden'> {
  return {
    spec: model.spec.declarations.module,
    cfg: target.files.name,
    properties: [...new Set(model.required.map(({ name }) => name))],
    uncheckedProperties: [...new Set(model.unsupported.map(({ name }) => name))],
    hidden,
  };
}

function listMatches(results: readonly TraceResult[], counter: CoverageCounter): MatchedStep[] {
  const matchedSteps: MatchedStep[] = [];
  for (const { trace, matched } of results) {
    counter.startRun(trace.trace.starts);
    for (const each of trace.events.slice(0, Math.max(0, matched))) {
      const { file, line, actions } = each.event;
      matchedSteps.push({
        trace: trace.trace.name,
        file,
        line,
        actions,
        args: argumentTexts(each.event),
      });
      counter.add(each);
    }
  }
  return matchedSteps;
}
