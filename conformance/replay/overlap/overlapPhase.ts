/**
 * The replay strategy that starts enabled actions concurrently. It checks linearizability, with the
 * spec as the sequential model.
 */
import { performance } from 'node:perf_hooks';
import type { AnyRunningBinding } from '../../binding/loadBinding.ts';
import type { Failure } from '../failure.ts';
import type { ShardResult } from '../shards/shard.ts';
import { notReproduced, Shrinker } from '../shrink.ts';
import type { ReplayContext } from '../strategies.ts';
import { RunningDriver } from '../running/runningDriver.ts';
import { OverlapRunner } from './overlapRun.ts';
import { noGap, Plan, Policy, SocketWatch, type OverlapCase } from './plan.ts';

/** Waiting for a blocked call is slow, so each combination of actions may block only this often. */
const waitsMax = 2;
const seedsPerFollowUp = 12;

const usesSockets =
  'calls were not overlapped, because failures over real sockets may not repeat; set `overlap` in the binding to true or false';

/** Runs one instance of the code at a time, and stops at the first failure. */
export async function runOverlaps(context: ReplayContext): Promise<ShardResult> {
  const { graph, binding, options, settings } = context;
  const driver = new RunningDriver(graph, binding as AnyRunningBinding, options);
  const sockets = new SocketWatch();
  if (driver.binding.overlap === undefined && settings.mode !== 'overlap') sockets.start();
  try {
    return await search(driver, context, sockets);
  } finally {
    sockets.stop();
    driver.release();
  }
}

async function search<S>(
  driver: RunningDriver<S>,
  { options, settings, shard }: ReplayContext,
  sockets: SocketWatch,
): Promise<ShardResult> {
  const { seed, budgetMs = Infinity } = settings;
  const policy = new Policy(driver);
  const plan = new Plan(driver, policy, seed);
  const runner = new OverlapRunner(driver, policy, sockets);
  const until = performance.now() + budgetMs;
  const stepsMax = settings.steps / shard.count;
  const waits = new Map<string, number>();
  const warnings = new Set<string>();
  let [number, paths] = [-1, 0];
  const result = (verdict: ShardResult['verdict']): ShardResult => {
    const { steps } = runner;
    const warning = verdict === 'ok' ? [...warnings] : [];
    return { verdict, paths, steps, failures: [], taken: driver.coverage.taken, warning };
  };
  for (const given of plan.cases()) {
    number += 1;
    if (number % shard.count !== shard.index) continue;
    if (driver.isStopped || runner.steps >= stepsMax) break;
    if (performance.now() >= until) {
      warnings.add(
        `the overlapping calls stopped at their time budget of ${budgetMs / 1000} s; use --steps, or steps in models.json, to run a fixed number`,
      );
      break;
    }
    const actions = plan.actionsOf(given.edges);
    if ((waits.get(actions) ?? 0) >= waitsMax && plan.isContested(given)) continue;
    const outcome = await runner.run(given);
    if (outcome === 'skipped' && sockets.seen)
      return { ...result('ok'), warning: usesSockets, skipped: true };
    if (outcome === 'skipped') continue;
    if (outcome === 'blocked' && !isVirtual(driver.binding))
      waits.set(actions, (waits.get(actions) ?? 0) + 1);
    if (outcome === 'blocked' || outcome === 'threw') {
      warnings.add('overlaps in which the losing call blocked or threw are not checked or counted');
      continue;
    }
    paths += 1;
    options.onProgress?.(paths);
    if (outcome === 'matched') continue;
    const counts = result('violation');
    const failure =
      outcome.overlap === undefined
        ? outcome
        : await shrinkOverlap({ given, failure: outcome }, runner, plan);
    return { ...counts, failures: [{ failure }] };
  }
  if (driver.isStopped)
    return { ...result('unknown'), reason: `the run was stopped after ${paths} overlaps` };
  if (policy.guessed.length > 0) {
    warnings.add(
      `not overlapped, because the name suggests a restart or a wait: ${policy.guessed.join(', ')}; set \`overlap.except\` in the binding to choose`,
    );
  }
  return result('ok');
}

/** In virtual time, a blocked call is recognized without waiting. */
function isVirtual<S>({ deterministic = false }: RunningDriver<S>['binding']): boolean {
  return typeof deterministic === 'object' ? deterministic.autoAdvance !== false : deterministic;
}

/** Shrinks a failing case to fewer calls, a shorter follow-up, an earlier state and no gap. */
async function shrinkOverlap<S>(
  found: { readonly given: OverlapCase; readonly failure: Failure },
  runner: OverlapRunner<S>,
  plan: Plan<S>,
): Promise<Failure> {
  // Each further run would wait for the timeout again.
  if (found.failure.kind === 'no-answer') return found.failure;
  const length = ({ path = [] }: Failure): number => path.length;
  let { failure } = found;
  const shrinker = new Shrinker(found.given, { runsMax: 300 }, async (given) => {
    const result = await runner.run(given);
    if (typeof result !== 'object' || result.kind !== failure.kind) return undefined;
    if (result.overlap === undefined || length(result) > length(failure)) return undefined;
    failure = result;
    return given;
  });
  if (!(await shrinker.adopt(found.given))) return notReproduced(failure);
  await shrinker.adoptFirst(withoutOneCall(shrinker.best));
  await shrinker.adoptFirst(withShorterFollowUp(shrinker.best, failure));
  const { best } = shrinker;
  await shrinker.adoptFirst(plan.shallower(best).map((pair) => ({ ...best, ...pair })));
  if (best.gap.count > 0) await shrinker.adoptFirst([{ ...shrinker.best, gap: noGap }]);
  return failure;
}

function withoutOneCall(given: OverlapCase): OverlapCase[] {
  if (given.edges.length <= 2) return [];
  return given.edges.map((_, i) => ({ ...given, edges: given.edges.toSpliced(i, 1) }));
}

/** The seed picks the follow-up's steps, so other seeds may fail sooner. */
function withShorterFollowUp(given: OverlapCase, { step = 0, overlap }: Failure): OverlapCase[] {
  const taken = step - (overlap?.step ?? step) - given.edges.length;
  return Array.from({ length: Math.max(0, taken) * seedsPerFollowUp }, (_, i) => ({
    ...given,
    followUp: 1 + Math.floor(i / seedsPerFollowUp),
    seed: given.seed + (i % seedsPerFollowUp),
  }));
}
