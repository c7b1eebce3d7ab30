/**
 * Runs a harness, which is user code that drives a whole system, and decides its verdict. The
 * harness steers the system along tours of the models (paths through their state graphs) and along
 * the counterexamples of spec mutants, and also runs it freely from random seeds. A run has
 * "followed" a behaviour if the system took all of its steps, and otherwise reports a deviation.
 * Finally, the harness's known-bad cases show that it can detect a failure.
 *
 * Results are never cached, because a whole system reads files that its imports do not reveal.
 */
import type { HarnessRun } from '../../project/binding/harness.ts';
import { explore } from '../../checks/modelCheck/modelGraph.ts';
import type { DeclaredHarness, Model, Mutant } from '../../project/config/project.ts';
import { includesTier, type Tier, type TierSelection } from '../../base/limits/tiers.ts';
import { ThreadEnded, WorkerPool, resolveWorkerPath } from '../../project/tasks/workerPool.ts';
import { counterexamplesOf, type SeededRun } from '../mutate/seeded.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { RunTally, type HarnessResult, type PlannedRun } from './runTally.ts';
import { behaviourAlong, chooseTours } from './tours.ts';
import type { CheckedRun, HarnessDescription, HarnessJob, HarnessSetup } from './worker.ts';

export interface HarnessRequest {
  readonly harness: DeclaredHarness;
  /** All spec directories of the project, under any of which a run may count. */
  readonly directories: readonly string[];
  readonly tier: TierSelection;
  /** Whether the spec directory has a model in the first tier. */
  readonly hasFirstTier: boolean;
  /**
   * The models in the harness's spec directory that the long tier replays or, for any other value
   * of `tier`, the fast tier.
   */
  readonly models: readonly Model[];
  /** The spec mutants of the harness's spec directory, in the same tier as `models`. */
  readonly mutants: readonly Mutant[];
}

/** A run before its behaviour is computed. It has the same seed in `fast` as in `first` or `rest`. */
export type RunSlot = { readonly tier: Tier; readonly seed: number } & (
  | { readonly kind: 'seeds'; readonly index: number }
  | { readonly kind: 'counterexamples'; readonly mutant: Mutant }
  | { readonly kind: 'tours'; readonly model: Model; readonly index: number }
);

/** The harness stops after this many failures, because further ones usually have the same cause. */
const failuresMax = 3;

const noRuns: HarnessResult = {
  findings: { claims: [], gaps: [] },
  knownBad: [],
  histories: [],
  sample: undefined,
};

/** Thrown when the harness's thread exits or does not respond within the time limit. */
class NoResponseError extends Error {}

export async function runHarness(
  request: HarnessRequest,
  runContext: SeededRun,
): Promise<HarnessResult> {
  const { context, tools } = runContext;
  const setup: HarnessSetup = { path: request.harness.path, transpiled: context.transpiled };
  const path = resolveWorkerPath('./worker.js', import.meta.url);
  const { timeoutMs, memoryMb } = context.limits;
  const pool = new WorkerPool<HarnessJob, unknown>({ path, threads: 1, setup, memoryMb });
  const runJob = async <T>(title: string, job: HarnessJob): Promise<T> => {
    tools.detail(title);
    const timeoutSignal = AbortSignal.timeout(timeoutMs);
    try {
      return (await pool.run(job, { stop: AbortSignal.any([tools.signal, timeoutSignal]) })) as T;
    } catch (error) {
      tools.signal.throwIfAborted();
      if (error instanceof UsageError) throw error;
      if (!(error instanceof ThreadEnded)) {
        const advice =
          'Have the run return a failure, or correct the harness; --debug shows where it threw.';
        throw new UsageError('harness-threw', `${title} threw ${String(error)}`, advice, error);
      }
      const reason = timeoutSignal.aborted
        ? `did not end within timeoutMs (${timeoutMs})`
        : `ended its thread: ${error.message}`;
      throw new NoResponseError(`${title} ${reason}`);
    }
  };
  const tally = new RunTally(request.harness, request.tier, request.directories);
  try {
    const description = await runJob<HarnessDescription>('loading', { kind: 'describe' });
    const allSlots = runSlots(request, description, context.seed);
    const slots = allSlots.filter(({ tier }) => includesTier(request.tier, tier));
    if (slots.length === 0 && allSlots.length > 0) return noRuns;
    const { tours } = description[request.tier === 'long' ? 'long' : 'fast'];
    if (tours > 0 && request.models.length === 0)
      tally.addGap(
        'no-tours',
        `no model of ${request.harness.specDirectory} is replayed, so no path through a model was run`,
      );
    for await (const plannedRun of plannedRuns(slots, tours, runContext, tally)) {
      const { behaviour, title, seed } = plannedRun;
      const job: HarnessJob = behaviour
        ? { kind: 'follow', behaviour, seed }
        : { kind: 'run', seed };
      await tally.addRun(plannedRun, await runJob<CheckedRun>(`${title} (seed ${seed})`, job));
      if (tally.failures.length >= failuresMax) break;
    }
    if (tally.failures.length > 0) return tally.result();
    for (const name of description.controls)
      tally.addControl(name, await runJob<HarnessRun>(name, { kind: 'control', name }));
    const firstGoals = request.tier === 'first' ? (description.first.required ?? []) : [];
    const isPartOfFast = request.tier === 'first' && slots.length < allSlots.length;
    const goals = new Set([...firstGoals, ...(isPartOfFast ? [] : description.required)]);
    tally.checkGoals([...goals], description.followedMin);
    return tally.result();
  } catch (error) {
    // A run that has failed is reported, whatever happened to a later one.
    if (!(error instanceof NoResponseError) && tally.failures.length === 0) throw error;
    tally.addGap('unfinished', error instanceof Error ? error.message : String(error));
    return tally.result();
  } finally {
    await pool.close();
  }
}

/**
 * Lists the runs of the fast or the long budget, each with its tier. The runs from random seeds come
 * first, so that adding a model or a mutant does not change their seeds.
 */
export function runSlots(
  { tier, hasFirstTier, models, mutants }: Omit<HarnessRequest, 'harness' | 'directories'>,
  description: Pick<HarnessDescription, 'first' | 'fast' | 'long' | 'follows'>,
  projectSeed: number,
): RunSlot[] {
  const { tours, seeds } = description[tier === 'long' ? 'long' : 'fast'];
  const { first } = description;
  const slots: RunSlot[] = [];
  // Each value of the project's seed gets its own range of seeds for the runs.
  const next = (isFirst: boolean): Pick<RunSlot, 'tier' | 'seed'> => ({
    tier: isFirst ? 'first' : 'fast',
    seed: projectSeed * 1_000_000 + slots.length + 1,
  });
  for (let index = 0; index < seeds; index += 1)
    slots.push({ kind: 'seeds', index, ...next(hasFirstTier && index < first.seeds) });
  // A harness without a `follow` function cannot be steered along a behaviour.
  if (!description.follows) return slots;
  for (const mutant of mutants) slots.push({ kind: 'counterexamples', mutant, ...next(false) });
  for (const model of models) {
    for (let index = 0; index < tours; index += 1) {
      const isFirst = model.row.tier === 'first' && index < first.tours;
      slots.push({ kind: 'tours', model, index, ...next(isFirst) });
    }
  }
  return slots;
}

/**
 * Computes the behaviour of each slot, and records a gap for each run that cannot be planned.
 * `tours` is the number of tours per model in the whole budget.
 */
async function* plannedRuns(
  slots: readonly RunSlot[],
  tours: number,
  runContext: SeededRun,
  tally: RunTally,
): AsyncGenerator<PlannedRun> {
  for (const { kind, index, seed } of slots.filter((slot) => slot.kind === 'seeds'))
    yield { kind, title: `run ${index + 1}`, seed };
  const mutantSlots = slots.filter((slot) => slot.kind === 'counterexamples');
  const mutants = mutantSlots.map(({ mutant }) => mutant);
  const counterexampleOf = counterexamplesOf(mutants, runContext);
  for (const { kind, mutant, seed } of mutantSlots) {
    const { id } = mutant.row;
    const behaviour = await counterexampleOf(mutant);
    if (behaviour === undefined)
      tally.addGap('missing-behaviour', `mutant ${id} has no counterexample`);
    else yield { kind, title: `counterexample of ${id}`, behaviour, seed };
  }
  const tourSlots = slots.filter((slot) => slot.kind === 'tours');
  for (const model of new Set(tourSlots.map((slot) => slot.model))) {
    const { facts: checkResult, graph: readGraph } = await explore({ ...runContext, model });
    const graph = await readGraph();
    if (checkResult?.verdict !== 'ok' || graph === undefined) {
      tally.addGap(
        'missing-behaviour',
        `${model.name} has no paths to follow, because the model does not pass`,
      );
      continue;
    }
    const paths = chooseTours(graph, tours, runContext.context.seed);
    for (const { kind, index, seed } of tourSlots.filter((slot) => slot.model === model)) {
      const path = paths[index];
      if (path === undefined) break;
      const behaviour = behaviourAlong(graph, path, checkResult.constants);
      yield { kind, title: `tour ${index + 1} of ${model.name}`, behaviour, seed };
    }
  }
}
