/** Finds transcripts and the files that they start from. */
import { readdirSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Transcript } from './format.ts';

export const casesFolder = join(import.meta.dirname, '../cases');

const isTranscript = (path: string): boolean => path.endsWith('.transcript');

function filesUnder(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => statSync(join(folder, name)).isFile())
    .sort();
}

/** `path` is a transcript, or a folder at any depth above some. */
export function transcriptsUnder(path: string): string[] {
  if (isTranscript(path)) return [path];
  return filesUnder(path)
    .filter(isTranscript)
    .map((name) => join(path, name));
}

/** Maps the name of each input in the working directory to its source. */
export function inputsOf(path: string, { uses }: Transcript): Map<string, string> {
  const inputs = new Map<string, string>();
  for (const used of [...uses, '.']) {
    const folder = resolve(dirname(path), used);
    for (const name of filesUnder(folder))
      if (!isTranscript(name)) inputs.set(name, join(folder, name));
  }
  return inputs;
}
