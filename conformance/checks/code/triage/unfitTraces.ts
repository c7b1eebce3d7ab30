/**
 * The replay of a file takes the file's word for what the model allows. That says nothing about the
 * code if the spec has changed since, or if the file is another model's. So the spec is asked too.
 */
import { Cache } from '../../../base/cache/cache.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import type { ReplayFailure } from '../../../results/replay/failure.ts';
import { stateText } from '../../../tla/graph/graph.ts';
import type { TraceSource } from '../../targets/modelTraces.ts';
import type { Target, TraceTarget } from '../../targets/target.ts';
import { unpackTarget } from '../../targets/unpackTarget.ts';
import { observedSteps, stepsToRun, type Run } from '../../validate/graphTrace.ts';
import { diagnoseRuns } from '../../validate/validateTraces.ts';
import type { CodeCheck } from '../settings/codeCheck.ts';
import { stepRun } from './stepRun.ts';

/** What a file says about the model. */
interface Statement {
  readonly run: Run;
  readonly isAllowed: boolean;
  /** Describes the contradiction. `state` is the number of the first state that the spec rejects. */
  readonly message: (state: number) => string;
}

export async function rejectUnfitTraces(
  { spec, targetChoice, graphSettings: { signal } }: CodeCheck,
  target: Target,
  failures: readonly ReplayFailure[],
): Promise<void> {
  if (spec === undefined || targetChoice.type !== 'files' || target.type !== 'traces') return;
  const statements = [...ofFiles(target, targetChoice.sources), ...failures.flatMap(ofFailure)];
  const { files, jar, cache } = spec;
  const options = { signal, cache: new Cache({ folder: cache }), ...(jar && { jar: { jar } }) };
  const runs = statements.map(({ run }) => run);
  for (const [i, { verdict, rejection }] of (
    await diagnoseRuns({ files }, runs, options)
  ).entries()) {
    const { isAllowed, message } = statements[i]!;
    if (verdict !== (isAllowed ? 'rejected' : 'accepted')) continue;
    throw new UsageError(
      'trace',
      message(rejection?.event?.line ?? 1),
      'Use the spec and the constants with which the trace was made, or else save it again or delete it.',
    );
  }
}

/** A file has steps. A saved failure may also have a last call, with the results that it may give. */
function* ofFiles(target: TraceTarget, sources: readonly TraceSource[]): Generator<Statement> {
  const { parameterNames } = target.facts;
  for (const [i, { trace }] of unpackTarget(target).traces!.entries()) {
    const source = sources[i]!;
    const unfit = `${typeof source === 'string' ? source : source.file} does not fit the model`;
    const run = stepsToRun(observedSteps(trace, parameterNames));
    const message = (state: number): string =>
      `${unfit}: the spec does not allow its state ${state}`;
    yield { run, isAllowed: true, message };
    const { kind, probe } = target.savedFailures?.[i] ?? {};
    // A call that threw may have had no result only because of the cfg's constraints.
    if (probe === undefined || (probe.allowed.length === 0 && kind !== 'forbidden')) continue;
    const { action } = probe.label;
    const names = parameterNames[action] ?? [];
    const args = probe.label.args.map((value, at) => ({ name: names[at] ?? String(at), value }));
    const call = { action, args, state: stateText(trace, trace.length - 1) };
    const isAllowed = probe.allowed.length > 0;
    const change = isAllowed
      ? `gives its last ${action} another result`
      : `allows its last ${action}`;
    for (const result of isAllowed ? probe.allowed : [{}])
      for (const step of stepRun(call, result))
        yield { run: step, isAllowed, message: () => `${unfit}: the spec ${change}` };
  }
}

/** The spec may have gained the very result that the code gives. */
function ofFailure(failure: ReplayFailure): Statement[] {
  if (failure.kind !== 'forbidden' || failure.after === undefined) return [];
  const message = (): string =>
    `a trace forbids the code's ${failure.action}, which the spec allows`;
  return stepRun(failure, failure.after).map((run) => ({ run, isAllowed: false, message }));
}
