/** Finds the files of a run that lie beside those given, as after a glob that is too narrow. */
import { readdirSync } from 'node:fs';
import { dirname, extname, join, resolve } from 'node:path';
import { attempt } from '../../base/errors/attempt.ts';
import { readHead } from '../../base/io/readHead.ts';
import { isObject } from '../../base/collections/isObject.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import { previewText } from '../../base/io/utf8.ts';
import type { Recording } from './recording.ts';

/** Bounds the time spent in each folder. */
const filesMax = 1_000;
const headerBytesMax = 4_096;

/** The fields of one of the first lines of a file. */
function fieldsOfLine(path: string, index: number): Record<string, unknown> {
  const line = previewText(readHead(path, headerBytesMax)).split('\n')[index] ?? '';
  const json: unknown = JSON.parse(line);
  return isObject(json) ? json : {};
}

/** Whether a file starts with a process that `recording` has, by the rule of `sharedProcess`. */
function startsWithProcessOf(recording: Recording, path: string, inHeader: unknown): boolean {
  if (recording.process !== inHeader) return false;
  // The files were not asked for, so one that cannot be read is no error.
  const { process } = attempt(() => fieldsOfLine(path, 1)) ?? {};
  return process === undefined || recording.events.some((each) => each.process === process);
}

/** The files of the recordings are relative to `from`. */
export function omittedFileGaps(recordings: readonly Recording[], from: string): Gap[] {
  const named = recordings.filter(({ run }) => run !== undefined);
  const given = new Set(recordings.map(({ file }) => resolve(from, file)));
  const extensions = new Set(named.map(({ file }) => extname(file)));
  const others = [...new Set(named.map(({ file }) => dirname(file)))].flatMap((folder) =>
    (attempt(() => readdirSync(resolve(from, folder), { withFileTypes: true })) ?? [])
      .filter((entry) => entry.isFile() && extensions.has(extname(entry.name)))
      .map(({ name }) => join(folder, name))
      .filter((file) => !given.has(resolve(from, file)))
      .slice(0, filesMax),
  );
  return others.flatMap((file) => {
    const path = resolve(from, file);
    const { bisim, run, process } = attempt(() => fieldsOfLine(path, 0)) ?? {};
    const ofRun = named.filter((each) => bisim === 'trace' && each.run === run);
    // Another file of a process that was given is a copy, or comes from an earlier run.
    if (ofRun.length === 0 || ofRun.some((each) => startsWithProcessOf(each, path, process)))
      return [];
    const text = `${file} records another process of the run ${ofRun[0]!.run}, but was not given`;
    const next = `Pass ${file} too. If it is of another run, give each run its own name.`;
    return [gap('separate-files', text, { next, location: { file, line: 1 } })];
  });
}
