/**
 * Caches a value that is parsed from files, and reloads it when they change.
 *
 * Invariant: If the new contents are unusable, the last good value stays in effect, the problem is
 * reported, and the files are checked again later.
 */
import { readFileSync, statSync } from 'node:fs';
import type { Timer } from './clock.ts';
import { decodeFile } from './utf8.ts';

/** The interval between checks for changed files. */
export const filePollMs = 5_000;

/** Calls `run` at the polling interval. The timer does not keep the process alive. */
export function everyFilePoll(run: () => void): Timer {
  const timer = setInterval(run, filePollMs).unref();
  return { cancel: () => clearInterval(timer) };
}

export type Warn = (message: string) => void;

export class ReloadingFile<T> {
  readonly #paths: readonly string[];
  readonly #parse: (texts: readonly string[], previous?: T) => T;
  readonly #warn: Warn | undefined;
  #value: T;
  #loadError: string | undefined;
  #modifiedTimes: string;
  #lastPollMs = performance.now();

  /**
   * `parse` throws if the contents are unusable. The first such error is thrown by the constructor,
   * and later ones are passed to `warn`.
   */
  constructor(
    paths: readonly string[],
    parse: (texts: readonly string[], previous?: T) => T,
    warn?: Warn,
  ) {
    this.#paths = paths;
    this.#parse = parse;
    this.#warn = warn;
    this.#modifiedTimes = this.#readModifiedTimes();
    this.#value = parse(this.#readTexts());
  }

  #readModifiedTimes(): string {
    return this.#paths.map((path) => statSync(path).mtimeMs).join();
  }

  #readTexts(): readonly string[] {
    return this.#paths.map((path) => decodeFile(readFileSync(path), path));
  }

  get current(): T {
    this.#poll();
    return this.#value;
  }

  /** The reason why the files' current contents are not in effect, or undefined if they are. */
  get unusable(): string | undefined {
    this.#poll();
    return this.#loadError;
  }

  #poll(): void {
    const nowMs = performance.now();
    if (nowMs - this.#lastPollMs < filePollMs) return;
    this.#lastPollMs = nowMs;
    try {
      const modifiedTimes = this.#readModifiedTimes();
      if (modifiedTimes !== this.#modifiedTimes)
        this.#value = this.#parse(this.#readTexts(), this.#value);
      this.#modifiedTimes = modifiedTimes;
      this.#loadError = undefined;
    } catch (error) {
      // The files may be in the middle of an update, so the next poll reads them again.
      const paths = this.#paths.join(' with ');
      const message = `${paths} cannot be used, so the previous contents stay in effect: ${(error as Error).message}`;
      if (message !== this.#loadError) this.#warn?.(message);
      this.#loadError = message;
    }
  }
}
