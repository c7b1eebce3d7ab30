/**
 * Tells replicas that missed a membership change about the new epoch and the log that precedes it,
 * and handles such announcements from other replicas. The state's `opened` is the slot at which the
 * current epoch started.
 */
import type { EpochMessage, State } from '../../protocol/membership/state.ts';
import { actions } from './actions.ts';
import type { RunAction } from './actions.ts';
import type { CatchUp } from './copying/catchUp.ts';
import type { CopyRequest } from './messageCodec.ts';
import type { Outbox } from './outbox.ts';
import type { ReplicaOptions } from './replicaOptions.ts';

export interface EpochAnnouncerOptions extends Pick<ReplicaOptions, 'sendTo'> {
  readonly state: () => State;
  readonly act: RunAction;
  readonly catchUp: CatchUp;
  readonly outbox: Outbox;
  /** Called when an epoch has started without this replica. */
  readonly onExcluded: () => void;
}

export class EpochAnnouncer {
  readonly #options: EpochAnnouncerOptions;

  constructor(options: EpochAnnouncerOptions) {
    this.#options = options;
  }

  announce(node: string, start = this.#options.state().opened): void {
    const { act, outbox } = this.#options;
    outbox.replyTo(node, () => act('Announce', actions.Announce, { start }));
  }

  /**
   * Sends the next chunk of the log to a replica that is catching up. Also announces the epoch once
   * that replica has all slots before it.
   */
  handleCopyRequest(request: CopyRequest, node: string): void {
    const chunk = this.#options.catchUp.answer(request, node);
    if (chunk !== undefined) this.#options.sendTo(node, chunk);
    const { epoch, opened } = this.#options.state();
    const copiedThrough =
      request.chosenThrough + (chunk?.type === 'copy' ? chunk.entries.length : 0);
    if (request.epoch < epoch && copiedThrough >= opened) this.announce(node, opened);
  }

  install(message: EpochMessage, node: string): void {
    const { act, catchUp, onExcluded } = this.#options;
    const { epoch, group } = this.#options.state();
    if (message.epoch <= epoch) return;
    if (!message.members.includes(group.id)) {
      // A replica in epoch 0 is waiting to join, and may become a member of a later epoch.
      if (epoch > 0) onExcluded();
      return;
    }
    const complete = catchUp.completeMessage(message);
    if (complete === undefined) catchUp.onPeerAhead(node);
    else act('Install', actions.Install, { message: complete });
  }
}
