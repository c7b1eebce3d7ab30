import { isSecondRegionRunning } from '../secondRegion.ts';

/**
 * Wraps methods for the duration of one simulation run, and collects the violations that the
 * wrappers find. The wrappers do not see the calls of a second region.
 */
export class Spies {
  /** The first violation. */
  failure: string | undefined;
  /** How often each check has run, by its name. */
  readonly counts: Record<string, number> = {};
  readonly #undoCallbacks: (() => void)[] = [];

  wrap<T, K extends keyof T>(owner: T, name: K, wrapper: (original: T[K]) => T[K]): void {
    const original = owner[name];
    const wrapped = wrapper(original);
    owner[name] = function (this: unknown, ...args: unknown[]): unknown {
      const method = isSecondRegionRunning() ? original : wrapped;
      return Reflect.apply(method as (...args: unknown[]) => unknown, this, args);
    } as T[K];
    this.#undoCallbacks.push(() => (owner[name] = original));
  }

  report(check: string, violation: string | undefined): void {
    this.counts[check] = (this.counts[check] ?? 0) + 1;
    this.failure ??= violation;
  }

  restore(): void {
    for (const restore of this.#undoCallbacks.splice(0).reverse()) restore();
  }
}
