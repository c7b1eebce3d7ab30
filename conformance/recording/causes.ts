/**
 * What must have happened before an event, as far as the recordings of a run tell. What must hold:
 * nothing is a cause that the recordings do not show to be one, since each cause forbids orders; the
 * order of the clocks keeps them all.
 *
 * A message carries the clock of its sender, and moves its receiver's where that is behind. So what
 * the sender had done is known: its events up to that clock. Its name is known where the program says
 * it; else it is one of those whose clock may have stood there. Recorders of earlier versions did not
 * write down what came, and then a clock that jumps tells the latest of it.
 */
import { partitionPoint } from '../value/partitionPoint.ts';
import type { RecordedEvent } from './recording.ts';

/** So many events of a recording, from its first. */
export interface Place {
  readonly recording: number;
  readonly count: number;
}

/** One of these places was reached; more than one where it is not known which. */
export type Cause = readonly Place[];

interface RecordedProcess {
  readonly events: readonly RecordedEvent[];
}

/** The events of each process in a recording, which may be of several: their clocks and places. */
type ByProcess = ReadonlyMap<string, readonly { readonly clock: number; readonly count: number }[]>;

/** By recording and event; what an earlier event of the recording waits for is not said again. */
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
      // Where a file is several lanes, the clock of none tells what its process had heard.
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

/** `ended` remembers how far each recording was: an event's begin is no earlier than the last one's. */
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

/** Each recording of the process: one that does several things at once has several. */
function doneBy(process: string, clock: number, acted: readonly ByProcess[]): Cause[] {
  return acted.flatMap((each, recording) => {
    const own = each.get(process) ?? [];
    const last = own[countUpTo(own, clock) - 1];
    return last === undefined ? [] : [[{ recording, count: last.count }]];
  });
}

/** A message may pass on the clock of an earlier one: it began with an event. */
function originsOf(clock: number, recordings: readonly RecordedProcess[]): Cause {
  return recordings.flatMap(({ events }, recording) => {
    const count = countUpTo(events, clock);
    return events[count - 1]?.clock === clock ? [{ recording, count }] : [];
  });
}

/**
 * Whoever sent a message at this clock, it began with an event of that clock. Where that may be the
 * receiver's own, the message came back from somebody.
 */
function ledFrom(clock: number, recordings: readonly RecordedProcess[], own: number): Cause {
  const origins = originsOf(clock, recordings);
  const mayBeOwn = origins.some(({ recording }) => recording === own);
  return mayBeOwn ? sendersAt(clock, recordings, own) : origins;
}

/** Each that may have sent a message at this clock, with what it had done by then. */
function sendersAt(clock: number, recordings: readonly RecordedProcess[], own: number): Cause {
  return recordings.flatMap(({ events }, recording) => {
    const count = countUpTo(events, clock);
    const next = events[count];
    // Between two events a clock stands elsewhere only where a message moved it there.
    const stood = events[count - 1]?.clock === clock || next === undefined || tells(next, clock);
    // What moved that of a lane may stand in another.
    const mayHave = stood || next.span !== undefined;
    return mayHave && recording !== own ? [{ recording, count }] : [];
  });
}

const tells = ({ heard, heardFrom, jumped, clock }: RecordedEvent, of: number): boolean =>
  heard?.includes(of) === true ||
  Object.values(heardFrom ?? {}).includes(of) ||
  (jumped === true && clock - 1 === of);

/** How many events are no later: clocks only grow. */
function countUpTo(events: readonly { readonly clock: number }[], clock: number): number {
  return partitionPoint(events, (event) => event.clock <= clock);
}

/**
 * Not every clock is one that messages move: times of day jump with no cause. One jump to where no
 * event of another process leads tells that they are of that kind.
 */
function jumpsAreTold(recordings: readonly RecordedProcess[]): boolean {
  const clocks = new Set(recordings.flatMap(({ events }) => events.map(({ clock }) => clock)));
  return recordings.every(({ events }) =>
    events.every(({ jumped, clock }) => !jumped || clocks.has(clock - 1)),
  );
}
