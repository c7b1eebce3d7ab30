/**
 * Equal durations suggest that a process's times overlap only through a margin for clock skew, so
 * its lines keep their order. But concurrent calls also last equally long on a coarse or logical
 * clock.
 *
 * Invariant: a run is rejected only if it also fails with those lines taken as concurrent calls.
 */
import { sortByTime } from '../../project/recording/lanes.ts';
import { citation } from '../../project/recording/recording.ts';
import type { PlannedTrace } from './tracePlan.ts';
import type { TraceResult } from './verdict.ts';

/** Makes each rejection inconclusive that may be due to an assumed order of lines. */
export async function confirmRejections(
  traces: readonly PlannedTrace[],
  results: readonly TraceResult[],
  judge: (traces: readonly PlannedTrace[]) => Promise<readonly TraceResult[]>,
): Promise<readonly TraceResult[]> {
  const doubtful = traces.filter(
    ({ events }, i) => results[i]!.rejection && events.some(({ event }) => event.ifConcurrent),
  );
  if (doubtful.length === 0) return results;
  const concurrentResults = await judge(doubtful.map(asConcurrent));
  return results.map((result, i) => {
    const concurrent = concurrentResults[doubtful.indexOf(traces[i]!)];
    return concurrent === undefined || concurrent.rejection ? result : undecided(result);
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

function undecided({ trace: planned, matched, judgedBy }: TraceResult): TraceResult {
  const { trace, events } = planned;
  const doubt =
    `${citation(events[Math.max(0, matched)]!.event)}: this event does not match if each process keeps the order of its lines, ` +
    'but their times overlap. Pass --sequential if the overlap is a margin for clock skew, or --no-sequential if they are concurrent calls';
  const doubts = [...(trace.doubts ?? []), doubt];
  return {
    trace: { ...planned, trace: { ...trace, doubts } },
    matched,
    ...(judgedBy && { judgedBy }),
  };
}
