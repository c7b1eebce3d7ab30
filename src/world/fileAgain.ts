/**
 * What files say, read again when they were replaced. What must hold: ones that cannot be used leave the
 * last good ones in force, are told of, and are looked at again.
 */
import { readFileSync, statSync } from 'node:fs';
import type { Timer } from './clock.ts';

/** Between two looks whether a file was replaced. */
export const lookMs = 5_000;

/** As often as files are looked at. It keeps no process from ending. */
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

  /** `read` throws where it cannot use them; here that is told to whoever makes this, later by `warn`. */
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

  /** Why what is in force is not what the files say now; undefined: it is. */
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
      // They may be written just now: the next look reads them again.
      const paths = this.#paths.join(' with ');
      const why = `${paths} cannot be used, so the previous contents stay in effect: ${(error as Error).message}`;
      if (why !== this.#unusable) this.#warn?.(why);
      this.#unusable = why;
    }
  }
}
