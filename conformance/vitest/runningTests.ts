/** The tests of a running binding: one per tour, one per later phase, coverage and controls. */
import { afterAll, it } from 'vitest';
import type { AnyRunningBinding } from '../binding/loadBinding.ts';
import type { StateGraph } from '../graph/graph.ts';
import type { EdgeCoverage } from '../replay/coverage.ts';
import type { Failure } from '../replay/failure.ts';
import type { ReplayOptions } from '../replay/pure/replayGraph.ts';
import { closeBinding, closing } from '../replay/running/closing.ts';
import { runControls } from '../replay/running/controls.ts';
import {
  type Phase,
  type PhaseContext,
  phases,
  runPhases,
  tourPhase,
} from '../replay/running/phases.ts';
import { RunningContext } from '../replay/running/runningContext.ts';
import { caseRunner } from '../replay/shards/failingCase.ts';
import { runningDefaults } from '../replay/shards/shard.ts';
import { shrink } from '../replay/shards/shrink.ts';
import { toursOf } from './behaviourChecks.ts';
import { ConformanceError } from './conformanceError.ts';
import { runningRunner } from './runningRunner.ts';
import { tourCases, type TourOptions } from './tourCases.ts';

/** A matcher runs inside the user's test, whose timeout is five seconds unless they raise it. */
const matcherTimeoutMs = 3_000;

export interface RunningSuite {
  readonly graph: StateGraph;
  readonly replay: ReplayOptions;
  readonly options: TourOptions & {
    readonly mode?: string;
    readonly seed?: number;
    readonly steps?: number;
    readonly mayMiss?: readonly string[];
  };
  readonly timeout: number;
}

export function runningTests(suite: RunningSuite, binding: AnyRunningBinding): void {
  const { graph, options, timeout } = suite;
  const context = contextOf(suite, binding);
  const world = new RunningContext(graph, binding, context.options);
  const { coverage } = world;
  const all = options.mode === undefined || options.mode === 'edges';
  const chosen = phases.filter(
    (phase) => (all || phase.mode === options.mode) && phase.appliesTo?.(binding) !== false,
  );
  // Refining code leaves planned tours, so its tours cannot be listed in advance.
  const isPlanned = chosen.includes(tourPhase) && binding.refines !== true;
  const tours = isPlanned ? toursOf(graph, binding.ignored ?? [], options.seed) : [];
  const parts = tourCases({ graph, options, timeout }, tours, runningRunner(world));
  for (const phase of chosen) {
    if (phase === tourPhase && isPlanned) continue;
    let run: Promise<string | undefined> | undefined;
    const once = (signal?: AbortSignal): Promise<string | undefined> =>
      (run ??= checkPhase(phase, withSignal(context, signal), coverage));
    it(
      phase.title,
      async ({ signal, skip }) => {
        const skipped = await once(signal);
        if (skipped !== undefined) skip(skipped);
      },
      timeout,
    );
    parts.push(async () => void (await once()));
  }
  // A name filter may have left out the tests that these two build on.
  const runAll = (): Promise<unknown> =>
    parts.reduce<Promise<unknown>>((before, part) => before.then(() => part()), Promise.resolve());
  const title = 'the tours take every edge, and the model enables every action';
  it(
    isPlanned ? title : 'the code takes every action',
    async ({ skip }) => {
      await runAll().catch(() => skip('another test of this suite has failed'));
      checkActions(suite, coverage);
      const left = graph.edgeCount - coverage.replayed - coverage.ignoredEdges;
      if (isPlanned && left > 0)
        skip(`${left} edges were not taken: ${coverage.uncoveredLabels(10).join(', ')}`);
    },
    timeout,
  );
  it(
    'rejects corrupted models',
    async ({ skip }) => {
      await runAll().catch(() => skip('another test of this suite has failed'));
      const controls = await runControls(context, coverage);
      if (controls.length === 0) throw new ConformanceError('no known-bad case can be built');
      checkControls(controls);
    },
    timeout,
  );
  afterAll(() => closeBinding(binding), timeout);
}

/** The same phases as one check, for `toConformTo`. Undefined if the code conforms. */
export async function runningFailureText(
  model: Pick<RunningSuite, 'graph' | 'replay'>,
  binding: AnyRunningBinding,
  { mode, seed = 1 }: { readonly mode?: string | undefined; readonly seed?: number | undefined },
): Promise<string | undefined> {
  const base = contextOf({ ...model, options: { seed }, timeout: matcherTimeoutMs }, binding);
  const context = { ...base, settings: { ...base.settings, allPhases: mode !== 'tours' } };
  return closing(binding, async () => {
    const { failures, verdict, reason, coverage } = await runPhases(context);
    if (failures[0] !== undefined) return (await shortest(failures[0], context)).text;
    if (verdict === 'ok' && coverage.replayed > 0) return undefined;
    throw new ConformanceError(reason ?? 'the code took no step of the model');
  });
}

function contextOf(
  { graph, replay, options, timeout }: RunningSuite,
  binding: AnyRunningBinding,
): PhaseContext {
  const { constants, parameterNames, boundedLeaves = false } = replay;
  const { budgetMs, ...defaults } = runningDefaults;
  const { seed = defaults.seed, steps } = options;
  const length = steps === undefined ? { budgetMs: Math.min(budgetMs, timeout / 3) } : { steps };
  return {
    graph,
    binding,
    options: { constants, parameterNames, boundedLeaves, seed, maxFailures: 1 },
    settings: { ...defaults, seed, ...length },
    shard: { index: 0, count: 1 },
  };
}

/** A test that times out must not leave its subject running beside that of the next. */
function withSignal(context: PhaseContext, signal: AbortSignal | undefined): PhaseContext {
  return signal === undefined ? context : { ...context, options: { ...context.options, signal } };
}

/** Returns the reason if the phase was skipped. */
async function checkPhase(
  phase: Phase,
  context: PhaseContext,
  coverage: EdgeCoverage,
): Promise<string | undefined> {
  const result = await phase.run(context);
  if (result.coverage !== undefined) coverage.merge(result.coverage.taken);
  const [first] = result.failed;
  if (first !== undefined && result.paths > 0) {
    const { text } = await shortest(first.failure, context);
    throw new ConformanceError(`${text}\nseed: ${context.settings.seed}`);
  }
  if (result.verdict === 'unknown') throw new ConformanceError(result.reason ?? 'undecided');
  checkControls(result.knownBad ?? []);
  for (const warning of [result.warning ?? []].flat())
    process.stderr.write(`warning: ${warning}\n`);
  return result.skipped ?? (result.paths === 0 ? `there is no ${phase.name} to run` : undefined);
}

async function shortest(failure: Failure, context: PhaseContext): Promise<Failure> {
  const { graph, binding, options } = context;
  const { failing } = failure;
  if (failing === undefined) return failure;
  const run = caseRunner(graph, binding, { boundedLeaves: false, ...options });
  return (await shrink(graph, { failure, failing }, run))?.failure ?? failure;
}

function checkControls(controls: readonly { what: string; rejected: boolean }[]): void {
  const accepted = controls.filter(({ rejected }) => !rejected).map(({ what }) => what);
  if (accepted.length > 0) throw new ConformanceError(`accepted ${accepted.join(', ')}`);
}

/** An action that the code never takes has not been tested. */
function checkActions({ replay, options }: RunningSuite, coverage: EdgeCoverage): void {
  if (coverage.replayed === 0) throw new ConformanceError('the code took no step of the model');
  const problems = coverage
    .actions(Object.keys(replay.parameterNames))
    .filter(({ action, replayed, ignored }) => {
      return replayed === 0 && ignored !== true && options.mayMiss?.includes(action) !== true;
    })
    .map(({ action, edges }) => {
      const why = edges === 0 ? 'never enabled in this model' : 'never taken by the code';
      return `${action}: ${why}; if that is intended, list it in mayMiss`;
    });
  if (problems.length > 0) throw new ConformanceError(problems.join('\n'));
}
