/**
 * The first thing that the code does otherwise than a graph says: every edge of it for pure code, and
 * every phase of a replay for running code.
 */
import type { StateGraph } from '../graph/graph.ts';
import { type AnyBinding, type AnyRunningBinding, isRunning } from '../binding/loadBinding.ts';
import type { Failure } from '../replay/failure.ts';
import { replayGraph, type ReplayOptions } from '../replay/pure/replayGraph.ts';
import { runPhases } from '../replay/running/phases.ts';
import { runningDefaults, type ReplaySettings } from '../replay/shards/shard.ts';
import { withDeadline } from '../runtime/deadline.ts';

/** Less than a replay takes, because every surviving mutant pays for it. */
const walkSteps = 2_000;
const randomPhaseMs = 3_000;

export interface OnCode {
  readonly binding: AnyBinding | AnyRunningBinding;
  readonly replay: (graph: StateGraph) => ReplayOptions;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** This replay's part of a running binding's `subjects`. Default: all. */
  readonly subjects?: number | undefined;
  /** The graph may have no edges: then the code must do nothing. */
  readonly mayStandStill?: boolean;
  /** For a running binding. Default: short walks. */
  readonly settings?: ReplaySettings;
}

interface Found {
  /** Undefined: the code does what the graph says. */
  readonly failure: string | undefined;
  readonly first?: Failure | undefined;
  /** Why a pure replay stopped early. */
  readonly unfinished?: string | undefined;
  /** Pairs of a state of the graph and one of the code that a replay met; 0 for code that runs. */
  readonly pairs: number;
}

export function firstFailure(graph: StateGraph, o: OnCode): Promise<Found> {
  return withDeadline(o.signal, o.timeoutMs, (signal) => replayUntil(signal, graph, o));
}

async function replayUntil(signal: AbortSignal, graph: StateGraph, o: OnCode): Promise<Found> {
  const { binding, timeoutMs, mayStandStill = false } = o;
  const options = { ...o.replay(graph), mayStandStill };
  if (!isRunning(binding)) {
    const { failures, pairs, reason } = replayGraph(graph, binding, { ...options, stopAfter: 1 });
    return { failure: failures[0]?.summary, first: failures[0], unfinished: reason, pairs };
  }
  const { constants, parameterNames, boundedLeaves = false } = options;
  const model = { constants, parameterNames, boundedLeaves };
  const budgetMs = Math.min(randomPhaseMs, timeoutMs / 10);
  const { failures, coverage } = await runPhases({
    graph,
    binding,
    options: { ...model, maxFailures: 1, lanes: o.subjects ?? binding.subjects ?? 1, signal },
    settings: o.settings ?? { ...runningDefaults, steps: walkSteps, budgetMs },
    shard: { index: 0, count: 1 },
  });
  const [first] = failures;
  if (first !== undefined) return { failure: first.summary, first, pairs: 0 };
  if (signal.aborted) throw new Error(`its replay did not end within ${timeoutMs / 1_000} s`);
  return {
    failure: coverage.replayed === 0 ? 'the code took no step of the model' : undefined,
    pairs: 0,
  };
}
