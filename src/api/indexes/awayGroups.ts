/**
 * Tracks the groups that have failed to respond to an endpoint's index feeders, the loops that
 * propagate writes to global indexes.
 *
 * Invariant: only an unavailable group's own feeder waits for it, and so detects its recovery. All
 * other calls to it fail immediately.
 */
import { GroupGone, isUnanswered, Unavailable } from '../../services/requests/requestErrors.ts';
import type { ItemClient } from '../../services/requests/itemClient.ts';

/**
 * An outage of one group. Once it is over, the index updates that were skipped because of it should
 * be retried.
 */
export interface Absence {
  isOver: boolean;
}

export class AwayGroups {
  readonly #items: Pick<ItemClient, 'groupOf'>;
  readonly #groups = new Map<number, Absence>();

  constructor(items: Pick<ItemClient, 'groupOf'>) {
    this.#items = items;
  }

  get isEmpty(): boolean {
    return this.#groups.size === 0;
  }

  has(group: number): boolean {
    return this.#groups.has(group);
  }

  /** Returns undefined if the key's group is available. */
  absenceAt(key: string): Absence | undefined {
    return this.#groups.get(this.#items.groupOf(key));
  }

  delete(group: number): void {
    const absence = this.#groups.get(group);
    if (absence !== undefined) absence.isOver = true;
    this.#groups.delete(group);
  }

  /**
   * Runs a call to the key's group, and records an outage if it gets no response. Throws
   * `Unavailable` immediately if the group is already known to be unavailable.
   */
  async ask<T>(key: string, call: () => Promise<T>): Promise<T> {
    if (this.absenceAt(key))
      throw new Unavailable(`group ${this.#items.groupOf(key)} is unavailable`);
    try {
      return await call();
    } catch (error) {
      // A deleted group has no feeder that would ever end its outage.
      if (isUnanswered(error) && !(error instanceof GroupGone))
        this.#groups.set(this.#items.groupOf(key), this.absenceAt(key) ?? { isOver: false });
      throw error;
    }
  }
}
