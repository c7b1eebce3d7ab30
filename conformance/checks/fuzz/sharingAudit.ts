/**
 * Notices memory that nodes share, which real machines cannot. It lets news travel without the
 * network, so that no fault can delay or lose it. Only a sample of messages and views is audited.
 */
import { isDeepStrictEqual } from 'node:util';
import { attempt } from '../../base/errors/attempt.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';

/** The first messages are all audited. The intervals are prime, to avoid a protocol's own period. */
const firstMessages = 200;
const messageInterval = 211;
const viewInterval = 23;

/** Returns undefined for a message that cannot be copied, such as one with a callback. */
function snapshot(message: unknown): unknown {
  return attempt(() => structuredClone(message));
}

export class SharingAudit {
  #messages = 0;
  #eventsInRun = 0;
  /** The audited messages of this run as they were sent, by id. */
  readonly #snapshots = new Map<number, unknown>();
  #hasMessageChanged = false;
  #hasViewChanged = false;

  startRun(): void {
    this.#snapshots.clear();
    this.#eventsInRun = 0;
  }

  noteSend(id: number, message: unknown): void {
    this.#messages += 1;
    if (this.#messages <= firstMessages || this.#messages % messageInterval === 0)
      this.#snapshots.set(id, snapshot(message));
  }

  noteDelivery(id: number, message: unknown): void {
    const sent = this.#snapshots.get(id);
    if (sent !== undefined) this.#hasMessageChanged ||= !isDeepStrictEqual(sent, snapshot(message));
  }

  /**
   * `isStale` takes the view of one node again. Whether it is called depends only on the
   * schedule, so that a run repeats exactly even if `view` has a side effect.
   */
  noteEvent(isStale: (turn: number) => boolean): void {
    this.#eventsInRun += 1;
    if (this.#eventsInRun % viewInterval === 0 && isStale(this.#eventsInRun / viewInterval))
      this.#hasViewChanged = true;
  }

  gaps(): Gap[] {
    return [
      this.#hasMessageChanged &&
        gap('shared-state', 'a message changed between its sending and its delivery', {
          name: 'message',
          next: 'Send a copy, for example with structuredClone, as a real transport does.',
        }),
      this.#hasViewChanged &&
        gap('shared-state', "a node's view changed although the node had no event", {
          name: 'view',
        }),
    ].filter((each) => each !== false);
  }
}
