/** The replay phase that begins enabled actions together: linearizability, with the spec as the model. */
import { performance } from 'node:perf_hooks';
import type { PhaseContext, PhaseResult } from '../running/phases.ts';
import { RunningContext } from '../running/runningContext.ts';
import { OverlapRunner } from './overlapRun.ts';
import { Plan } from './plan.ts';
import { Policy } from './policy.ts';
import { shrinkOverlap } from './shrinkOverlap.ts';
import { SocketWatch } from './socketWatch.ts';

/** Waiting for a call that blocks is slow, so each combination of actions gets only a few chances. */
const waitsMax = 2;

const usesSockets =
  'calls were not overlapped, because failures over real sockets may not repeat; set `overlap` in the binding to true or false';

/** Runs one subject at a time, and stops at the first failure. */
export async function runOverlaps(phase: PhaseContext): Promise<PhaseResult> {
  const { graph, binding, options, settings } = phase;
  const context = new RunningContext(graph, binding, options);
  const end = (): void => context.instances.limit.end();
  options.signal?.addEventListener('abort', end, { once: true });
  const sockets = new SocketWatch();
  if (binding.overlap === undefined && settings.mode !== 'overlap') sockets.start();
  try {
    return await search(context, phase, sockets);
  } finally {
    sockets.stop();
    options.signal?.removeEventListener('abort', end);
    end();
  }
}

async function search<S>(
  context: RunningContext<S>,
  { options, settings, shard }: PhaseContext,
  sockets: SocketWatch,
): Promise<PhaseResult> {
  const { seed, budgetMs = Infinity } = settings;
  const policy = new Policy(context);
  const plan = new Plan(context, policy, seed);
  const runner = new OverlapRunner(context, policy, sockets);
  const until = performance.now() + budgetMs;
  const stepsMax = settings.steps / shard.count;
  const waits = new Map<string, number>();
  const warnings = new Set<string>();
  let [number, paths] = [-1, 0];
  const result = (verdict: PhaseResult['verdict']): PhaseResult => {
    const { steps } = runner.stepper;
    const warning = verdict === 'ok' ? [...warnings] : [];
    return { verdict, paths, steps, diverged: 0, failed: [], coverage: context.coverage, warning };
  };
  for (const given of plan.cases()) {
    number += 1;
    if (number % shard.count !== shard.index) continue;
    if (context.ended || runner.stepper.steps >= stepsMax) break;
    if (performance.now() >= until) {
      warnings.add(
        `the overlapping calls stopped at their time budget of ${budgetMs / 1000} s; use --steps, or steps in models.json, to run a fixed number`,
      );
      break;
    }
    const actions = plan.actionsOf(given.edges);
    if ((waits.get(actions) ?? 0) >= waitsMax && plan.isContested(given)) continue;
    const outcome = await runner.run(given);
    if (outcome === 'skipped' && sockets.seen) return { ...result('ok'), skipped: usesSockets };
    if (outcome === 'skipped') continue;
    if (outcome === 'blocked' && !isVirtual(context.binding))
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
        : await shrinkOverlap(
            { given, failure: outcome },
            { run: (each) => runner.run(each), shallower: (pair) => plan.shallower(pair) },
          );
    return { ...counts, failed: [{ number, failure }] };
  }
  if (context.ended)
    return { ...result('unknown'), reason: `the run was stopped after ${paths} overlaps` };
  if (policy.guessed.length > 0) {
    warnings.add(
      `not overlapped, because the name suggests a restart or a wait: ${policy.guessed.join(', ')}; set \`overlap.except\` in the binding to choose`,
    );
  }
  return result('ok');
}

/** In virtual time, a blocked call is recognized without waiting. */
function isVirtual<S>({ deterministic = false }: RunningContext<S>['binding']): boolean {
  return typeof deterministic === 'object' ? deterministic.autoAdvance !== false : deterministic;
}
