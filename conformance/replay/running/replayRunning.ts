/**
 * Replay on subjects that run: each path gets a subject of its own. What must hold: no
 * path at all is a failure, and a run that ended before its paths did is never a pass.
 *
 * A server's state cannot be set directly, so replay starts a fresh instance for each path and
 * observes it after every step. Tours cover every edge with few paths and try forbidden steps once
 * per state. A path that diverges through hidden variables counts as not run.
 */
import { performance } from 'node:perf_hooks';
import type { StateGraph } from '../../graph/graph.ts';
import type { Trace } from '../../graph/traces/simulation.ts';
import type { Path } from '../../graph/tour.ts';
import type { HistoryEvent } from '../../history/operation.ts';
import type { Probe } from '../pure/behaviours.ts';
import type { ActionCoverage, EdgeCoverage } from '../coverage.ts';
import type { Failure } from '../failure.ts';
import { failureText } from '../failureText.ts';
import type { RunningBinding } from '../../binding/runningBinding.ts';
import { type PathResult, runPath } from './pathRun.ts';
import { remoteOf } from './remote.ts';
import { type RunningOptions, RunningContext } from './runningContext.ts';

export interface ReplayRunningOptions extends RunningOptions {
  /** How many subjects may exist at once. Default: the binding's `subjects`, or 1. */
  readonly lanes?: number;
  /** Paths that fail before no other is begun. Default 10. */
  readonly maxFailures?: number;
  readonly onProgress?: (done: number) => void;
  /** Told of each path when it has ended. */
  readonly onPath?: (path: number, result: PathResult) => void;
}

interface FailedPath {
  /** Its place among the paths given. */
  readonly number: number;
  readonly failure: Failure;
}

interface RunningResult {
  readonly verdict: 'ok' | 'violation' | 'unknown';
  readonly reason?: string;
  readonly paths: number;
  readonly steps: number;
  /** Paths that hidden variables kept from being followed to their ends. */
  readonly diverged: number;
  readonly failed: readonly FailedPath[];
  readonly histories: readonly (readonly HistoryEvent[])[];
  readonly seconds: number;
}

export interface GraphRun extends RunningResult {
  readonly coverage: EdgeCoverage;
  readonly perAction: readonly ActionCoverage[];
}

const maxFailuresDefault = 10;
const historiesMax = 100_000;

/** Replays paths against a running binding. With `offers`, disabled actions are tried too. */
export async function replayRunning<S>(
  graph: StateGraph,
  binding: RunningBinding<S>,
  options: ReplayRunningOptions & { readonly paths: Iterable<Path> },
): Promise<GraphRun> {
  const context = new RunningContext(graph, binding, options);
  const run = new ConcurrentRunner(context, options);
  const result = await run.all(options.paths, (path) => runPath(context, path));
  const { coverage } = context;
  const perAction = coverage.actions(Object.keys(options.parameterNames));
  return { ...result, coverage, perAction };
}

/** Runs traces, of which nobody knows what else the model allows. */
export async function replayRunningTraces<S>(
  like: Pick<StateGraph, 'variables' | 'values'>,
  binding: RunningBinding<S>,
  options: ReplayRunningOptions & {
    readonly traces: Iterable<Trace>;
    /** What each is asked for at its end. */
    readonly probe?: Probe;
  },
): Promise<RunningResult> {
  const context = new RunningContext(noGraph(like), binding, options);
  const run = new ConcurrentRunner(context, options);
  return run.all(options.traces, (trace) => {
    const edges = Int32Array.from({ length: Math.max(0, trace.length - 1) }, (_, i) => i);
    return trace.length === 0
      ? Promise.resolve(emptyTrace())
      : runPath(context.onTrace(trace), { start: 0, edges }, options.probe);
  });
}

function noGraph({ variables, values }: Pick<StateGraph, 'variables' | 'values'>): StateGraph {
  const none = new Int32Array(0);
  const edges = { edgeOffset: Int32Array.of(0), edgeTarget: none, edgeLabel: none };
  const counts = { nodeCount: 0, edgeCount: 0, rawEdgeCount: 0 };
  return { variables, values, ...counts, states: none, initial: none, ...edges, labels: [] };
}

function emptyTrace(): PathResult {
  return {
    verdict: 'violation',
    steps: 0,
    events: [],
    failure: emptyFailure('the trace has no states'),
  };
}

export function emptyFailure(what: string): Failure {
  const report = {
    kind: 'empty' as const,
    summary: `${what}: nothing was replayed, so nothing was checked`,
    differences: [],
  };
  return { ...report, text: failureText(report) };
}

/** One run of a round. */
interface Turn {
  run(): Promise<PathResult>;
  /** If true when the turn is due, it and the rest of its round do not run. */
  isSkipped?(): boolean;
  /** Called in the order of the round's turns, once all have run. */
  ended(): void;
}

/** Runs things side by side, each lane one after the other, and adds up what came of them. */
export class ConcurrentRunner<S> {
  private readonly context: RunningContext<S>;
  private readonly options: ReplayRunningOptions;
  private readonly failed: FailedPath[] = [];
  private readonly histories: (readonly HistoryEvent[])[] = [];
  private paths = 0;
  private steps = 0;
  private diverged = 0;
  private undecided = 0;

  constructor(context: RunningContext<S>, options: ReplayRunningOptions) {
    this.context = context;
    this.options = options;
  }

  get stepsTaken(): number {
    return this.steps;
  }

  get lanes(): number {
    return this.options.lanes ?? this.context.binding.subjects ?? 1;
  }

  /** A subject that timed out may still be running, so a sole lane cannot start another. */
  private isOver(pending: readonly Failure[] = []): boolean {
    const { maxFailures = maxFailuresDefault } = this.options;
    const failures = [...this.failed.map(({ failure }) => failure), ...pending];
    if (this.context.ended || failures.length >= maxFailures) return true;
    if (failures.length > 0 && remoteOf(this.context.binding)?.isBroken === true) return true;
    return this.lanes === 1 && failures.some(({ kind }) => kind === 'no-answer');
  }

  async all<P>(given: Iterable<P>, run: (path: P) => Promise<PathResult>): Promise<RunningResult> {
    const queue = given[Symbol.iterator]();
    return this.within(async () => {
      await Promise.all(Array.from({ length: this.lanes }, () => this.lane(queue, run)));
      queue.return?.();
    });
  }

  /** Rounds of runs side by side; a round begins when all of the last one have ended. */
  async rounds(next: (round: number) => readonly Turn[] | undefined): Promise<RunningResult> {
    return this.within(async () => {
      for (let round = 0; !this.isOver(); round += 1) {
        const turns = next(round);
        if (turns === undefined) return;
        for (const [i, result] of (await this.round(turns)).entries()) {
          this.paths += 1;
          this.ended(this.paths - 1, result);
          turns[i]!.ended();
        }
      }
    });
  }

  /** The results of the turns that were begun, in their order. */
  private async round(turns: readonly Turn[]): Promise<PathResult[]> {
    const results: PathResult[] = [];
    const failures: Failure[] = [];
    let begun = 0;
    const lane = async (): Promise<void> => {
      while (begun < turns.length && !this.isOver(failures)) {
        const at = begun++;
        if (turns[at]!.isSkipped?.() === true) return void (begun = turns.length);
        const result = await turns[at]!.run();
        results[at] = result;
        if (result.failure !== undefined) failures.push(result.failure);
      }
    };
    await Promise.all(Array.from({ length: this.lanes }, lane));
    return results;
  }

  private async within(work: () => Promise<void>): Promise<RunningResult> {
    const begun = performance.now();
    const { signal } = this.options;
    const { limit } = this.context.instances;
    const end = (): void => limit.end();
    signal?.addEventListener('abort', end, { once: true });
    try {
      await work();
    } finally {
      signal?.removeEventListener('abort', end);
      limit.end();
    }
    return this.result((performance.now() - begun) / 1000);
  }

  private async lane<P>(queue: Iterator<P>, run: (path: P) => Promise<PathResult>): Promise<void> {
    while (!this.isOver()) {
      const next = queue.next();
      if (next.done === true) return;
      const number = this.paths;
      this.paths += 1;
      this.ended(number, await run(next.value));
    }
  }

  private ended(number: number, result: PathResult): void {
    const { verdict, steps, events, failure } = result;
    this.options.onPath?.(number, result);
    this.options.onProgress?.(this.paths);
    this.steps += steps;
    if (failure !== undefined) this.failed.push({ number, failure });
    if (verdict === 'diverged') this.diverged += 1;
    if (verdict === 'unknown') this.undecided += 1;
    if (events.length > 0 && this.histories.length < historiesMax) this.histories.push(events);
  }

  private result(seconds: number): RunningResult {
    const { paths, steps, diverged, histories } = this;
    const none = paths === 0 && !this.context.ended;
    const failed = none
      ? [{ number: 0, failure: emptyFailure('there is no path to run') }]
      : this.failed.sort((a, b) => a.number - b.number);
    const reason = this.reason();
    return {
      verdict: failed.length > 0 ? 'violation' : reason === undefined ? 'ok' : 'unknown',
      ...(reason !== undefined && { reason }),
      paths,
      steps,
      diverged,
      failed,
      histories,
      seconds,
    };
  }

  private reason(): string | undefined {
    if (this.context.ended) return `the run was stopped after ${this.paths} paths`;
    if (this.undecided > 0)
      return `${this.undecided} paths could not be followed within the restart limit`;
    return undefined;
  }
}
