/**
 * Tells replicas that missed a membership change about the new epoch and the log that precedes it,
 * and handles such announcements from other replicas.
 */
import type { EpochMessage, State } from '../../protocol/membership/state.ts';
import { actions } from './actions.ts';
import type { Act } from './actions.ts';
import type { CatchUp } from './copying/catchUp.ts';
import type { CopyAsk } from './messageCodec.ts';
import type { Outbox } from './outbox.ts';
import type { ReplicaOptions } from './replicaOptions.ts';

export interface EpochNewsOptions extends Pick<ReplicaOptions, 'sendTo'> {
  readonly state: () => State;
  readonly act: Act;
  readonly catchUp: CatchUp;
  readonly outbox: Outbox;
  /** Called when an epoch has started without this replica. */
  readonly leftOut: () => void;
}

export class EpochNews {
  readonly #o: EpochNewsOptions;

  constructor(o: EpochNewsOptions) {
    this.#o = o;
  }

  announce(node: string, start = this.#o.state().opened): void {
    const { act, outbox } = this.#o;
    outbox.answering(node, () => act('Announce', actions.Announce, { start }));
  }

  /**
   * Sends the next chunk of the log to a replica that is catching up. Also announces the epoch once
   * that replica has all slots before it.
   */
  handleCopyRequest(ask: CopyAsk, node: string): void {
    const piece = this.#o.catchUp.answer(ask, node);
    if (piece !== undefined) this.#o.sendTo(node, piece);
    const { epoch, opened } = this.#o.state();
    const have = ask.have + (piece?.type === 'copy' ? piece.entries.length : 0);
    if (ask.epoch < epoch && have >= opened) this.announce(node, opened);
  }

  install(message: EpochMessage, node: string): void {
    const { act, catchUp, leftOut } = this.#o;
    const { epoch, group } = this.#o.state();
    if (message.epoch <= epoch) return;
    if (!message.members.includes(group.id)) {
      // A replica in epoch 0 is waiting to join, and may become a member of a later epoch.
      if (epoch > 0) leftOut();
      return;
    }
    const whole = catchUp.completed(message);
    if (whole === undefined) catchUp.behind(node);
    else act('Install', actions.Install, { message: whole });
  }
}
