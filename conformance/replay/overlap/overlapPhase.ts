/** The replay phase that begins enabled actions together: linearizability, with the spec as the model. */
import { performance } from 'node:perf_hooks';
import type { Failure } from '../failure.ts';
import type { PhaseContext, PhaseResult } from '../running/phases.ts';
import { World } from '../running/world.ts';
import { OverlapRunner } from './overlapRun.ts';
import { Plan } from './plan.ts';
import { Policy } from './policy.ts';
import { shrinkOverlap } from './shrinkOverlap.ts';

/** Runs one subject at a time, and stops at the first failure. */
export async function runOverlaps(context: PhaseContext): Promise<PhaseResult> {
  const { graph, binding, options } = context;
  const world = new World(graph, binding, options);
  const end = (): void => world.housing.limit.end();
  options.signal?.addEventListener('abort', end, { once: true });
  try {
    return await search(world, context);
  } finally {
    options.signal?.removeEventListener('abort', end);
    end();
  }
}

async function search<S>(
  world: World<S>,
  { options, settings, shard }: PhaseContext,
): Promise<PhaseResult> {
  const { seed, budgetMs = Infinity } = settings;
  const policy = new Policy(world);
  const plan = new Plan(world, policy, seed);
  const runner = new OverlapRunner(world, policy);
  const until = performance.now() + budgetMs;
  const stepsMax = settings.steps / shard.count;
  /** Waiting for a call that blocks is slow, so each combination of actions gets one chance. */
  const blocking = new Set<string>();
  let [number, paths] = [-1, 0];
  const result = (verdict: PhaseResult['verdict'], failure?: Failure): PhaseResult => {
    const failed = failure === undefined ? [] : [{ number, failure }];
    return { verdict, paths, steps: runner.stepper.steps, diverged: 0, failed };
  };
  for (const given of plan.cases()) {
    number += 1;
    if (number % shard.count !== shard.index) continue;
    if (world.ended || runner.stepper.steps >= stepsMax) break;
    if (performance.now() >= until) {
      const warning = `the overlapping calls stopped at their time budget of ${budgetMs / 1000} s; use --steps to run a fixed number of steps`;
      return { ...result('ok'), warning };
    }
    const actions = plan.actionsOf(given.edges);
    if (blocking.has(actions) && plan.isContested(given)) continue;
    const outcome = await runner.run(given);
    if (outcome === 'blocked') blocking.add(actions);
    if (outcome === 'blocked' || outcome === 'skipped') continue;
    paths += 1;
    options.onProgress?.(paths);
    if (outcome === 'matched') continue;
    const counts = result('violation');
    if (outcome.overlap === undefined) return result('violation', outcome);
    const failure = await shrinkOverlap(
      { given, failure: outcome },
      { run: (each) => runner.run(each), shallower: (pair) => plan.shallower(pair) },
    );
    return { ...counts, failed: [{ number, failure }] };
  }
  if (world.ended)
    return { ...result('unknown'), reason: `the run was stopped after ${paths} overlaps` };
  if (paths > 0 || runner.stepper.steps === 0 || shard.count > 1) return result('ok');
  const warning = 'no overlapping calls were checked: every attempt blocked or could not be set up';
  return { ...result('ok'), warning };
}
