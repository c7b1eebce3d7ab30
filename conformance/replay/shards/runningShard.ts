/** A shard of a running binding's replay: its phases, then the negative controls. */
import type { AnyRunningBinding } from '../../binding/loadBinding.ts';
import { unknownFields } from '../../binding/fields.ts';
import { UsageError } from '../../sources/usageError.ts';
import { runControls } from '../running/controls.ts';
import { type PhaseContext, type PhasesResult, runPhases } from '../running/phases.ts';
import type { ReplayContext, RawAnswer, ShardTools } from './runShard.ts';
import type { ShardJob } from './shard.ts';

export async function runRunning(
  ground: ReplayContext & { readonly binding: AnyRunningBinding },
  job: ShardJob,
  tools: ShardTools,
): Promise<RawAnswer> {
  const { graph, binding } = ground;
  const { settings, shard } = job;
  if (settings.mode === 'edges') {
    throw new UsageError(
      'running-edges',
      `${binding.name} is a running binding: it cannot start from an arbitrary state`,
      'Use --mode tours, which also covers every edge, or --mode walk.',
    );
  }
  const { offers, maxFailures } = settings;
  const { constants, parameterNames, boundedLeaves } = ground.options;
  const options = {
    constants,
    parameterNames,
    boundedLeaves,
    seed: settings.seed,
    offers,
    maxFailures,
    ...(job.subjects !== undefined && { lanes: job.subjects }),
    signal: tools.signal,
    onProgress: (done: number) => tools.onProgress(done, undefined),
  };
  const context = { graph, binding, options, settings, shard };
  const run = await runPhases(context);
  const { verdict, reason, coverage, counts, diverged, failures } = run;
  const controls = verdict === 'ok' ? await runControls(context, coverage) : [];
  return {
    verdict,
    ...(reason !== undefined && { reason }),
    warning: [...unknownFields(binding), ...run.warnings, ...neverTaken(context, run)],
    taken: coverage.taken,
    paths: counts.reduce((sum, { paths }) => sum + paths, 0),
    steps: counts.reduce((sum, { steps }) => sum + steps, 0),
    phases: counts,
    diverged,
    knownBad: [...controls, ...run.knownBad],
    failures,
    failureCount: failures.length,
  };
}

/** Refusing an action everywhere is a valid refinement, but rarely what was meant. */
function neverTaken({ binding }: PhaseContext, { verdict, coverage }: PhasesResult): string[] {
  if (binding.refines !== true || verdict !== 'ok') return [];
  return coverage
    .actions([])
    .filter(({ edges, replayed, ignored }) => edges > 0 && replayed === 0 && ignored !== true)
    .map(({ action }) => `the code never takes ${action}, which \`refines\` permits`);
}
