/** The history that clients have seen on a path of the code. Equal histories are one object, and are judged once. */
import { inspect } from 'node:util';
import { historyOf, type HistoryEvent } from '../../../project/binding/operation.ts';
import { checkRunHistory } from '../../linearize/historyView.ts';

export class ClientHistory {
  readonly id: number;
  readonly events: readonly HistoryEvent[];
  readonly isViolation: boolean;
  /** By the text of the added events. */
  readonly #extensions = new Map<string, ClientHistory>();
  readonly #nextId: () => number;

  static empty(): ClientHistory {
    let count = 0;
    return new ClientHistory([], false, () => count++);
  }

  private constructor(events: readonly HistoryEvent[], isViolation: boolean, nextId: () => number) {
    this.id = nextId();
    this.events = events;
    this.isViolation = isViolation;
    this.#nextId = nextId;
  }

  /** Throws `HistoryError` if the events are malformed, as when a call returns twice. */
  followedBy(added: readonly HistoryEvent[]): ClientHistory {
    if (added.length === 0) return this;
    const unabridged = { depth: null, maxArrayLength: null, maxStringLength: null };
    const key = inspect(added, { ...unabridged, sorted: true });
    return this.#extensions.getOrInsertComputed(key, () => {
      const events = [...this.events, ...added];
      const operations = historyOf(events);
      // A call that has not returned may have no effect, so it changes no verdict.
      const isViolation = added.some(({ type }) => type === 'return')
        ? checkRunHistory(operations).verdict === 'violation'
        : this.isViolation;
      return new ClientHistory(events, isViolation, this.#nextId);
    });
  }
}
