import type { StoreHost } from '../../runtime/storeHost.ts';

/**
 * One import of a binding or a config, with the work that its modules began and the instances that they
 * serve. It keeps a refusal that no running instance can report.
 */
export class LoadedCode {
  isLoading = false;
  /** Whether the code is known to have a scratch database. */
  isDeclared = false;
  /** The first refusal. */
  error: Error | undefined;
  onFail: ((error: Error) => void) | undefined;
  #latest: StoreHost | undefined;
  #mayHaveScratch: boolean | undefined;
  readonly #unguarded = new Set<string>();
  readonly #searchSources: (() => boolean) | undefined;

  /** `searchSources` is called only if its answer matters. It is absent if no import is known. */
  constructor(searchSources?: () => boolean) {
    this.#searchSources = searchSources;
  }

  /** Whether its source files name `scratchDatabase`, which is known before they run. */
  get mayHaveScratch(): boolean {
    return (this.#mayHaveScratch ??= this.#searchSources?.() ?? false);
  }

  get isGuarded(): boolean {
    return this.isDeclared || (this.isLoading && this.mayHaveScratch);
  }

  get isServingActions(): boolean {
    return this.#latest?.isServingActions === true;
  }

  addInstance(host: StoreHost): void {
    this.#latest = host;
    this.#noteGap();
  }

  /** A later run of the same code keeps only the refusals that come after this one. */
  endRun(): Error | undefined {
    const { error } = this;
    this.error = undefined;
    return error;
  }

  fail(error: Error): void {
    this.error ??= error;
    this.#latest?.fail(this.error);
    this.onFail?.(this.error);
  }

  /** `what` may reach another database unseen. */
  noteUnguarded(what: string): void {
    this.#unguarded.add(what);
    this.#noteGap();
  }

  #noteGap(): void {
    if (this.#unguarded.size === 0) return;
    const text = `statements may have bypassed the scratch database and the search, since Bisim cannot fully guard ${[...this.#unguarded].join(', or ')}`;
    this.#latest?.noteGap({ id: 'unguarded-connection', text });
  }
}
