/**
 * One JVM, many traces: how far each of them got. Invariants: a trace that makes TLC fail (a
 * recorded value of a kind that the spec cannot compare) costs no other trace its verdict.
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

/** TLC's run of a generated module. */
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
  /** How many events were complete in the offending state. */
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
  /** By trace: the latest violation of a requirement, on any behaviour that was tried. */
  readonly violated: ReadonlyMap<number, Violated>;
  /** By trace: how many events were matched; -1: no initial state fits. */
  readonly matched: readonly number[];
  /** By trace: what TLC said where it failed on it. */
  readonly failures: ReadonlyMap<number, Failure>;
  /** TLC was ended by a limit or a signal before it was done. */
  readonly cut?: { readonly kind: string; readonly message: string };
  readonly seconds: number;
  readonly jar: string;
  readonly version: string;
}

const reachLine = /^<<"@bisim", (\d+), (\d+)>>$/;

/** Runs the traces with these numbers; `build` writes their module, numbered from 1 in their order. */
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
      cut = { kind: tlc.kind ?? 'unknown', message: tlc.message ?? 'TLC was ended.' };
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

/** The traces left to run once the one that TLC failed on is known, or halves of them. */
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

/** The generated module did not run at all: the spec, its cfg or the binding is at fault. */
function refused(tlc: TlcResult): Error {
  const place = tlc.location ? `${tlc.location.file}:${tlc.location.line}: ` : '';
  const message = `TLC refuses the model: ${place}${tlc.message ?? tlc.kind ?? 'no reason given'}`;
  return new UsageError(
    'spec',
    message,
    'Check the spec and its cfg: bisim check SPEC --config CFG.',
  );
}

/** For one validation, and at least one for each evaluator. */
const corruptedTraces = 3;
const corruptedEvents = 20;

export interface BatchRun {
  readonly batch: readonly PlannedTrace[];
  readonly reached: Reached;
  readonly corrupted: readonly Corrupted[];
}

export interface Corrupted {
  /** Position in the batch of the trace it is a copy of. */
  readonly of: number;
  readonly trace: ModuleTrace;
}

/** Copies of the beginnings of some traces, their last event corrupted. */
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
  /** How many copies were corrupted for others. */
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
