/**
 * Checks many recorded traces against a spec in one TLC process, and reports how many events of
 * each were matched. A requirement is an invariant or safety property that the traces must satisfy.
 *
 * Invariant: A trace that makes TLC fail, for example with a recorded value of a type that the spec
 * cannot compare, does not prevent a verdict on any other trace.
 */
import { UsageError } from '../../base/errors/usageError.ts';
import type { GeneratedModule } from '../../tla/tlc/stage.ts';
import { runTlc, type TlcOptions } from '../../tla/tlc/run.ts';
import type { TlcLocation, TlcResult } from '../../tla/tlc/result.ts';
import { toolsModule } from './tools.ts';
import type { LoadedModel } from './loadModel.ts';
import { traceModule, type ModuleTrace } from './traceModule.ts';
import type { PlannedTrace, TracePlan } from './tracePlan.ts';
import { withLimitFlag } from './verdict.ts';
import { moduleMapsOf, withWrittenLocations } from '../../tla/tlc/writtenLocations.ts';
import { specClosure } from '../../tla/modules/specClosure.ts';

export type TlcLimits = Pick<
  TlcOptions,
  'module' | 'libraryPaths' | 'jar' | 'signal' | 'timeoutMs' | 'memoryMb'
>;

/** Runs TLC on a generated module. `tiny` tunes the JVM for a short run. */
export async function runGeneratedModule(
  limits: TlcLimits,
  generated: { readonly module: GeneratedModule; readonly cfg: string },
  { tiny = true }: Pick<TlcOptions, 'tiny'> = {},
): Promise<TlcResult> {
  const tlc = await runTlc({
    ...limits,
    cfg: generated.cfg,
    modules: [toolsModule, generated.module],
    root: generated.module.name,
    deadlock: false,
    tiny,
  });
  const { files } = specClosure(limits.module, limits.libraryPaths ?? []);
  return withWrittenLocations(tlc, moduleMapsOf(files));
}

export interface RequirementViolation {
  /** The number of events that had been matched in the violating state. */
  readonly at: number;
  /** An index into the model's requirements. */
  readonly requirement: number;
}

export interface TlcFailure {
  readonly message: string;
  readonly isAssertion: boolean;
  /**
   * The location of the failed expression, if it is in the spec and not in the generated module.
   */
  readonly specLocation: TlcLocation | undefined;
}

export interface BatchProgress {
  /**
   * For each trace index, the latest violation of a requirement on any behaviour that TLC explored.
   */
  readonly violated: ReadonlyMap<number, RequirementViolation>;
  /** For each trace index, the number of matched events, or -1 if no initial state matches. */
  readonly matched: readonly number[];
  /** For each trace index on which TLC failed, TLC's error. */
  readonly failures: ReadonlyMap<number, TlcFailure>;
  /** The indexes of the traces whose silent steps were cut off by the step limit. */
  readonly truncated: ReadonlySet<number>;
  /** Set if a limit or a signal stopped TLC before it finished. */
  readonly interruption?: { readonly message: string };
  readonly seconds: number;
  readonly version: string;
}

const progressLinePattern = /^<<"@bisim", (\d+), (\d+)>>$/;

/**
 * Checks `count` traces, and reruns the remaining ones whenever one makes TLC fail. `run` must run
 * TLC on the traces with the given indexes, which its module numbers from 1 in that order.
 */
export async function checkBatchWithRetries(
  count: number,
  run: (traceIndexes: readonly number[]) => Promise<TlcResult>,
): Promise<BatchProgress> {
  const matched = new Array<number>(count).fill(-1);
  const failures = new Map<number, TlcFailure>();
  const violations = new Map<number, RequirementViolation>();
  const truncated = new Set<number>();
  const runInfo = { seconds: 0, version: '' };
  let interruption: BatchProgress['interruption'];
  const pendingBatches: (readonly number[])[] = [Array.from({ length: count }, (_, i) => i)];
  for (
    let traceIndexes = pendingBatches.pop();
    traceIndexes !== undefined;
    traceIndexes = pendingBatches.pop()
  ) {
    if (traceIndexes.length === 0) continue;
    const tlc = await run(traceIndexes);
    runInfo.seconds += tlc.seconds;
    runInfo.version = tlc.version;
    collectMatchedCounts(tlc.prints, traceIndexes, matched);
    collectViolations(tlc.prints, traceIndexes, violations);
    for (const line of tlc.prints) {
      const [, trace] = /^<<"@bisim spent", (\d+)>>$/.exec(line) ?? [];
      if (trace !== undefined) truncated.add(traceIndexes[Number(trace) - 1]!);
    }
    if (tlc.verdict === 'ok') continue;
    if (tlc.verdict === 'unknown') {
      interruption = {
        message: withLimitFlag(tlc.message ?? 'TLC was stopped.', tlc.kind),
      };
      break;
    }
    if (tlc.kind !== 'evaluation' && tlc.kind !== 'assert') throw modelRejectedError(tlc);
    pendingBatches.push(...batchesToRetry(tlc, traceIndexes, failures));
  }
  return {
    matched,
    failures,
    violated: violations,
    truncated,
    ...runInfo,
    ...(interruption === undefined ? {} : { interruption }),
  };
}

function collectMatchedCounts(
  prints: readonly string[],
  traceIndexes: readonly number[],
  matched: number[],
): void {
  for (const line of prints) {
    const [, trace, matchedEvents] = progressLinePattern.exec(line) ?? [];
    const traceIndex = traceIndexes[Number(trace) - 1];
    if (traceIndex !== undefined)
      matched[traceIndex] = Math.max(matched[traceIndex]!, Number(matchedEvents));
  }
}

function collectViolations(
  prints: readonly string[],
  traceIndexes: readonly number[],
  violations: Map<number, RequirementViolation>,
): void {
  for (const line of prints) {
    const [, trace, matchedEvents, requirement] =
      /^<<"@bisim violated", (\d+), (\d+), (\d+)>>$/.exec(line) ?? [];
    const traceIndex = traceIndexes[Number(trace) - 1];
    if (traceIndex !== undefined && Number(matchedEvents) > (violations.get(traceIndex)?.at ?? -1))
      violations.set(traceIndex, { at: Number(matchedEvents), requirement: Number(requirement) });
  }
}

/**
 * Returns the batches to rerun after TLC failed. If the failing trace is known, this records its
 * failure and drops it. Otherwise it bisects the batch.
 */
function batchesToRetry(
  tlc: TlcResult,
  traceIndexes: readonly number[],
  failures: Map<number, TlcFailure>,
): (readonly number[])[] {
  const reportedTrace = tlc.trace?.at(-1)?.state['bisimTrace'];
  const failedTrace =
    traceIndexes.length === 1 ? traceIndexes[0] : traceIndexes[Number(reportedTrace) - 1];
  if (failedTrace !== undefined) {
    failures.set(failedTrace, {
      message: tlc.message ?? 'TLC could not evaluate this step',
      isAssertion: tlc.kind === 'assert',
      specLocation: tlc.location?.file.startsWith('Bisim') ? undefined : tlc.location,
    });
    return [traceIndexes.filter((traceIndex) => traceIndex !== failedTrace)];
  }
  const middle = traceIndexes.length >> 1;
  return [traceIndexes.slice(0, middle), traceIndexes.slice(middle)];
}

/**
 * Creates the error for a generated module that did not run at all, which means that the spec, its
 * cfg or the binding is at fault.
 */
function modelRejectedError(tlc: TlcResult): Error {
  const location = tlc.location ? `${tlc.location.file}:${tlc.location.line}: ` : '';
  const message = `TLC rejects the model: ${location}${tlc.message ?? tlc.kind ?? 'no reason given'}`;
  return new UsageError(
    'spec',
    message,
    'Check the spec and its cfg: bisim check SPEC --config CFG.',
  );
}

/**
 * The number of negative controls per validation: corrupted copies of traces, which must be rejected.
 * The engine and TLC each get at least one.
 */
const corruptedTraceCount = 3;
const corruptedPrefixLength = 20;
/** The step limit for the first attempt at a corrupted copy, and for its silent steps in TLC. */
export const corruptedStepsMax = 20_000;

export interface BatchRun {
  readonly batch: readonly PlannedTrace[];
  readonly reached: BatchProgress;
  readonly corrupted: readonly CorruptedCopy[];
}

export interface CorruptedCopy {
  /** The index of the original trace in the batch. */
  readonly originalIndex: number;
  readonly trace: ModuleTrace;
}

/**
 * Creates negative controls: prefixes of the shortest traces and of the longest one, each with its
 * last event corrupted.
 */
export function corruptedCopies(
  batch: readonly PlannedTrace[],
  plan: TracePlan,
  count = corruptedTraceCount,
): CorruptedCopy[] {
  const indexesByLength = [...batch.keys()].sort(
    (a, b) => batch[a]!.events.length - batch[b]!.events.length,
  );
  return [...new Set([...indexesByLength.slice(0, count - 1), ...indexesByLength.slice(-1)])].map(
    (originalIndex) => {
      const { start, events } = batch[originalIndex]!;
      const prefix = events.slice(0, corruptedPrefixLength);
      const last = plan.corrupt(prefix.at(-1)!);
      const corrupted = [...prefix.slice(0, -1), last];
      return { originalIndex, trace: { start, events: corrupted, stepsMax: corruptedStepsMax } };
    },
  );
}

/** What every run of TLC needs in order to validate traces. */
export interface TlcContext {
  readonly plan: TracePlan;
  readonly model: LoadedModel;
  readonly limits: TlcLimits;
  /** The maximum number of steps that one search through orders or silent steps explores. */
  readonly stepsMax: number;
}

interface BatchOptions extends TlcContext {
  /** The number of corrupted copies that the engine has already checked. */
  readonly engineControlCount: number;
}

export async function runBatch(
  batch: readonly PlannedTrace[],
  { plan, model, limits, stepsMax, engineControlCount }: BatchOptions,
): Promise<BatchRun> {
  const corrupted = corruptedCopies(
    batch,
    plan,
    Math.max(1, corruptedTraceCount - engineControlCount),
  );
  const allTraces: readonly ModuleTrace[] = [...batch, ...corrupted.map(({ trace }) => trace)];
  const progress = await checkBatchWithRetries(allTraces.length, (traceIndexes) =>
    runGeneratedModule(
      limits,
      traceModule(
        plan,
        traceIndexes.map((i) => allTraces[i]!),
        { ...model, run: batch[0]!, stepsMax },
      ),
    ),
  );
  return { batch, reached: progress, corrupted };
}
