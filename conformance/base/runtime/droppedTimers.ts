/**
 * Finds the timers that belong to a module rather than to an instance, such as one that clears a
 * cached clock. The end of an instance drops its timers, but the module believes that its timer is
 * still pending, and never sets it again. That is the sign: a timer of an instance is set again by
 * later instances. Timers are identified by the source text of their callbacks.
 */

export interface PendingTimer {
  readonly source: string;
  readonly callback: () => void;
  readonly delayMs: number;
  readonly repeats: boolean;
}

interface Dropped {
  timers: readonly PendingTimer[];
  /** The number of the instance that dropped them. */
  readonly instance: number;
  isSuspect: boolean;
}

export class DroppedTimers {
  /** The sources of the timers that fire when the next instance starts. */
  readonly carriedSources: Set<string> = new Set();
  readonly #bySource = new Map<string, Dropped>();
  #instances = 0;

  noteSet(source: string): void {
    const dropped = this.#bySource.get(source);
    if (dropped !== undefined) dropped.isSuspect = false;
  }

  /** Call this at the end of every instance. */
  noteDropped(timers: readonly PendingTimer[]): void {
    this.#instances += 1;
    for (const source of new Set(timers.map((timer) => timer.source))) {
      this.#bySource.set(source, {
        timers: timers.filter((timer) => timer.source === source),
        instance: this.#instances,
        isSuspect: !this.#bySource.has(source),
      });
    }
  }

  /** Returns, only once, the sources that one instance dropped and no later one set. */
  takeSuspects(): string[] {
    const suspects = [...this.#bySource].filter(
      ([, { isSuspect, instance }]) => isSuspect && instance < this.#instances,
    );
    for (const [, dropped] of suspects) dropped.isSuspect = false;
    return suspects.map(([source]) => source);
  }

  /** Returns the timers that a new instance must fire. */
  takeCarried(): PendingTimer[] {
    return [...this.carriedSources].flatMap((source) => {
      const dropped = this.#bySource.get(source)!;
      const { timers } = dropped;
      dropped.timers = [];
      return timers;
    });
  }
}
