/**
 * Derives the happens-before constraints ("causes") between the events of a run. Each process
 * writes its events to a recording.
 *
 * A message carries its sender's Lamport clock and advances the receiver's clock if that is behind.
 * The sender's events up to that clock value therefore precede the receiver's next event. An event
 * lists the clock values that its process received in `heardFrom`, by sender, or in `heard` if the
 * program did not name the sender. An unnamed sender is any process whose clock may have had that
 * value. Earlier versions of the recorder did not record received messages; in their files, a jump
 * of the clock (`jumped`) reveals the latest value received.
 *
 * Events may also have begin and end times (`span`). The timed events of a process are split into
 * lanes, sequences of events that do not overlap, and each lane counts as a recording here.
 *
 * Invariants:
 * - Every cause follows from the recordings. An unjustified cause would rule out event orders that
 *   are possible.
 * - Sorting the events by clock satisfies all causes.
 */
import { partitionPoint } from '../../base/collections/partitionPoint.ts';
import type { RecordedEvent } from './recording.ts';
import { endsBefore } from './times.ts';

/** The first `count` events of a recording. */
export interface RecordingPrefix {
  readonly recording: number;
  readonly count: number;
}

/**
 * A precondition of an event: at least one of these prefixes has happened. There are several if the
 * sender of a message is unknown.
 */
export type Cause = readonly RecordingPrefix[];

interface RecordedProcess {
  readonly events: readonly RecordedEvent[];
}

/**
 * The events of a recording, grouped by process, since one recording may contain several processes.
 * `count` is the event's one-based position in the recording.
 */
type EventsByProcess = ReadonlyMap<
  string,
  readonly { readonly clock: number; readonly count: number }[]
>;

/**
 * Returns the causes of each event, indexed by recording and then by event. A cause is omitted if
 * an earlier event of the same recording already implies it.
 */
export function causesOf(recordings: readonly RecordedProcess[]): Cause[][][] {
  const isTimed = recordings.some(({ events }) => events.some(({ span }) => span !== undefined));
  const canTrustJumps = !isTimed && jumpsComeFromMessages(recordings);
  const eventsByProcess = recordings.map(groupByProcess);
  return recordings.map(({ events }, receiver) => {
    const impliedCounts = recordings.map(() => 0);
    const isNewConstraint = (cause: Cause): boolean => {
      const [first, second] = cause;
      const isMet = ({ recording, count }: RecordingPrefix): boolean =>
        recording === receiver || count <= impliedCounts[recording]!;
      if (first === undefined || cause.some(isMet)) return false;
      if (second === undefined) impliedCounts[first.recording] = first.count;
      return true;
    };
    const endedCounts = recordings.map(() => 0);
    return events.map((event) => {
      const knownSenders = Object.entries(event.heardFrom ?? {});
      const clockFromJump = event.jumped && canTrustJumps ? [event.clock - 1] : [];
      // No single lane shows which messages its process had received, so for timed events, clock
      // values without a sender are ignored.
      const anonymousClocks = event.span ? [] : [...(event.heard ?? []), ...clockFromJump];
      return [
        ...endedBefore(event, recordings, endedCounts),
        ...knownSenders.flatMap(([process, clock]) =>
          eventsOfSender(process, clock, eventsByProcess),
        ),
        ...knownSenders.map(([, clock]) => originsOf(clock, recordings)),
        ...anonymousClocks.map((clock) => causeOfAnonymousMessage(clock, recordings, receiver)),
      ].filter(isNewConstraint);
    });
  });
}

/**
 * Returns, for each recording, the prefix that ended before this event began. `endedCounts` keeps a
 * cursor per recording between calls, which is valid because begin times never decrease in a lane.
 */
function endedBefore(
  { span }: RecordedEvent,
  recordings: readonly RecordedProcess[],
  endedCounts: number[],
): Cause[] {
  if (span === undefined) return [];
  return recordings.map(({ events }, recording) => {
    let count = endedCounts[recording]!;
    while (events[count]?.span !== undefined && endsBefore(events[count]!.span!, span)) count += 1;
    endedCounts[recording] = count;
    return [{ recording, count }];
  });
}

function groupByProcess({ events }: RecordedProcess): EventsByProcess {
  const counted = events.map(({ process, clock }, index) => ({ process, clock, count: index + 1 }));
  return Map.groupBy(counted, ({ process }) => process);
}

/**
 * Returns the events of `process` up to `clock`, as one cause for each recording that has any. A
 * process with concurrent operations has several recordings (lanes).
 */
function eventsOfSender(
  process: string,
  clock: number,
  eventsByProcess: readonly EventsByProcess[],
): Cause[] {
  return eventsByProcess.flatMap((each, recording) => {
    const processEvents = each.get(process) ?? [];
    const last = processEvents[countUpTo(processEvents, clock) - 1];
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
function causeOfAnonymousMessage(
  clock: number,
  recordings: readonly RecordedProcess[],
  receiver: number,
): Cause {
  const origins = originsOf(clock, recordings);
  const mayComeFromReceiver = origins.some(({ recording }) => recording === receiver);
  return mayComeFromReceiver ? possibleSenders(clock, recordings, receiver) : origins;
}

/**
 * Returns every other recording that may have sent a message with this clock value, with the events
 * that it had recorded by then.
 */
function possibleSenders(
  clock: number,
  recordings: readonly RecordedProcess[],
  receiver: number,
): Cause {
  return recordings.flatMap(({ events }, recording) => {
    const count = countUpTo(events, clock);
    const next = events[count];
    // Between two events, a clock changes only when its process receives a message.
    const hadClockValue =
      events[count - 1]?.clock === clock || next === undefined || hasReceived(next, clock);
    // The message that advanced a lane's clock may be recorded in another lane.
    const mayHaveSent = hadClockValue || next.span !== undefined;
    return mayHaveSent && recording !== receiver ? [{ recording, count }] : [];
  });
}

const hasReceived = ({ heard, heardFrom, jumped, clock }: RecordedEvent, value: number): boolean =>
  heard?.includes(value) === true ||
  Object.values(heardFrom ?? {}).includes(value) ||
  (jumped === true && clock - 1 === value);

/** Counts the events whose clock is at most `clock`. Clocks only increase within a recording. */
function countUpTo(events: readonly { readonly clock: number }[], clock: number): number {
  return partitionPoint(events, (event) => event.clock <= clock);
}

/**
 * Whether jumps of the clocks can be attributed to messages. Wall clocks jump without any message,
 * so a single jump to a value that no event produced shows that these are not Lamport clocks.
 */
function jumpsComeFromMessages(recordings: readonly RecordedProcess[]): boolean {
  const clocks = new Set(recordings.flatMap(({ events }) => events.map(({ clock }) => clock)));
  return recordings.every(({ events }) =>
    events.every(({ jumped, clock }) => !jumped || clocks.has(clock - 1)),
  );
}
