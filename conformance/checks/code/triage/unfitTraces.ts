/**
 * The replay of a file takes the file's word for what the model allows. That says nothing about the
 * code if the spec has changed since, or if the file is another model's. So the spec is asked too.
 */
import { Cache } from '../../../base/cache/cache.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import type { ReplayFailure } from '../../../results/replay/failure.ts';
import type { Target } from '../../targets/target.ts';
import { unpackTarget } from '../../targets/unpackTarget.ts';
import { observedSteps, stepsToRun } from '../../validate/graphTrace.ts';
import type { CodeCheck } from '../settings/codeCheck.ts';
import { diagnoseRuns } from '../../validate/validateTraces.ts';
import { stepRun } from './stepRun.ts';

/** Throws if the spec rejects a replayed file, or allows a step that was forbidden on a file's word. */
export async function rejectUnfitTraces(
  { spec, targetChoice, graphSettings: { signal } }: CodeCheck,
  target: Target,
  failures: readonly ReplayFailure[],
): Promise<void> {
  if (spec === undefined || targetChoice.type !== 'files' || target.type !== 'traces') return;
  const { traces = [] } = unpackTarget(target);
  const { parameterNames } = target.facts;
  const runs = traces.map(({ trace }) => stepsToRun(observedSteps(trace, parameterNames)));
  const forbidden = failures.flatMap((failure) => {
    const { kind, after, action } = failure;
    return kind === 'forbidden' && after
      ? stepRun(failure, after).map((run) => ({ action, run }))
      : [];
  });
  const { files, jar, cache } = spec;
  const options = { signal, cache: new Cache({ folder: cache }), ...(jar && { jar: { jar } }) };
  const allRuns = [...runs, ...forbidden.map(({ run }) => run)];
  const diagnoses = await diagnoseRuns({ files }, allRuns, options);
  for (const [i, source] of targetChoice.sources.entries()) {
    const { verdict, rejection } = diagnoses[i] ?? {};
    if (verdict !== 'rejected') continue;
    const file = typeof source === 'string' ? source : source.file;
    const state = rejection?.event?.line ?? 1;
    throw unfitError(`${file} does not fit the model: the spec does not allow its state ${state}`);
  }
  const allowed = forbidden.find((_, i) => diagnoses[runs.length + i]?.verdict === 'accepted');
  if (allowed !== undefined)
    throw unfitError(`a trace forbids the code's ${allowed.action}, which the spec allows`);
}

const unfitError = (message: string): UsageError =>
  new UsageError(
    'trace',
    message,
    'Use the spec and the constants with which the trace was made, or else save it again or delete it.',
  );
