/**
 * Keeps two defaults from failing a correct run, by searching again without them:
 *
 * - Equal durations suggest that a process's times overlap only through a margin for clock skew, so
 *   its lines keep their order. But concurrent calls also last equally long on a coarse clock. A
 *   match in another order has the gap `reordered-process`.
 * - Unbounded silent steps can use up the search before it finds a match that needs only a few.
 *
 * Invariant: a run is rejected only if it also fails with those lines taken as concurrent calls, and
 * never because of a bound that the user has not stated.
 */
import { sortByTime } from '../../project/recording/lanes.ts';
import type { MergedTrace } from '../../project/recording/mergeRecordings.ts';
import { hasUnboundedSilentSteps, TracePlan, type PlannedTrace } from './tracePlan.ts';
import { isMatched, type TraceResult } from './verdict.ts';

type Judge = (plan: TracePlan, traces: readonly PlannedTrace[]) => Promise<readonly TraceResult[]>;

const fewSilentSteps = 2;

export async function judgeWithSecondAttempts(
  plan: TracePlan,
  recorded: readonly MergedTrace[],
  judge: Judge,
): Promise<readonly TraceResult[]> {
  const results = await judgeInEitherOrder(plan, plan.plan(recorded), judge);
  const undecided = [...results.keys()].filter((i) => results[i]!.undecidedReason !== undefined);
  if (undecided.length === 0 || !hasUnboundedSilentSteps(plan.rules)) return results;
  const bounded = new TracePlan(plan.model, { ...plan.rules, silentMax: fewSilentSteps });
  const traces = bounded.plan(recorded).filter((_, i) => undecided.includes(i));
  const boundedResults = await judgeInEitherOrder(bounded, traces, judge);
  return results.map((result, i) => {
    const second = boundedResults[undecided.indexOf(i)];
    return second !== undefined && isMatched(second) ? second : result;
  });
}

async function judgeInEitherOrder(
  plan: TracePlan,
  traces: readonly PlannedTrace[],
  judge: Judge,
): Promise<readonly TraceResult[]> {
  const results = await judge(plan, traces);
  const doubtful = traces.filter(
    ({ events }, i) => !isMatched(results[i]!) && events.some(({ event }) => event.ifConcurrent),
  );
  if (doubtful.length === 0) return results;
  const concurrentResults = await judge(plan, doubtful.map(asConcurrent));
  return results.map((result, i) => {
    const second = concurrentResults[doubtful.indexOf(traces[i]!)];
    if (second === undefined || second.rejection) return result;
    return result.rejection || isMatched(second) ? second : result;
  });
}

function asConcurrent(original: PlannedTrace): PlannedTrace {
  const plannedByEvent = new Map(
    original.events.map((planned) => {
      const event = { ...planned.event, ...planned.event.ifConcurrent };
      return [event, { ...planned, event }];
    }),
  );
  const events = sortByTime([...plannedByEvent.keys()]);
  return {
    ...original,
    events: events.map((event) => plannedByEvent.get(event)!),
    trace: { ...original.trace, events },
  };
}
