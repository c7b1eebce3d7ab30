/**
 * Merges the recordings (event logs) of several processes into one trace. Events are sorted by
 * their begin and end times (`span`) if they have any, and otherwise by Lamport clock and then by
 * process name.
 *
 * Invariants:
 * - The order respects causality: an event follows the earlier events of its process, and every
 *   event whose message its process had received.
 * - The order does not depend on the order of the files.
 */
import { UsageError } from '../../base/errors/usageError.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import { ValueTable } from '../../tla/value/table.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { sortByTime } from './lanes.ts';
import { sharedProcess } from './processNames.ts';
import {
  citation,
  type Recording,
  type RecordedEvent,
  type RecordedStart,
  type Values,
} from './recording.ts';
import { joinRemarks, type Remarks } from './remarks.ts';
import { auditRun, differentNameGaps } from './runAudit.ts';

/** One run, with its events in the order in which they are checked. */
export interface MergedTrace extends Remarks {
  readonly name: string;
  readonly constants: Values;
  readonly starts: readonly RecordedStart[];
  readonly events: readonly RecordedEvent[];
  /** Notes to show only if the run is rejected. */
  readonly rejectionNotes?: readonly string[];
  /** Reasons why validation is inconclusive even if every event conforms. */
  readonly doubts?: readonly string[];
}

/** The files of each run. One without a run name is a run of its own, unless `merge` joins all. */
export function groupRuns(recordings: readonly Recording[], merge: boolean): Recording[][] {
  return [...Map.groupBy(recordings, (each) => (merge ? 'all' : (each.run ?? each))).values()];
}

/** Merges the files of each run into one trace. */
export function mergeRuns(runs: readonly (readonly Recording[])[]): MergedTrace[] {
  return runs.map((files, i) => {
    const trace = mergeRun(files);
    const added = [...auditRun(trace.name, files), ...(i === 0 ? differentNameGaps(runs) : [])];
    return { ...trace, gaps: [...(trace.gaps ?? []), ...added] };
  });
}

export function mergeRun(recordings: readonly Recording[]): MergedTrace {
  const [first] = recordings;
  const events = recordings.flatMap((each) => each.events);
  const doubts = recordings.flatMap((each) => each.doubts ?? []);
  const starts = recordings.flatMap(({ start }) => (start === undefined ? [] : [start]));
  const constants = constantsOf(recordings);
  const isTimed = recordings.some(({ events }) => events.some(({ span }) => span !== undefined));
  assertDistinct(recordings);
  const isMerged = recordings.length > 1;
  const name =
    (isMerged ? first!.run : undefined) ?? recordings.map(({ file }) => file).join(' + ');
  const senderGaps = isMerged ? unknownSenders(recordings, events) : [];
  const remarks = joinRemarks([...recordings, ...unreadArguments(events), ...senderGaps]);
  const ordered = isTimed ? sortByTime(events) : events.sort(byClock);
  const rejectionNotes = recordings.flatMap((each) => each.rejectionNotes ?? []);
  return {
    name,
    constants,
    starts,
    events: ordered,
    ...remarks,
    ...(rejectionNotes.length > 0 && { rejectionNotes }),
    doubts,
  };
}

export function unreadArguments(events: readonly RecordedEvent[]): Gap[] {
  const first = events.find(({ actions, args }) => actions.length === 0 && args[0]?.size);
  if (first === undefined) return [];
  const text = `${citation(first)}: arguments without an action are not compared`;
  return [gap('ignored-field', text, { next: 'Record the action with its arguments.' })];
}

/**
 * Reports the senders of received messages (`heardFrom`) that have no recording. These are gaps
 * rather than errors, because a process may send messages without recording.
 */
function unknownSenders(recordings: readonly Recording[], events: readonly RecordedEvent[]): Gap[] {
  const known = new Set([...recordings, ...events].map(({ process }) => process));
  return events.flatMap(({ file, line, heardFrom = {} }) => {
    const unrecorded = Object.keys(heardFrom).filter((name) => !known.has(name));
    for (const name of unrecorded) known.add(name);
    return unrecorded.map((name) =>
      gap(
        'coarse-times',
        `${file}:${line}: process ${name} has no recording, so its earlier events impose no order`,
        { next: `Pass the recording of ${name} too.` },
      ),
    );
  });
}

/**
 * Each recording may give some of the run's constants. Recordings that give the same one must
 * agree.
 */
function constantsOf(recordings: readonly Recording[]): Values {
  const table = new ValueTable();
  const constantsByName = new Map<string, { readonly value: TlaValue; readonly file: string }>();
  for (const { constants, file } of recordings) {
    for (const [name, value] of constants) {
      const earlier = constantsByName.get(name);
      if (earlier !== undefined && table.intern(earlier.value) !== table.intern(value)) {
        throw new UsageError(
          'constants',
          `${earlier.file} and ${file} belong to the same run but differ in the constant ${name}`,
          'Give each run a distinct `run` name.',
        );
      }
      constantsByName.set(name, { value, file });
    }
  }
  return new Map([...constantsByName].map(([name, { value }]) => [name, value]));
}

function byClock(a: RecordedEvent, b: RecordedEvent): number {
  if (a.clock !== b.clock) return a.clock - b.clock;
  return a.process < b.process ? -1 : a.process > b.process ? 1 : a.line - b.line;
}

/** Rejects two recordings of the same process, because they have no meaningful merge order. */
function assertDistinct(recordings: readonly Recording[]): void {
  for (const [i, second] of recordings.entries()) {
    const first = recordings.slice(0, i).find((each) => sharedProcess(each, second) !== undefined);
    if (first === undefined) continue;
    throw new UsageError(
      'one-process',
      `${first.file} and ${second.file} are both recordings of process ${sharedProcess(first, second)}`,
      'Give each process its own name, join the parts of one log into one file, or validate the files one by one.',
    );
  }
}
