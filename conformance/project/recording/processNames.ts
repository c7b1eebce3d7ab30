/**
 * Tells whether two files record the same process. A header may name only a role, such as "worker",
 * and an event only a thread, such as "main". So a process is the same only if both names are.
 */
import type { Recording } from './recording.ts';

const processesByRecording = new WeakMap<Recording, ReadonlySet<string>>();

function processesOf(recording: Recording): ReadonlySet<string> {
  return processesByRecording.getOrInsertComputed(recording, () => {
    const named = recording.events.length === 0 ? [recording] : recording.events;
    return new Set(named.map(({ process }) => process));
  });
}

/** A process that both files record, if there is one. */
export function sharedProcess(a: Recording, b: Recording): string | undefined {
  if (a.process !== b.process) return undefined;
  return [...processesOf(a)].find((process) => processesOf(b).has(process));
}

/** A name that a mapping gives to every log says nothing, so each log is named after its file. */
export function withoutCommonName(mapped: readonly Recording[]): readonly Recording[] {
  const active = mapped.filter(({ events }) => events.length > 0);
  if (active.length < 2 || active.some(({ process }) => process !== active[0]!.process))
    return mapped;
  return mapped.map((each) => (each.run === undefined ? namedAfterFile(each) : each));
}

function namedAfterFile(recording: Recording): Recording {
  const { file, process } = recording;
  const events = recording.events.map((event) =>
    event.process === process ? { ...event, process: file } : event,
  );
  return { ...recording, process: file, events, isRenamed: true };
}
