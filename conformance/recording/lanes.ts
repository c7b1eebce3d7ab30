/**
 * Events that say when they began and ended were one after the other only where one ended before the
 * other began. What must hold: two events are kept in order exactly where their times, a message or,
 * of a process that does one thing at a time, its own order say so.
 */
import { UsageError } from '../sources/usageError.ts';
import { causesOf, type Cause } from './causes.ts';
import type { RecordedEvent } from './recording.ts';

const hasTimes = ({ span }: RecordedEvent): boolean => span !== undefined;

/** The events of one file, each with the lane of its process in which none overlaps another. */
export function withLanes(events: readonly RecordedEvent[]): readonly RecordedEvent[] {
  if (!events.some(hasTimes)) return events;
  const lanes: { readonly process: string; end: number }[] = [];
  return events.map((event) => {
    const { process, span } = event;
    const { begin, end } = span!;
    let lane = lanes.findIndex((each) => each.process === process && each.end <= begin);
    if (lane < 0) lane = lanes.push({ process, end }) - 1;
    lanes[lane]!.end = end;
    return { ...event, lane };
  });
}

/** Events whose order is known: of one file, or of one lane of it. */
export function groupLanes<T>(
  all: readonly T[],
  eventOf: (each: T) => RecordedEvent,
): readonly (readonly T[])[] {
  const lanes = new Map<string, T[]>();
  for (const each of all) {
    const { file, lane = 0 } = eventOf(each);
    const key = `${lane} ${file}`;
    const known = lanes.get(key);
    if (known === undefined) lanes.set(key, [each]);
    else known.push(each);
  }
  return [...lanes.values()];
}

/** In the order in which they ended, as far as messages allow it. */
export function inOrderOfTime(events: readonly RecordedEvent[]): readonly RecordedEvent[] {
  const lanes = groupLanes(events, (event) => event);
  const causes = causesOf(lanes.map((each) => ({ events: each })));
  const at = lanes.map(() => 0);
  const isMet = (cause: Cause): boolean =>
    cause.some(({ recording, count }) => at[recording]! >= count);
  const ordered: RecordedEvent[] = [];
  while (ordered.length < events.length) {
    let [first, earliest]: [number | undefined, number] = [undefined, Infinity];
    for (const [i, lane] of lanes.entries()) {
      const event = lane[at[i]!];
      // One without times is put where its messages allow it first.
      const end = event?.span?.end ?? -Infinity;
      if (event === undefined || (first !== undefined && end >= earliest)) continue;
      if (causes[i]![at[i]!]!.every(isMet)) [first, earliest] = [i, end];
    }
    if (first === undefined) refuseCircle(lanes.flatMap((lane, i) => lane[at[i]!] ?? []));
    ordered.push(lanes[first]![at[first]!]!);
    at[first]! += 1;
  }
  return ordered;
}

function refuseCircle(waiting: readonly RecordedEvent[]): never {
  const places = waiting.slice(0, 4).map(({ file, line }) => `${file}:${line}`);
  throw new UsageError(
    'circular',
    `timestamps and messages order these events in a cycle: ${places.join(', ')}`,
    'Timestamps need a shared clock. Across machines, omit `begin` and `end` and use `heardFrom`.',
  );
}
