/**
 * Derives the happens-before constraints between the events of a run from its recordings.
 *
 * A message carries its sender's Lamport clock and advances the receiver's clock if that is behind.
 * The sender's events up to that clock value therefore precede the receiver's next event. If the
 * program did not name the sender, it is any process whose clock may have had that value. Earlier
 * versions of the recorder did not record received messages; in their files, a jump of the clock
 * reveals the latest value received.
 *
 * Invariants:
 * - Every cause follows from the recordings, because each cause rules out some event orders.
 * - Sorting the events by clock satisfies all causes.
 */
import { partitionPoint } from '../value/partitionPoint.ts';
import type { RecordedEvent } from './recording.ts';

/** The first `count` events of a recording. */
export interface Place {
  readonly recording: number;
  readonly count: number;
}

/**
 * A precondition of an event: at least one of these prefixes has happened. There are several if the
 * sender of a message is unknown.
 */
export type Cause = readonly Place[];

interface RecordedProcess {
  readonly events: readonly RecordedEvent[];
}

/**
 * The events of a recording, grouped by process, since one recording may contain several processes.
 * `count` is the event's one-based position in the recording.
 */
type ByProcess = ReadonlyMap<string, readonly { readonly clock: number; readonly count: number }[]>;

/**
 * Returns the causes of each event, indexed by recording and then by event. A cause is omitted if
 * an earlier event of the same recording already implies it.
 */
export function causesOf(recordings: readonly RecordedProcess[]): Cause[][][] {
  const isTimed = recordings.some(({ events }) => events.some(({ span }) => span !== undefined));
  const trusts = !isTimed && jumpsAreTold(recordings);
  const acted = recordings.map(byProcess);
  return recordings.map(({ events }, own) => {
    const waited = recordings.map(() => 0);
    const isNews = (cause: Cause): boolean => {
      const [first, second] = cause;
      const isMet = ({ recording, count }: Place): boolean =>
        recording === own || count <= waited[recording]!;
      if (first === undefined || cause.some(isMet)) return false;
      if (second === undefined) waited[first.recording] = first.count;
      return true;
    };
    const ended = recordings.map(() => 0);
    return events.map((event) => {
      const named = Object.entries(event.heardFrom ?? {});
      const jump = event.jumped && trusts ? [event.clock - 1] : [];
      // Timed events are split into lanes, and no single lane shows which messages its process had
      // received, so clock values without a sender are ignored.
      const unnamed = event.span ? [] : [...(event.heard ?? []), ...jump];
      return [
        ...endedBefore(event, recordings, ended),
        ...named.flatMap(([process, clock]) => doneBy(process, clock, acted)),
        ...named.map(([, clock]) => originsOf(clock, recordings)),
        ...unnamed.map((clock) => ledFrom(clock, recordings, own)),
      ].filter(isNews);
    });
  });
}

/**
 * Returns, for each recording, the prefix that ended before this event began. `ended` keeps a
 * cursor per recording between calls, which is valid because begin times never decrease in a lane.
 */
function endedBefore(
  { span }: RecordedEvent,
  recordings: readonly RecordedProcess[],
  ended: number[],
): Cause[] {
  if (span === undefined) return [];
  return recordings.map(({ events }, recording) => {
    let count = ended[recording]!;
    while ((events[count]?.span?.end ?? Infinity) < span.begin) count += 1;
    ended[recording] = count;
    return [{ recording, count }];
  });
}

function byProcess({ events }: RecordedProcess): ByProcess {
  const all = new Map<string, { clock: number; count: number }[]>();
  for (const [at, { process, clock }] of events.entries()) {
    if (!all.has(process)) all.set(process, []);
    all.get(process)!.push({ clock, count: at + 1 });
  }
  return all;
}

/**
 * Returns the events of `process` up to `clock`, as one cause for each recording that has any. A
 * process with concurrent operations has several recordings (lanes).
 */
function doneBy(process: string, clock: number, acted: readonly ByProcess[]): Cause[] {
  return acted.flatMap((each, recording) => {
    const own = each.get(process) ?? [];
    const last = own[countUpTo(own, clock) - 1];
    return last === undefined ? [] : [[{ recording, count: last.count }]];
  });
}

/**
 * Returns the events that have exactly this clock value. A message may just forward a value that
 * its sender received, but some event must have produced that value.
 */
function originsOf(clock: number, recordings: readonly RecordedProcess[]): Cause {
  return recordings.flatMap(({ events }, recording) => {
    const count = countUpTo(events, clock);
    return events[count - 1]?.clock === clock ? [{ recording, count }] : [];
  });
}

/**
 * Returns the cause implied by a message from an unknown sender: the event that produced its clock
 * value. If that may be the receiver's own event, another process must have sent the value back.
 */
function ledFrom(clock: number, recordings: readonly RecordedProcess[], own: number): Cause {
  const origins = originsOf(clock, recordings);
  const mayBeOwn = origins.some(({ recording }) => recording === own);
  return mayBeOwn ? sendersAt(clock, recordings, own) : origins;
}

/**
 * Returns every other recording that may have sent a message with this clock value, with the events
 * that it had recorded by then.
 */
function sendersAt(clock: number, recordings: readonly RecordedProcess[], own: number): Cause {
  return recordings.flatMap(({ events }, recording) => {
    const count = countUpTo(events, clock);
    const next = events[count];
    // Between two events, a clock changes only when its process receives a message.
    const stood = events[count - 1]?.clock === clock || next === undefined || tells(next, clock);
    // The message that advanced a lane's clock may be recorded in another lane.
    const mayHave = stood || next.span !== undefined;
    return mayHave && recording !== own ? [{ recording, count }] : [];
  });
}

const tells = ({ heard, heardFrom, jumped, clock }: RecordedEvent, of: number): boolean =>
  heard?.includes(of) === true ||
  Object.values(heardFrom ?? {}).includes(of) ||
  (jumped === true && clock - 1 === of);

/** Counts the events whose clock is at most `clock`. Clocks only increase within a recording. */
function countUpTo(events: readonly { readonly clock: number }[], clock: number): number {
  return partitionPoint(events, (event) => event.clock <= clock);
}

/**
 * Whether jumps of the clocks can be attributed to messages. Wall clocks jump without any message,
 * so a single jump to a value that no event produced shows that these are not Lamport clocks.
 */
function jumpsAreTold(recordings: readonly RecordedProcess[]): boolean {
  const clocks = new Set(recordings.flatMap(({ events }) => events.map(({ clock }) => clock)));
  return recordings.every(({ events }) =>
    events.every(({ jumped, clock }) => !jumped || clocks.has(clock - 1)),
  );
}
