/**
 * Trace validation: checks that recorded runs are behaviours of a spec.
 *
 * Invariant: The verdict is `ok` only if at least one trace with at least one event was checked,
 * every trace matched to its end, and all corrupted copies (the negative controls) were rejected.
 */
import { resolve } from 'node:path';
import { cacheKey, type Cache } from '../sources/cache.ts';
import type { RecordedSpec } from '../binding/recordedSpec.ts';
import type { Allowance } from '../engine/value/budget.ts';
import type { BoundModel } from '../model/bindingFiles.ts';
import { requireFile, type SpecFiles } from '../model/specFiles.ts';
import type { MergedTrace } from '../recording/mergeRecordings.ts';
import { checkBinding } from '../binding/binding.ts';
import { hashRooms } from '../sources/toolkitRooms.ts';
import { UsageError } from '../sources/usageError.ts';
import type { Unsupported } from '../spec/requirements.ts';
import type { JarOptions } from '../tlc/jar.ts';
import type { TlcLimits } from './batch.ts';
import { knownBadOf, TlcValidator } from './tlcValidator.ts';
import { EngineValidator } from './engineValidator.ts';
import { isLasting, loadModel, type LoadedModel } from './loadModel.ts';
import { readTraces } from './readTraces.ts';
import type { Rejection } from './rejection.ts';
import { stepsMaxDefault } from './matchTrace.ts';
import { constrainsSpec, CoverageCounter, type TraceCoverage } from './traceCoverage.ts';
import { argumentTexts, TracePlan, type TraceRules } from './tracePlan.ts';
import { specUsageError, vacuousText, verdictOf, type Judgement } from './verdict.ts';
import { rejectedRun, type RejectedRun } from './rejectedRun.ts';

/** Options for {@link validateTraces}. */
export interface ValidateOptions {
  readonly timeoutMs?: number;
  readonly memoryMb?: number;
  readonly jar?: JarOptions;
  readonly signal?: AbortSignal;
  readonly cache?: Cache;
  /** Treats all files as one run. Default: false. */
  readonly merge?: boolean;
  /** The path of a module whose default export is a `LogMapping`, for logs in other formats. */
  readonly map?: string;
  /** Step limit for each search for a valid interleaving of one run's recordings. */
  readonly orderStepsMax?: number;
  /** Set to false to skip the diagnosis of a rejected trace. */
  readonly explain?: boolean;
  /** Adds `run` to each rejected trace. Default: false. */
  readonly keepRuns?: boolean;
  /** Invariants and properties of the cfg not to check, such as those that only bound the model; true for all. */
  readonly skipProperties?: boolean | readonly string[];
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
  readonly rejection?: Rejection;
  /** With `keepRuns`: the constants and steps that led to the rejection. */
  readonly run?: RejectedRun;
  /** The evaluator that produced the verdict; absent if the trace was not checked. */
  readonly judgedBy?: 'engine' | 'tlc';
}

/** The result of {@link validateTraces}. */
export interface ValidateOutcome {
  readonly verdict: 'ok' | 'violation' | 'unknown' | 'error';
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
  /** Self-test: deliberately corrupted traces, each of which must be rejected at the corruption. */
  readonly knownBad: { readonly rejected: number; readonly total: number };
  readonly problems: readonly string[];
  readonly cached: boolean;
  readonly seconds: number;
  readonly tlc: string;
}

/** Part of the cache key. Change it whenever the meaning of a cached outcome changes. */
const form = 'validate-outcome-8';
const timeoutMsDefault = 600_000;
/** Keeps this process and TLC together within the benchmark's budget of 1 GB for 10,000 events. */
const memoryMbDefault = 768;

/**
 * What recordings are checked against: a binding's model, or a spec without a binding. In the
 * latter case, recordings must use the spec's own names.
 */
export type ValidationTarget =
  Pick<BoundModel | BoundModel<RecordedSpec>, 'binding' | 'files'> | UnboundModel;

export interface UnboundModel {
  readonly binding?: undefined;
  readonly files: SpecFiles;
  /** Actions that happen without being recorded. */
  readonly silent?: readonly string[];
}

/**
 * Returns the rules for a spec without a binding, where a variable is hidden if no recording names
 * it.
 */
function unboundRules(
  { silent = [] }: UnboundModel,
  traces: readonly MergedTrace[],
  all: readonly string[],
): TraceRules {
  const named = new Set(
    traces.flatMap(({ starts, events }) => [
      ...starts.flatMap(({ values }) => [...values.keys()]),
      ...events.flatMap(({ changed }) => [...(changed?.keys() ?? [])]),
    ]),
  );
  const hidden = all.filter((name) => !named.has(name));
  return { hidden, silent, silentMax: 2, composed: {}, optional: [] };
}

export function rulesOf(binding: NonNullable<ValidationTarget['binding']>): TraceRules {
  const { hidden = [], silent = [], silentMax = 2, composed = {}, optional = [] } = binding;
  if (!Number.isSafeInteger(silentMax) || silentMax < 1 || silentMax > 100) {
    throw new UsageError('binding', `silentMax is ${silentMax}`, 'Give a whole number, 1 to 100.');
  }
  return { hidden, silent, silentMax, composed, optional };
}

export const rulesFor = (
  bound: ValidationTarget,
  { spec }: LoadedModel,
  traces: readonly MergedTrace[],
): TraceRules =>
  bound.binding === undefined
    ? unboundRules(bound, traces, spec.declarations.variables)
    : rulesOf(bound.binding);

const sourceOf = (
  bound: ValidationTarget,
  o: ValidateOptions,
): Parameters<typeof loadModel>[0] => ({
  ...bound.files,
  skipProperties: bound.binding?.skipProperties,
  ...o,
});

export async function modelFor(bound: ValidationTarget, o: ValidateOptions): Promise<LoadedModel> {
  const model = await loadModel(sourceOf(bound, o));
  const actions = new Set(model.spec.actions.map(({ name }) => name));
  const { variables } = model.spec.declarations;
  if (bound.binding !== undefined && 'actions' in bound.binding)
    checkBinding(bound.binding, { actions, variables });
  return model;
}

export const limitsOf = (bound: ValidationTarget, o: ValidateOptions): TlcLimits & Allowance => ({
  ...bound.files,
  ...(o.jar && { jar: o.jar }),
  ...(o.signal && { signal: o.signal }),
  timeoutMs: o.timeoutMs ?? timeoutMsDefault,
  memoryMb: o.memoryMb ?? memoryMbDefault,
});

/** Checks that recordings are behaviours of a spec (trace validation), like `bisim validate`. */
export async function validateTraces(
  bound: ValidationTarget,
  paths: readonly string[],
  o: ValidateOptions = {},
): Promise<ValidateOutcome> {
  const model = await modelFor(bound, o);
  const files = (await bound.binding?.lower?.(absolute(paths, o.from))) ?? paths;
  const { constants } = model.spec.declarations;
  const read = await readTraces(files, { ...o, constants, modelValues: model.modelValues });
  const rules = rulesFor(bound, model, read.traces);
  const key = cacheKey([
    form,
    hashRooms('validate', 'recording', 'system', 'engine', 'spec'),
    model.key,
    JSON.stringify(rules),
    `${o.explain} ${o.keepRuns}`,
    read.key,
  ]);
  const kept = (await o.cache?.getJson(key)) as ValidateOutcome | undefined;
  if (kept !== undefined) return { ...kept, cached: true };
  const outcome = await validated(bound, new TracePlan(model, rules), read.traces, o);
  const isFinished =
    outcome.verdict !== 'error' && outcome.traces.every(({ verdict }) => verdict !== 'unknown');
  if (o.cache && isFinished && (await isLasting(sourceOf(bound, o), model)))
    await o.cache.putJson(key, outcome);
  return outcome;
}

/**
 * Validates runs that another check has already rejected, so that every entry point gives the same
 * diagnosis. This never changes a verdict: the result is empty if the spec cannot be evaluated.
 */
export async function diagnoseRuns(
  bound: ValidationTarget,
  runs: readonly Pick<MergedTrace, 'starts' | 'events'>[],
  options: ValidateOptions = {},
): Promise<readonly ValidatedTrace[]> {
  const o = { timeoutMs: 60_000, memoryMb: 512, skipProperties: true, ...options };
  const traces = runs.map((run) => ({ ...run, name: 'a run', constants: new Map(), notes: [] }));
  try {
    const model = await modelFor(bound, o);
    const plan = new TracePlan(model, rulesFor(bound, model, traces));
    return (await validated(bound, plan, traces, o)).traces;
  } catch {
    return [];
  }
}

const absolute = (paths: readonly string[], from = process.cwd()): string[] =>
  paths.map((path) => {
    const file = resolve(from, path);
    return requireFile(file, 'recording', 'Give a file that the program recorded.');
  });

async function validated(
  bound: ValidationTarget,
  plan: TracePlan,
  recorded: readonly MergedTrace[],
  o: ValidateOptions,
): Promise<ValidateOutcome> {
  const { model } = plan;
  const given = plan.plan(recorded);
  const setting = {
    ...o,
    plan,
    model,
    limits: limitsOf(bound, o),
    stepsMax: o.orderStepsMax ?? stepsMaxDefault,
  };
  const engine = await new EngineValidator(setting).judge(given);
  const left = given.filter((trace) => !engine.settled.has(trace));
  const tlc = new TlcValidator({
    ...setting,
    errors: engine.errors,
    corruptedBefore: engine.knownBad.total,
  });
  const byTlc = await tlc.judge(left);
  const judgements = given.map((trace) => engine.settled.get(trace) ?? byTlc[left.indexOf(trace)]!);
  const specErrors = judgements.flatMap(({ specError }) => specError ?? []);
  // If another trace was rejected, report that rejection instead of throwing.
  if (specErrors.length > 0 && !judgements.some(({ rejection }) => rejection))
    throw specUsageError(specErrors);
  const doubts = judgements.map((each) => doubtsAbout(plan, each));
  const traces = judgements.map((each, i) => ({
    ...validatedTrace(each, doubts[i]!.length > 0),
    ...(o.keepRuns && each.rejection && { run: rejectedRun(each.trace.trace.constants, each) }),
  }));
  const { rejected, total } = knownBadOf(tlc.runs);
  const knownBad = {
    rejected: rejected + engine.knownBad.rejected,
    total: total + engine.knownBad.total,
  };
  const cut = judgements.some(({ judgedBy }) => judgedBy)
    ? undefined
    : judgements.find(({ open }) => open)?.open;
  const { verdict, problems } = verdictOf({ traces, knownBad, cut });
  return {
    verdict,
    problems: [...new Set([...problems, ...doubts.flat()])],
    ...modelFacts(bound, plan),
    traces,
    ...matchedIn(plan, judgements),
    knownBad,
    cached: false,
    seconds: tlc.runs.reduce((sum, { reached }) => sum + reached.seconds, 0),
    tlc: tlc.runs.find(({ reached }) => reached.version !== '')?.reached.version ?? '',
  };
}

/** Lists the reasons why the trace cannot be accepted even if all of its events match. */
function doubtsAbout(
  plan: TracePlan,
  { trace: { trace, events }, open, specError }: Judgement,
): string[] {
  const { name, doubts = [] } = trace;
  const isVacuous = events.length > 0 && !events.some((event) => constrainsSpec(plan, event));
  return [
    ...modelDoubts(plan.model),
    ...[open, specError].filter((each) => each !== undefined),
    ...(isVacuous && doubts.length === 0 ? [vacuousText(name)] : doubts),
  ];
}

export const modelDoubts = ({ unsupported }: LoadedModel): string[] =>
  unsupported.filter(({ isEssential }) => isEssential).map(unsupportedText);

function unsupportedText({ source, name, span }: Unsupported): string {
  const skip = source === 'specification' ? '' : `, or leave it out with --skip-property ${name}`;
  return `${span.module}.tla:${span.line}: this part of ${source} ${name} cannot be checked on a run. Write it as a conjunction of []P and [][A]_v${skip}.`;
}

function validatedTrace(judgement: Judgement, isDoubtful: boolean): ValidatedTrace {
  const { trace, matched, note, rejection, judgedBy } = judgement;
  const { name, events, notes, starts } = trace.trace;
  // A trace without events was not checked, and never passes.
  const isRejected = rejection !== undefined || events.length === 0;
  const isAccepted = matched === events.length && !isDoubtful;
  return {
    name,
    verdict: isRejected ? 'rejected' : isAccepted ? 'accepted' : 'unknown',
    events: events.length,
    matched: Math.max(0, matched),
    notes: [...notes, ...snapshotNotes(starts), ...(note === undefined ? [] : [note])],
    ...(rejection && { rejection }),
    ...(judgedBy && { judgedBy }),
  };
}

export const snapshotNotes = (starts: MergedTrace['starts']): string[] =>
  starts.some(({ isSnapshot }) => isSnapshot)
    ? ['it starts from a snapshot, which is not checked against the initial predicate']
    : [];

export function modelFacts(
  bound: ValidationTarget,
  { model, hidden }: TracePlan,
): Pick<ValidateOutcome, 'spec' | 'cfg' | 'properties' | 'uncheckedProperties' | 'hidden'> {
  return {
    spec: model.spec.declarations.module,
    cfg: bound.files.name,
    properties: [...new Set(model.required.map(({ name }) => name))],
    uncheckedProperties: [...new Set(model.unsupported.map(({ name }) => name))],
    hidden,
  };
}

function matchedIn(
  plan: TracePlan,
  judgements: readonly Judgement[],
): Pick<ValidateOutcome, 'matchedSteps' | 'coverage'> {
  const counter = new CoverageCounter(plan);
  const matchedSteps: MatchedStep[] = [];
  for (const { trace, matched } of judgements) {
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
  return { matchedSteps, coverage: counter.coverage() };
}
