/** Assigns the lanes of a schedule to columns, for the terminal and for web pages. */

export interface LaneEvent {
  readonly step: number;
  readonly lane: number;
  /** An event of all lanes, whose `lane` has no meaning. */
  readonly shared?: boolean | undefined;
  readonly kind: string;
  readonly text: string;
  readonly result?: string | undefined;
  readonly source?: string | undefined;
  /** The index of the event that sent the message which this event receives. */
  readonly from?: number | undefined;
}

/** A lane is a call, or a node of a cluster. */
export interface Lanes {
  readonly lanes: readonly { readonly label: string }[];
  readonly events: readonly LaneEvent[];
}

export interface LaneSpan {
  readonly column: number;
  /** Indexes of events. `last` is Infinity for a lane that neither returns nor crashes. */
  readonly first: number;
  readonly last: number;
}

/** Returns the span of each lane that has an event. A lane takes the first column that is free. */
export function laneSpans(events: readonly LaneEvent[]): Map<number, LaneSpan> {
  const lastEvents = new Map<number, number>();
  for (const [i, { lane, kind }] of events.entries())
    if (kind === 'return' || kind === 'crash' || lastEvents.has(lane)) lastEvents.set(lane, i);
  const spans = new Map<number, LaneSpan>();
  const busyUntil: number[] = [];
  for (const [first, { lane }] of events.entries()) {
    if (spans.has(lane)) continue;
    const free = busyUntil.findIndex((last) => last < first);
    const column = free < 0 ? busyUntil.length : free;
    busyUntil[column] = lastEvents.get(lane) ?? Infinity;
    spans.set(lane, { column, first, last: busyUntil[column] });
  }
  return spans;
}

export const columnCount = (spans: ReadonlyMap<number, LaneSpan>): number =>
  [...spans.values()].reduce((count, { column }) => Math.max(count, column + 1), 0);

/**
 * Numbers a schedule of calls for display, so that it continues a trace whose initial state is step
 * 1. The JSON report counts only actions.
 */
export const afterInitialState = <Schedule extends Lanes>(schedule: Schedule): Schedule => ({
  ...schedule,
  events: schedule.events.map((event) => ({ ...event, step: event.step + 1 })),
});
