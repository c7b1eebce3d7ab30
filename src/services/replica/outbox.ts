/**
 * Sends a replica's protocol messages. They normally go to the recipients that the protocol names,
 * without the log entries that those already hold. A reply can instead be directed to one node.
 */
import type { EpochMessage } from '../../protocol/membership/state.ts';
import type { Message } from '../../protocol/replication/state.ts';
import type { ReplicaOptions } from './replicaOptions.ts';
import type { SharedLog } from './sharedLog.ts';

export class Outbox {
  readonly #o: Pick<ReplicaOptions, 'send' | 'sendTo'>;
  readonly #shared: SharedLog;
  #asker: string | undefined;

  constructor(o: Pick<ReplicaOptions, 'send' | 'sendTo'>, shared: SharedLog) {
    this.#o = o;
    this.#shared = shared;
  }

  send(to: readonly string[], message: Message | EpochMessage): void {
    if (this.#asker !== undefined) this.#o.sendTo(this.#asker, message);
    else if (to.length > 0) for (const each of this.#shared.sent(message)) this.#o.send(to, each);
  }

  /** Runs `act`, and sends all messages that it produces to `node` only. */
  answering(node: string, act: () => void): void {
    this.#asker = node;
    act();
    this.#asker = undefined;
  }
}
