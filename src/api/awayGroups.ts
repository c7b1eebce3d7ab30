/**
 * The groups that have left the feeders of an endpoint without an answer. What must hold: nobody waits for
 * such a group again, but its own feeder, who finds out when it is back.
 */
import { GroupGone, OutcomeUnknown, Unavailable } from '../services/requests/client.ts';
import type { ItemClient } from '../services/requests/itemClient.ts';

export const isUnanswered = (error: unknown): boolean =>
  error instanceof Unavailable || error instanceof OutcomeUnknown;

export class AwayGroups {
  /** How often one has come back: what was passed over before is worth another look then. */
  returns = 0;
  readonly #items: Pick<ItemClient, 'groupOf'>;
  readonly #groups = new Set<number>();

  constructor(items: Pick<ItemClient, 'groupOf'>) {
    this.#items = items;
  }

  get isEmpty(): boolean {
    return this.#groups.size === 0;
  }

  has(group: number): boolean {
    return this.#groups.has(group);
  }

  hasKey(key: string): boolean {
    return this.has(this.#items.groupOf(key));
  }

  delete(group: number): void {
    if (this.#groups.delete(group)) this.returns += 1;
  }

  /** Throws `Unavailable` at once where the group of the key is away. */
  async ask<T>(key: string, call: () => Promise<T>): Promise<T> {
    if (this.hasKey(key)) throw new Unavailable(`group ${this.#items.groupOf(key)} is away`);
    try {
      return await call();
    } catch (error) {
      // One that is gone has no feeder any more.
      if (isUnanswered(error) && !(error instanceof GroupGone))
        this.#groups.add(this.#items.groupOf(key));
      throw error;
    }
  }
}
