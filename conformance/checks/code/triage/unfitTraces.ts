/**
 * The replay of a file takes the file's word for what the model allows. That says nothing about the
 * code if the spec has changed since, or if the file is another model's. So the spec is asked too.
 */
import { Cache } from '../../../base/cache/cache.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import type { BindingFacts } from '../../../project/binding/capabilities.ts';
import type { ReplayFailure } from '../../../results/replay/failure.ts';
import { rowOf } from '../../../tla/graph/graph.ts';
import { withPickedNames, type ParameterNames } from '../../../tla/spec/parameterNames.ts';
import type { Target } from '../../targets/target.ts';
import { unpackTarget, type ProbedTrace } from '../../targets/unpackTarget.ts';
import {
  observedSteps,
  stepsToRun,
  type ObservedStep,
  type Run,
} from '../../validate/graphTrace.ts';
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

interface ReplayedFile extends ProbedTrace {
  readonly name: string;
  /** The kind of the failure for which it was saved. */
  readonly kind: string | undefined;
}

interface FinishedReplay {
  readonly check: CodeCheck;
  readonly binding?: BindingFacts | undefined;
  readonly failures: readonly ReplayFailure[];
}

export async function rejectUnfitTraces(
  { check, binding, failures }: FinishedReplay,
  target: Target,
): Promise<void> {
  const {
    spec,
    targetChoice,
    graphSettings: { signal },
  } = check;
  if (!spec || !binding || targetChoice.type !== 'files' || target.type !== 'traces') return;
  const { files, jar, cache } = spec;
  const names = withPickedNames(target.facts.parameterNames, files.picked);
  const ofFiles = unpackTarget(target).traces!.flatMap((trace, i) => {
    const source = targetChoice.sources[i]!;
    const name = typeof source === 'string' ? source : source.file;
    const file = { ...trace, name, kind: target.savedFailures?.[i]?.kind };
    return statementsOf(file, names, binding.hidden);
  });
  const statements = [...ofFiles, ...failures.flatMap(ofFailure)];
  const options = { signal, cache: new Cache({ folder: cache }), ...(jar && { jar: { jar } }) };
  const runs = statements.map(({ run }) => run);
  const diagnoses = await diagnoseRuns({ files }, runs, options);
  for (const [i, { verdict, rejection }] of diagnoses.entries()) {
    const { isAllowed, message } = statements[i]!;
    if (verdict !== (isAllowed ? 'rejected' : 'accepted')) continue;
    throw new UsageError(
      'trace',
      message(rejection?.event?.line ?? 1),
      'Use the spec and the constants with which the trace was made, or else save it again or delete it.',
    );
  }
}

/**
 * A file has steps. A saved failure may also have a last call, with the results that it may give after
 * any path that looks the same to the code. The hidden variables are therefore left free.
 */
function statementsOf(
  { name, kind, trace, probe }: ReplayedFile,
  names: ParameterNames,
  hidden: readonly string[],
): Statement[] {
  const unfit = `${name} does not fit the model: the spec`;
  const steps = observedSteps(trace, names, hidden);
  const message = (state: number): string => `${unfit} does not allow its state ${state}`;
  const path = { run: stepsToRun(steps), isAllowed: true, message };
  if (probe === undefined) return [path];
  const { label, allowed } = probe;
  const stepTo = (row: Int32Array): ObservedStep => {
    const states = Int32Array.of(...row, ...row);
    return observedSteps({ ...trace, length: 2, states, labels: [label] }, names, hidden)[1]!;
  };
  const results = allowed.map((row) => ({
    run: stepsToRun([...steps, stepTo(row)]),
    isAllowed: true,
    message: () => `${unfit} gives its last ${label.action} another result`,
  }));
  // A call that threw may have had no result only because of the cfg's constraints.
  if (allowed.length > 0 || kind !== 'forbidden') return [path, ...results];
  const run = stepsToRun([...steps, { ...stepTo(rowOf(trace, 0)), state: {} }]);
  return [
    path,
    { run, isAllowed: false, message: () => `${unfit} allows its last ${label.action}` },
  ];
}

/** The spec may have gained the very result that the code gives. */
function ofFailure(failure: ReplayFailure): Statement[] {
  if (failure.kind !== 'forbidden' || failure.after === undefined) return [];
  const message = (): string =>
    `a trace forbids the code's ${failure.action}, which the spec allows`;
  return stepRun(failure, failure.after).map((run) => ({ run, isAllowed: false, message }));
}
