/** The thread that runs one sampling search. It never yields, so threads.ts controls it through shared memory. */
import { createJobHandler } from '../../../project/tasks/workerJob.ts';
import type { State } from '../../../tla/engine/entry/programs.ts';
import {
  SamplingSearch,
  type SampledStep,
  type SampledViolation,
} from '../../../tla/engine/entry/sampling.ts';
import {
  AssertFailed,
  EvaluationError,
  evaluationErrorMessage,
  hashOf,
  LimitReached,
  mix,
  shouldFallBackToTlc,
  textOf,
  withinBudget,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import type { TlcTraceStep } from '../../../tla/tlc/result.ts';
import type { Finding } from '../engineSearch.ts';
import type { SamplingJob, ThreadReport } from './threads.ts';

const reportIntervalMs = 200;

export const run = createJobHandler<SamplingJob, ThreadReport, ThreadReport>(
  'the search',
  async (job, { report }) => {
    const { model, stepLimit, isAbandoned, visited } = job;
    const goals =
      job.goals &&
      (await (await import('../../../tla/transitions/goals.ts')).Goals.load(job.goals));
    let states = 0;
    const onStep = (previous: State | undefined, state: State): void => {
      if (markVisited(visited, state)) states++;
      goals?.visit(previous, state);
    };
    const search = new SamplingSearch(model, { ...job.options, onStep });
    const reached = (): ThreadReport => ({
      ...search.statistics(),
      states,
      goals: goals?.results ?? [],
    });
    const budget = {
      heapMax: Infinity,
      get deadlineMs(): number {
        return Atomics.load(isAbandoned, 0) === 1 ? 0 : Infinity;
      },
    };
    let [steps, reportedAtMs] = [0, -Infinity];
    try {
      withinBudget(budget, () => {
        for (; steps < Math.min(job.steps, stepLimit[0]!) && !search.isFinished; steps++) {
          // If the thread is terminated, its last report has at least half of its steps.
          const isPowerOfTwo = (steps & (steps - 1)) === 0;
          if (isPowerOfTwo || performance.now() - reportedAtMs >= reportIntervalMs) {
            reportedAtMs = performance.now();
            report(reached());
          }
          search.advance(1);
        }
      });
    } catch (error) {
      if (!shouldFallBackToTlc(error)) throw error;
      if (search.violation === undefined) {
        if (error instanceof LimitReached)
          return { ...reached(), steps, stalledMs: steps && performance.now() - reportedAtMs };
        const { message } = error as Error;
        return { ...reached(), finding: { verdict: 'unknown', kind: 'unsupported', message } };
      }
    }
    const format = pathFormatter(model.variables);
    const { violation, isFinished } = search;
    if (violation === undefined)
      return {
        ...reached(),
        hasNoInitialState: isFinished,
        paths: job.paths > 0 ? search.rarePaths(job.paths).map(format) : [],
      };
    const finding = { ...describe(violation), trace: format(violation.trace) };
    return { ...reached(), finding, shrunkFrom: violation.originalLength };
  },
);

/** Sets the bit of the state's hash, and returns whether no thread had set it before. */
function markVisited(bits: Int32Array, state: State): boolean {
  let hash = 0;
  for (const value of state) hash = mix(hash, hashOf(value));
  const bit = 1 << (hash & 31);
  return (Atomics.or(bits, (hash >>> 5) % bits.length, bit) & bit) === 0;
}

function pathFormatter(
  variables: readonly string[],
): (path: readonly SampledStep[]) => TlcTraceStep[] {
  const texts = new Map<Value, string>();
  const text = (value: Value): string =>
    texts.get(value) ?? texts.set(value, textOf(value)).get(value)!;
  return (path) =>
    path.map(({ state, label }) => ({
      ...(label && { action: label.action, args: label.args.map(text) }),
      state: Object.fromEntries(variables.map((name, i) => [name, text(state[i]!)])),
    }));
}

function describe(violation: SampledViolation): Finding {
  const { kind, property } = violation;
  const found = { verdict: 'violation', ...(property !== undefined && { property }) } as const;
  if (kind === 'deadlock') return { ...found, kind, message: 'Deadlock reached.' };
  if (kind === 'invariant')
    return { ...found, kind, message: `Invariant ${property} is violated.` };
  if (kind !== 'error')
    return { ...found, kind: 'action-property', message: `Property ${property} is violated.` };
  const message = evaluationErrorMessage(violation.error);
  const problem = violation.error instanceof EvaluationError ? violation.error.problem : undefined;
  const cause = problem?.kind === 'unassigned' && { engineCause: problem.kind };
  return violation.error instanceof AssertFailed
    ? { ...found, kind: 'assert', message }
    : { ...found, ...cause, verdict: 'error', kind: 'evaluation', message };
}
