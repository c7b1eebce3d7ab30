/**
 * Caches a value that is parsed from files, and reloads it when they change.
 *
 * Invariant: If the new contents are unusable, the last good value stays in effect, the problem is
 * reported, and the files are checked again later.
 */
import { readFileSync, statSync } from 'node:fs';
import type { Timer } from './clock.ts';

/** The interval between checks for changed files. */
export const lookMs = 5_000;

/** Calls `run` at the polling interval. The timer does not keep the process alive. */
export function everyLook(run: () => void): Timer {
  const timer = setInterval(run, lookMs).unref();
  return { cancel: () => clearInterval(timer) };
}

export type Warn = (message: string) => void;

export class FileAgain<T> {
  readonly #paths: readonly string[];
  readonly #read: (texts: readonly string[], last?: T) => T;
  readonly #warn: Warn | undefined;
  #value: T;
  #unusable: string | undefined;
  #changedMs: string;
  #lookedMs = performance.now();

  /**
   * `read` throws if the contents are unusable. The first such error is thrown by the constructor,
   * and later ones are passed to `warn`.
   */
  constructor(
    paths: readonly string[],
    read: (texts: readonly string[], last?: T) => T,
    warn?: Warn,
  ) {
    this.#paths = paths;
    this.#read = read;
    this.#warn = warn;
    this.#changedMs = this.#changed();
    this.#value = read(this.#texts());
  }

  #changed(): string {
    return this.#paths.map((path) => statSync(path).mtimeMs).join();
  }

  #texts(): readonly string[] {
    return this.#paths.map((path) => readFileSync(path, 'utf8'));
  }

  get current(): T {
    this.#look();
    return this.#value;
  }

  /** The reason why the files' current contents are not in effect, or undefined if they are. */
  get unusable(): string | undefined {
    this.#look();
    return this.#unusable;
  }

  #look(): void {
    const nowMs = performance.now();
    if (nowMs - this.#lookedMs < lookMs) return;
    this.#lookedMs = nowMs;
    try {
      const changedMs = this.#changed();
      if (changedMs !== this.#changedMs) this.#value = this.#read(this.#texts(), this.#value);
      this.#changedMs = changedMs;
      this.#unusable = undefined;
    } catch (error) {
      // The files may be in the middle of an update, so the next poll reads them again.
      const paths = this.#paths.join(' with ');
      const why = `${paths} cannot be used, so the previous contents stay in effect: ${(error as Error).message}`;
      if (why !== this.#unusable) this.#warn?.(why);
      this.#unusable = why;
    }
  }
}
