// The files that a spec reads and writes. Each is read once, so it is constant during a search.

import fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import { EvaluationError, UnsupportedError } from '../errors.ts';
import { NotUtf8Error, readText } from '../../../base/io/utf8.ts';

export interface FileAccess {
  /** Where relative paths are looked up, in order. New files go into the first. */
  readonly folders: readonly [string, ...string[]];
  readonly allowWrites: boolean;
}

export class WriteDenied extends Error {}

export function linesOf(text: string): string[] {
  const lines = text.split(/\r\n?|\n/);
  return lines.at(-1) === '' ? lines.slice(0, -1) : lines;
}

export const badFile = {
  problem: { kind: 'input', next: 'Correct the file or its path.' },
} as const;

/**
 * Runs a file operation on regular files only, because opening a pipe or a device could block
 * forever.
 */
function withFile<T>(verb: string, path: string, use: () => T): T {
  try {
    if (fs.statSync(path, { throwIfNoEntry: false })?.isFile() === false)
      throw new Error('not a regular file');
    return use();
  } catch (error) {
    if (error instanceof NotUtf8Error)
      throw new EvaluationError(error.message, { problem: { kind: 'input', next: error.next } });
    throw new EvaluationError(`cannot ${verb} ${path}: ${(error as Error).message}`, badFile);
  }
}

export class DataFiles {
  /** The contents of the files read so far, by absolute path. Undefined for a missing file. */
  readonly texts = new Map<string, string | undefined>();
  /** The size of each written file without the spec's output. */
  readonly written = new Map<string, number>();
  readonly #lineCounts = new Map<string, number>();

  constructor(readonly access: FileAccess) {}

  #locate(name: string): string {
    const paths = this.access.folders.map((folder) => resolve(folder, name));
    return paths.find((path) => fs.existsSync(path)) ?? paths[0]!;
  }

  #load(path: string): string | undefined {
    if (!fs.existsSync(path)) return undefined;
    return withFile('read', path, () => readText(path));
  }

  read(name: string): string | undefined {
    const path = this.#locate(name);
    if (!this.texts.has(path)) this.texts.set(path, this.#load(path));
    return this.texts.get(path);
  }

  require(name: string): string {
    const text = this.read(name);
    if (text !== undefined) return text;
    const tried = new Set(this.access.folders.map((folder) => resolve(folder, name)));
    throw new EvaluationError(`cannot read ${[...tried].join(' or ')}: no such file`, badFile);
  }

  /** Unlike `read`, this reflects the spec's own writes. */
  lineCount(name: string): number {
    const count =
      this.#lineCounts.get(name) ?? linesOf(this.#load(this.#locate(name)) ?? '').length;
    this.#lineCounts.set(name, count);
    return count;
  }

  /** A second search would append the same lines again. */
  discardWrites(): void {
    for (const [path, size] of this.written) fs.truncateSync(path, size);
  }

  write(name: string, text: string, flag: 'w' | 'a'): void {
    if (!this.access.allowWrites)
      throw new WriteDenied(
        `The spec writes the file ${JSON.stringify(name)}, which needs --allow-writes.`,
      );
    const path = resolve(this.access.folders[0], name);
    // The compiled spec may have cached values that it derived from the old content.
    if (this.texts.has(this.#locate(name)))
      throw new UnsupportedError(`how to write ${name} after the spec has read it`);
    withFile('write', path, () => {
      fs.mkdirSync(dirname(path), { recursive: true });
      if (flag === 'w' || !fs.existsSync(path)) this.written.set(path, 0);
      else if (!this.written.has(path)) this.written.set(path, fs.statSync(path).size);
      fs.writeFileSync(path, text, { flag });
    });
    this.#lineCounts.clear();
  }
}
