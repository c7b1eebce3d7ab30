/** A share of a replay of subjects that run: its phases, then the negative controls. */
import type { Path } from '../../graph/tour.ts';
import { traceOf } from '../pure/behaviours.ts';
import type { AnyRunningBinding } from '../../binding/loadBinding.ts';
import { replayRunning, replayRunningTraces } from '../running/replayRunning.ts';
import type { RunningOptions } from '../running/world.ts';
import { runPhases } from '../running/phases.ts';
import { UsageError } from '../../sources/usageError.ts';
import type { KnownBadCase } from '../knownBadCase.ts';
import { toursOf } from './paths.ts';
import type { Ground, RawAnswer, ShareTools } from './runShare.ts';
import type { ShareJob } from './share.ts';
import { lackingStep, spoiltTrace } from '../spoiltTrace.ts';

type RunningGround = Ground & { readonly binding: AnyRunningBinding };

export async function runRunning(
  ground: RunningGround,
  job: ShareJob,
  tools: ShareTools,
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
  const options = {
    ...modelOf(ground),
    offers,
    maxFailures,
    ...(job.subjects !== undefined && { lanes: job.subjects }),
    signal: tools.signal,
    onProgress: (done: number) => tools.onProgress(done, undefined),
  };
  const run = await runPhases({ graph, binding, options, settings, shard });
  const { verdict, reason, coverage, counts, diverged, failures } = run;
  const [first] = toursOf(graph, binding.ignored, settings);
  const controls = verdict === 'ok' && first ? await spoiltCases(ground, first, offers) : [];
  return {
    verdict,
    ...(reason !== undefined && { reason }),
    warning: run.warnings,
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

function modelOf({
  options,
}: RunningGround): Pick<RunningOptions, 'constants' | 'parameterNames' | 'boundedLeaves'> {
  const { constants, parameterNames, boundedLeaves } = options;
  return { constants, parameterNames, boundedLeaves };
}

/** One case for each direction: a state no code shows, and a step that the model is said to lack. */
async function spoiltCases(
  ground: RunningGround,
  path: Path,
  offers: boolean,
): Promise<KnownBadCase[]> {
  const { graph, binding } = ground;
  const model = modelOf(ground);
  const cases: KnownBadCase[] = [];
  const { name, hidden, ignored } = binding;
  const short = { ...path, edges: path.edges.slice(0, 10) };
  const trace = spoiltTrace(traceOf(graph, short), hidden);
  if (trace !== undefined) {
    const { verdict } = await replayRunningTraces(graph, binding, { ...model, traces: [trace] });
    const what = `a tour of ${name} with a corrupted state`;
    cases.push({ check: 'replay', what, rejected: verdict === 'violation' });
  }
  const lacking = offers && hidden === undefined ? lackingStep(graph, ignored) : undefined;
  if (lacking !== undefined) {
    const given = { ...model, paths: [lacking.path], offers: true };
    const { verdict } = await replayRunning(lacking.graph, binding, given);
    const what = `${name} on a model that lacks a step of ${lacking.action}`;
    cases.push({ check: 'replay', what, rejected: verdict === 'violation' });
  }
  return cases;
}
