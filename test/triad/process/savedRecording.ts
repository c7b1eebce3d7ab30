/**
 * Saved recordings of real processes, one in each version of the recording format. Both come from
 * the same scenario, which uses a DynamoDB table and a plain key: some requests, a split, a crash
 * of the leader, its replacement by a log replica, and its return. The requests (conditional puts,
 * failed conditions, a transaction, reads) are repeated in each phase, with values that begin with
 * `before`, `during`, `after` and `healed`.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { onTestFinished } from 'vitest';

export const savedRecordings = {
  /** Written by release 8e5fea97. */
  version1: join(import.meta.dirname, '../../released/recording'),
  version2: join(import.meta.dirname, 'recording'),
};

/** Unpacks a recording into a folder that is removed after the test. `edit` maps the lines of a file. */
export function unpackRecording(
  saved: string,
  edit: (lines: string[], name: string) => string[] = (lines) => lines,
): string {
  const folder = mkdtempSync(join(tmpdir(), 'triad-recording-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const file of readdirSync(saved)) {
    const name = basename(file, '.gz');
    const text = gunzipSync(readFileSync(join(saved, file))).toString();
    writeFileSync(join(folder, name), `${edit(text.trimEnd().split('\n'), name).join('\n')}\n`);
  }
  return folder;
}
