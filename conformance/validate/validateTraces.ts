/**
 * Did recorded runs obey the spec? What must hold: `ok` only if at least one trace with at least one
 * event was checked, all of them were matched to their ends, and the spoilt copies that ran beside
 * them were rejected.
 */
import { resolve } from 'node:path';
import { cacheKey, type Cache } from '../sources/cache.ts';
import type { RecordedSpec } from '../binding/recordedSpec.ts';
import type { BoundModel } from '../model/bindingFiles.ts';
import { requireFile, type SpecFiles } from '../model/specFiles.ts';
import type { MergedTrace } from '../recording/mergeRecordings.ts';
import { checkBinding } from '../binding/binding.ts';
import { hashRooms } from '../sources/toolkitRooms.ts';
import { UsageError } from '../sources/usageError.ts';
import type { Unsupported } from '../spec/requirements.ts';
import type { JarOptions } from '../tlc/jar.ts';
import { limitAdvice } from '../tlc/limitAdvice.ts';
import type { TlcLimits } from './batch.ts';
import {
  batchesOf,
  eventCount,
  knownBadOf,
  placeOf,
  runBatch,
  type BatchRun,
  type Place,
} from './batchRuns.ts';
import { diagnose } from './diagnose.ts';
import { InNode } from './judgedInNode.ts';
import { isLasting, loadModel, type LoadedModel } from './loadModel.ts';
import { readTraces, type ReadTraces } from './readTraces.ts';
import type { Rejection } from './rejection.ts';
import { settleOrders, stepsMaxDefault } from './settleOrders.ts';
import { verdictOf } from './verdict.ts';
import { TracePlan, type PlannedTrace, type TraceRules } from './tracePlan.ts';
import { violatedProperty } from './violatedProperty.ts';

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
  /** Set to false to skip the extra run that diagnoses a rejected trace. */
  readonly explain?: boolean;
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

/** Changes with the meaning of what is cached. */
const form = 'validate-outcome-7';
const timeoutMsDefault = 600_000;
/** The figure the benchmark holds: 10,000 events in 1 GB, this process and TLC together. */
const memoryMbDefault = 768;
const diagnosedMax = 5;

/** A binding's model, or a spec alone: recordings then name things as it does. */
export type HeldTo = BoundModel | BoundModel<RecordedSpec> | UnboundModel;

export interface UnboundModel {
  readonly binding?: undefined;
  readonly files: SpecFiles;
  /** Actions that happen without being recorded. */
  readonly silent?: readonly string[];
}

/** Of a spec alone what no recording ever names is not observed. */
function unboundRules(
  { silent = [] }: UnboundModel,
  { traces }: ReadTraces,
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

function rulesOf(binding: NonNullable<HeldTo['binding']>): TraceRules {
  const { hidden = [], silent = [], silentMax = 2, composed = {}, optional = [] } = binding;
  if (!Number.isSafeInteger(silentMax) || silentMax < 1 || silentMax > 100) {
    throw new UsageError('binding', `silentMax is ${silentMax}`, 'Give a whole number, 1 to 100.');
  }
  return { hidden, silent, silentMax, composed, optional };
}

/** Checks that recordings are behaviours of a spec (trace validation), like `bisim validate`. */
export async function validateTraces(
  bound: HeldTo,
  paths: readonly string[],
  o: ValidateOptions = {},
): Promise<ValidateOutcome> {
  const source = { ...bound.files, skipProperties: bound.binding?.skipProperties, ...o };
  let model = await loadModel(source);
  const actions = new Set(model.spec.actions.map(({ name }) => name));
  const { variables } = model.spec.declarations;
  if (bound.binding !== undefined && 'actions' in bound.binding)
    checkBinding(bound.binding, { actions, variables });
  const files = (await bound.binding?.lower?.(absolute(paths, o.from))) ?? paths;
  const read = await readTraces(files, { ...o, modelValues: model.modelValues });
  const named = [
    ...new Set(read.traces.flatMap(({ events }) => events.flatMap((each) => each.actions))),
  ];
  // Next is taken apart as the recordings name its actions.
  if (bound.binding === undefined && named.some((name) => !actions.has(name)))
    model = await loadModel({ ...source, bound: named.sort() });
  const rules =
    bound.binding === undefined ? unboundRules(bound, read, variables) : rulesOf(bound.binding);
  const key = cacheKey([
    form,
    hashRooms('validate', 'recording', 'engine'),
    model.key,
    JSON.stringify(rules),
    `${o.explain}`,
    read.key,
  ]);
  const kept = (await o.cache?.getJson(key)) as ValidateOutcome | undefined;
  if (kept !== undefined) return { ...kept, cached: true };
  const outcome = await validated({ bound, model, rules, read, o });
  const isFinished = outcome.verdict === 'ok' || outcome.verdict === 'violation';
  if (o.cache && isFinished && (await isLasting(source, model)))
    await o.cache.putJson(key, outcome);
  return outcome;
}

const absolute = (paths: readonly string[], from = process.cwd()): string[] =>
  paths.map((path) => {
    const file = resolve(from, path);
    return requireFile(file, 'recording', 'Give a file that the program recorded.');
  });

interface Setting {
  readonly bound: HeldTo;
  readonly model: LoadedModel;
  readonly rules: TraceRules;
  readonly read: ReadTraces;
  readonly o: ValidateOptions;
}

async function validated(setting: Setting): Promise<ValidateOutcome> {
  const { bound, model, read, rules, o } = setting;
  const plan = new TracePlan(model.spec, rules, model.stringOrder);
  const given = plan.plan(read.traces);
  const limits: TlcLimits = {
    ...bound.files,
    ...(o.jar && { jar: o.jar }),
    ...(o.signal && { signal: o.signal }),
    timeoutMs: o.timeoutMs ?? timeoutMsDefault,
    memoryMb: o.memoryMb ?? memoryMbDefault,
  };
  const stepsMax = o.orderStepsMax ?? stepsMaxDefault;
  const engine = new InNode({ plan, model, limits, stepsMax });
  const inNode = await engine.judge(given);
  const left = given.filter((trace) => !inNode.settled.has(trace));
  const runs: BatchRun[] = [inNode.run];
  const spoiltBefore = inNode.run.spoilt.length;
  const run = async (traces: readonly PlannedTrace[]): Promise<void> => {
    for (const batch of batchesOf(traces)) {
      o.onProgress?.(`${batch.length} traces, ${eventCount(batch)} events`);
      runs.push(await runBatch(batch, { plan, model, limits, spoiltBefore }));
      if (runs.at(-1)!.reached.cut !== undefined) break;
    }
  };
  await run(left.filter(({ events }) => events.length > 0));
  const rejectedAt = (trace: PlannedTrace): number | undefined => {
    const { matched = -1, cut } = placeOf(runs, trace) ?? {};
    const isRejected = matched >= 0 && matched < trace.events.length && cut === undefined;
    return isRejected ? matched : undefined;
  };
  const byTlc = await settleOrders(left, {
    plan,
    model,
    limits,
    rejectedAt,
    stepsMax,
    ...(o.onProgress && { onProgress: o.onProgress }),
  });
  await run(byTlc.flatMap(({ trace, isMoved }) => (isMoved ? [trace] : [])));
  const settled = given.map((trace) => inNode.settled.get(trace) ?? byTlc[left.indexOf(trace)]!);
  const traces: ValidatedTrace[] = [];
  let toDiagnose = o.explain === false ? 0 : diagnosedMax;
  const essential = model.unsupported.filter(({ isEssential }) => isEssential);
  const problems = essential.map(unsupportedText);
  for (const [i, { trace, open, note }] of settled.entries()) {
    const place = placeOf(runs, trace);
    const reached = open && place ? { ...place, cut: { kind: 'orders', message: open } } : place;
    const isRejected =
      reached !== undefined && reached.matched < trace.events.length && reached.cut === undefined;
    const { rejection, undecided } = isRejected
      ? await explained(trace, reached, { ask: toDiagnose-- > 0, plan, model, limits })
      : {};
    const judged = validatedTrace(noted(trace.trace, note), reached, rejection);
    const isAccepted = judged.verdict === 'accepted';
    const doubt =
      isAccepted && engine.rejected.has(given[i]!) ? disagreementText(judged.name) : undecided;
    if (doubt !== undefined) problems.push(doubt);
    const isOpen = doubt !== undefined || (isAccepted && essential.length > 0);
    const judgedBy = inNode.run.batch.includes(trace) ? 'engine' : 'tlc';
    traces.push({ ...judged, ...(isOpen && { verdict: 'unknown' }), ...(reached && { judgedBy }) });
  }
  const planned = settled.map(({ trace }) => trace);
  const outcome = outcomeOf(setting, planned, runs, traces);
  const open = settled.flatMap((each) => each.open ?? []);
  const doubts = read.traces.flatMap((each) => each.doubts ?? []);
  return { ...outcome, problems: [...outcome.problems, ...problems, ...open, ...doubts] };
}

async function explained(
  trace: PlannedTrace,
  place: Place,
  o: { ask: boolean; plan: TracePlan; model: LoadedModel; limits: TlcLimits },
): Promise<{ readonly rejection?: Rejection; readonly undecided?: string }> {
  const advice = limitAdvice(place.failure ?? '');
  if (advice !== undefined)
    return {
      undecided: `${trace.trace.name}: TLC cannot evaluate the spec on this run: ${place.failure}\n${advice}`,
    };
  const { property, undecided } = await violatedProperty(trace, place, o);
  if (undecided !== undefined) return { undecided };
  const rejection = await diagnose({ trace, ...place, ...o });
  return { rejection: { ...rejection, ...(property && { property }) } };
}

const disagreementText = (trace: string): string =>
  `${trace}: TLC accepts this run and the engine rejects it, so one of them evaluates the spec incorrectly. Run bisim check on the model to find the expression, or try TLC 1.8 with --jar.`;

function unsupportedText({ source, name, span }: Unsupported): string {
  const skip = source === 'specification' ? '' : `, or leave it out with --skip-property ${name}`;
  return `${span.module}.tla:${span.line}: this part of ${source} ${name} cannot be checked on a run. Write it as a conjunction of []P and [][A]_v${skip}.`;
}

const noted = (trace: MergedTrace, note: string | undefined): MergedTrace =>
  note === undefined ? trace : { ...trace, notes: [...trace.notes, note] };

function validatedTrace(
  { name, events, notes, doubts = [] }: MergedTrace,
  reached: Place | undefined,
  rejection: Rejection | undefined,
): ValidatedTrace {
  const matched = Math.max(0, reached?.matched ?? 0);
  const facts = { name, events: events.length, matched, notes };
  // Nothing was checked of it: never a pass.
  if (events.length === 0) return { ...facts, verdict: 'rejected' };
  if (reached?.matched === events.length) {
    return { ...facts, verdict: doubts.length === 0 ? 'accepted' : 'unknown' };
  }
  if (reached === undefined || reached.cut !== undefined) return { ...facts, verdict: 'unknown' };
  return { ...facts, verdict: 'rejected', ...(rejection === undefined ? {} : { rejection }) };
}

function outcomeOf(
  { bound, model, rules }: Setting,
  planned: readonly PlannedTrace[],
  runs: readonly BatchRun[],
  traces: readonly ValidatedTrace[],
): ValidateOutcome {
  const knownBad = knownBadOf(runs);
  const cut = runs.map(({ reached }) => reached.cut?.message).find((each) => each !== undefined);
  return {
    ...verdictOf({ traces, knownBad, cut }),
    spec: model.spec.declarations.module,
    cfg: bound.files.name,
    traces,
    matchedSteps: matchedSteps(planned, traces),
    properties: [...new Set(model.required.map(({ name }) => name))],
    uncheckedProperties: [...new Set(model.unsupported.map(({ name }) => name))],
    hidden: rules.hidden,
    knownBad,
    cached: false,
    seconds: runs.reduce((sum, { reached }) => sum + reached.seconds, 0),
    tlc: runs.find(({ reached }) => reached.version !== '')?.reached.version ?? '',
  };
}

function matchedSteps(
  planned: readonly PlannedTrace[],
  traces: readonly ValidatedTrace[],
): MatchedStep[] {
  return planned.flatMap(({ events }, i) => {
    const { name, matched } = traces[i]!;
    return events.slice(0, matched).map(({ event, args }) => {
      const { file, line, actions } = event;
      return { trace: name, file, line, actions, args };
    });
  });
}
