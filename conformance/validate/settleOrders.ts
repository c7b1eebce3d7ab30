/**
 * The traces of several recordings that the order of their clocks does not explain, each in the order
 * that explains it or comes furthest. What must hold: what is given back is checked once more like any
 * other trace, so that a search can find an order and never a verdict.
 */
import type { TlcLimits } from './batch.ts';
import { findOrder, recordingsOf, type FoundOrder } from './findOrder.ts';
import type { LoadedModel } from './loadModel.ts';
import type { PlannedEvent, PlannedTrace, TracePlan } from './tracePlan.ts';

interface SettleOptions {
  readonly plan: TracePlan;
  readonly model: LoadedModel;
  readonly limits: TlcLimits;
  readonly stepsMax: number;
  readonly onProgress?: (text: string) => void;
  /** How far a trace came in the order of its clocks; undefined where no other order is needed. */
  readonly rejectedAt: (trace: PlannedTrace) => number | undefined;
}

export interface SettledTrace {
  readonly trace: PlannedTrace;
  /** It is in another order than it was: it is to be checked again. */
  readonly isMoved: boolean;
  /** What a reader should know of its order. */
  readonly note?: string;
  /** Why nothing can be said of it. */
  readonly open?: string;
}

export async function settleOrders(
  given: readonly PlannedTrace[],
  { rejectedAt, onProgress, ...o }: SettleOptions,
): Promise<SettledTrace[]> {
  const settled: SettledTrace[] = [];
  for (const trace of given) {
    const matched = rejectedAt(trace);
    const recordings = matched === undefined ? undefined : recordingsOf(trace);
    if (matched === undefined || recordings === undefined) {
      settled.push({ trace, isMoved: false });
      continue;
    }
    onProgress?.(`${trace.trace.name}: other orders of its ${recordings.length} recordings`);
    const found = await findOrder({ ...o, matched, trace }, recordings);
    settled.push(settledTrace(trace, found, matched));
  }
  return settled;
}

const notes = {
  fits: 'its events fit in another order than that of their clocks, which no message or time forbids',
  none: 'no order of its events fits that keeps each process’s own and that of messages and times; none goes further than this one',
};

function settledTrace(given: PlannedTrace, found: FoundOrder, matched: number): SettledTrace {
  const { trace, events } = given;
  if (found.kind === 'open') {
    const { file, line } = events[matched]!.event;
    const open = `${trace.name}: in the order of its clocks ${file}:${line} is no step of the spec; another order may fit, but not all were tried: ${found.why}`;
    return { trace: given, isMoved: false, open };
  }
  const note = notes[found.kind];
  if (found.events === events) return { trace: given, isMoved: false, note };
  return { trace: inOrder(given, found.events), isMoved: true, note };
}

const inOrder = (given: PlannedTrace, events: readonly PlannedEvent[]): PlannedTrace => ({
  ...given,
  events,
  trace: { ...given.trace, events: events.map(({ event }) => event) },
});

/** One whose events are known to fit in this order. */
export function fitting(trace: PlannedTrace, events: readonly PlannedEvent[]): SettledTrace {
  const isMoved = events.some((each, i) => each !== trace.events[i]);
  return isMoved
    ? { trace: inOrder(trace, events), isMoved, note: notes.fits }
    : { trace, isMoved };
}

/** One whose events fit in no order; this one gets furthest. */
export const unfitting = (trace: PlannedTrace, events: readonly PlannedEvent[]): SettledTrace => ({
  ...fitting(trace, events),
  note: notes.none,
});
