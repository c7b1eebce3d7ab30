/**
 * Runs many traces in one TLC process and reports how many events of each were matched.
 *
 * Invariant: A trace that makes TLC fail, for example with a recorded value of a type that the spec
 * cannot compare, does not prevent a verdict on any other trace.
 */
import { UsageError } from '../sources/usageError.ts';
import type { GeneratedModule } from '../tlc/stage.ts';
import { runTlc, type TlcOptions } from '../tlc/run.ts';
import type { TlcLocation, TlcResult } from '../tlc/result.ts';
import { toolsModule } from './tools.ts';
import type { LoadedModel } from './loadModel.ts';
import { traceModule, type ModuleTrace } from './traceModule.ts';
import type { PlannedTrace, TracePlan } from './tracePlan.ts';

export type TlcLimits = Pick<
  TlcOptions,
  'module' | 'libraryPaths' | 'jar' | 'signal' | 'timeoutMs' | 'memoryMb'
>;

/** Runs TLC on a generated module. */
export async function runGenerated(
  o: TlcLimits,
  made: { readonly module: GeneratedModule; readonly cfg: string },
  { tiny = true }: Pick<TlcOptions, 'tiny'> = {},
): Promise<TlcResult> {
  return runTlc({
    ...o,
    cfg: made.cfg,
    modules: [toolsModule, made.module],
    root: made.module.name,
    deadlock: false,
    tiny,
  });
}

export interface Violated {
  /** The number of events that had been matched in the violating state. */
  readonly at: number;
  /** An index into the model's requirements. */
  readonly requirement: number;
}

export interface Failure {
  readonly message: string;
  readonly isAssertion: boolean;
  /** Present if the failed expression is the spec's own, not a comparison with recorded values. */
  readonly inSpec: TlcLocation | undefined;
}

export interface Reached {
  /**
   * For each trace index, the latest violation of a requirement on any behaviour that TLC explored.
   */
  readonly violated: ReadonlyMap<number, Violated>;
  /** For each trace index, the number of matched events, or -1 if no initial state matches. */
  readonly matched: readonly number[];
  /** For each trace index on which TLC failed, TLC's error. */
  readonly failures: ReadonlyMap<number, Failure>;
  /** Set if a limit or a signal stopped TLC before it finished. */
  readonly cut?: { readonly kind: string; readonly message: string };
  readonly seconds: number;
  readonly jar: string;
  readonly version: string;
}

const reachLine = /^<<"@bisim", (\d+), (\d+)>>$/;

/**
 * Checks `count` traces, and reruns the remaining ones whenever one makes TLC fail. `run` must run
 * TLC on the traces with the given indexes, which its module numbers from 1 in that order.
 */
export async function reachAll(
  count: number,
  run: (numbers: readonly number[]) => Promise<TlcResult>,
): Promise<Reached> {
  const matched = new Array<number>(count).fill(-1);
  const failures = new Map<number, Failure>();
  const violated = new Map<number, Violated>();
  const facts = { seconds: 0, jar: '', version: '' };
  let cut: Reached['cut'];
  const open: (readonly number[])[] = [Array.from({ length: count }, (_, i) => i)];
  for (let numbers = open.pop(); numbers !== undefined; numbers = open.pop()) {
    if (numbers.length === 0) continue;
    const tlc = await run(numbers);
    facts.seconds += tlc.seconds;
    Object.assign(facts, { jar: tlc.jar, version: tlc.version });
    takeReached(tlc.prints, numbers, matched);
    takeViolated(tlc.prints, numbers, violated);
    if (tlc.verdict === 'ok') continue;
    if (tlc.verdict === 'unknown') {
      cut = { kind: tlc.kind ?? 'unknown', message: tlc.message ?? 'TLC was stopped.' };
      break;
    }
    if (tlc.kind !== 'evaluation' && tlc.kind !== 'assert') throw refused(tlc);
    open.push(...without(tlc, numbers, failures));
  }
  return { matched, failures, violated, ...facts, ...(cut === undefined ? {} : { cut }) };
}

function takeReached(
  prints: readonly string[],
  numbers: readonly number[],
  matched: number[],
): void {
  for (const line of prints) {
    const [, trace, at] = reachLine.exec(line) ?? [];
    const number = numbers[Number(trace) - 1];
    if (number !== undefined) matched[number] = Math.max(matched[number]!, Number(at));
  }
}

function takeViolated(
  prints: readonly string[],
  numbers: readonly number[],
  violated: Map<number, Violated>,
): void {
  for (const line of prints) {
    const [, trace, at, requirement] =
      /^<<"@bisim violated", (\d+), (\d+), (\d+)>>$/.exec(line) ?? [];
    const number = numbers[Number(trace) - 1];
    if (number !== undefined && Number(at) > (violated.get(number)?.at ?? -1))
      violated.set(number, { at: Number(at), requirement: Number(requirement) });
  }
}

/**
 * Returns the batches to rerun after TLC failed. If the failing trace is known, this records its
 * failure and drops it. Otherwise it bisects the batch.
 */
function without(
  tlc: TlcResult,
  numbers: readonly number[],
  failures: Map<number, Failure>,
): (readonly number[])[] {
  const told = tlc.trace?.at(-1)?.state['bisimTrace'];
  const guilty = numbers.length === 1 ? numbers[0] : numbers[Number(told) - 1];
  if (guilty !== undefined) {
    failures.set(guilty, {
      message: tlc.message ?? 'TLC could not evaluate this step',
      isAssertion: tlc.kind === 'assert',
      inSpec: tlc.location?.file.startsWith('Bisim') ? undefined : tlc.location,
    });
    return [numbers.filter((number) => number !== guilty)];
  }
  const middle = numbers.length >> 1;
  return [numbers.slice(0, middle), numbers.slice(middle)];
}

/**
 * Creates the error for a generated module that did not run at all, which means that the spec, its
 * cfg or the binding is at fault.
 */
function refused(tlc: TlcResult): Error {
  const place = tlc.location ? `${tlc.location.file}:${tlc.location.line}: ` : '';
  const message = `TLC rejects the model: ${place}${tlc.message ?? tlc.kind ?? 'no reason given'}`;
  return new UsageError(
    'spec',
    message,
    'Check the spec and its cfg: bisim check SPEC --config CFG.',
  );
}

/**
 * The number of corrupted copies (negative controls) per validation. The engine and TLC each get at
 * least one.
 */
const corruptedTraces = 3;
const corruptedEvents = 20;

export interface BatchRun {
  readonly batch: readonly PlannedTrace[];
  readonly reached: Reached;
  readonly corrupted: readonly Corrupted[];
}

export interface Corrupted {
  /** The index of the original trace in the batch. */
  readonly of: number;
  readonly trace: ModuleTrace;
}

/**
 * Creates negative controls: prefixes of the shortest traces and of the longest one, each with its
 * last event corrupted.
 */
export function corruptedCopies(
  batch: readonly PlannedTrace[],
  plan: TracePlan,
  count = corruptedTraces,
): Corrupted[] {
  const order = [...batch.keys()].sort((a, b) => batch[a]!.events.length - batch[b]!.events.length);
  return [...new Set([...order.slice(0, count - 1), ...order.slice(-1)])].map((of) => {
    const { start, events } = batch[of]!;
    const prefix = events.slice(0, corruptedEvents);
    const last = plan.corrupt(prefix.at(-1)!);
    return { of, trace: { start, events: [...prefix.slice(0, -1), last] } };
  });
}

/** What every run of TLC needs in order to validate traces. */
export interface TlcContext {
  readonly plan: TracePlan;
  readonly model: LoadedModel;
  readonly limits: TlcLimits;
}

interface BatchOptions extends TlcContext {
  /** The number of corrupted copies that the engine has already checked. */
  readonly corruptedBefore: number;
}

export async function runBatch(
  batch: readonly PlannedTrace[],
  { plan, model, limits, corruptedBefore }: BatchOptions,
): Promise<BatchRun> {
  const corrupted = corruptedCopies(batch, plan, Math.max(1, corruptedTraces - corruptedBefore));
  const all: readonly ModuleTrace[] = [...batch, ...corrupted.map(({ trace }) => trace)];
  const reached = await reachAll(all.length, (numbers) =>
    runGenerated(
      limits,
      traceModule(
        plan,
        numbers.map((i) => all[i]!),
        { ...model, run: batch[0]! },
      ),
    ),
  );
  return { batch, reached, corrupted };
}
