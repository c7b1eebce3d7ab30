/**
 * The groups that have left the feeders of an endpoint without an answer. What must hold: nobody waits for
 * such a group again, but its own feeder, who finds out when it is back.
 */
import { GroupGone, isUnanswered, Unavailable } from '../../services/requests/requestErrors.ts';
import type { ItemClient } from '../../services/requests/itemClient.ts';

/** Of one group: once it is over, what was passed over for it is worth another look. */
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

  /** Undefined: the group of the key is there. */
  absenceAt(key: string): Absence | undefined {
    return this.#groups.get(this.#items.groupOf(key));
  }

  delete(group: number): void {
    const absence = this.#groups.get(group);
    if (absence !== undefined) absence.isOver = true;
    this.#groups.delete(group);
  }

  /** Throws `Unavailable` at once where the group of the key is away. */
  async ask<T>(key: string, call: () => Promise<T>): Promise<T> {
    if (this.absenceAt(key))
      throw new Unavailable(`group ${this.#items.groupOf(key)} is unavailable`);
    try {
      return await call();
    } catch (error) {
      // One that is gone has no feeder any more.
      if (isUnanswered(error) && !(error instanceof GroupGone))
        this.#groups.set(this.#items.groupOf(key), this.absenceAt(key) ?? { isOver: false });
      throw error;
    }
  }
}
