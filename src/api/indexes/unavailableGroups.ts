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
export interface GroupOutage {
  isOver: boolean;
}

export class UnavailableGroups {
  readonly #items: Pick<ItemClient, 'groupOf'>;
  readonly #outages = new Map<number, GroupOutage>();

  constructor(items: Pick<ItemClient, 'groupOf'>) {
    this.#items = items;
  }

  get isEmpty(): boolean {
    return this.#outages.size === 0;
  }

  has(group: number): boolean {
    return this.#outages.has(group);
  }

  /** Returns undefined if the key's group is available. */
  outageFor(key: string): GroupOutage | undefined {
    return this.#outages.get(this.#items.groupOf(key));
  }

  markAvailable(group: number): void {
    const outage = this.#outages.get(group);
    if (outage !== undefined) outage.isOver = true;
    this.#outages.delete(group);
  }

  /**
   * Runs a call to the key's group, and records an outage if it gets no response. Throws
   * `Unavailable` immediately if the group is already known to be unavailable.
   */
  async callIfAvailable<T>(key: string, call: () => Promise<T>): Promise<T> {
    if (this.outageFor(key))
      throw new Unavailable(`group ${this.#items.groupOf(key)} is unavailable`);
    try {
      return await call();
    } catch (error) {
      // A deleted group has no feeder that would ever end its outage.
      if (isUnanswered(error) && !(error instanceof GroupGone))
        this.#outages.set(this.#items.groupOf(key), this.outageFor(key) ?? { isOver: false });
      throw error;
    }
  }
}
