/**
 * Starts a member of a split's child that version 0.4 or earlier has displaced by a copy, if that copy
 * is no longer empty. This is `GiveWay` in specs/repair/EmptyCopy.tla.
 *
 * Such a copy may have been chosen as a member. It therefore gives way only if the group stays in its
 * first epoch without a leader, where the copy has no vote.
 */
import { giveWay } from '../../../protocol/emptyCopy.ts';
import { configuredGroupsMax } from '../../../storage/placement.ts';
import type { LoggedSplit } from '../../replica/items.ts';
import type { GroupMessage } from '../../replica/messageCodec.ts';
import type { Replica } from '../../replica/replica.ts';
import type { EmptyCopiesOptions } from './emptyCopies.ts';

/** By this time, a member that knows of a later epoch has told the copy or the other members. */
const stalledAfterMs = 5_000;

export interface StrandedCopiesOptions extends Pick<
  EmptyCopiesOptions,
  'storage' | 'replicas' | 'hasForgotten' | 'isOwnName' | 'send'
> {
  readonly replaceByMember: (copy: Replica, split: LoggedSplit, id: string) => void;
}

interface WatchedCopy {
  readonly replica: Replica;
  /** When a peer first asked for a leader, since one was last heard. */
  leaderlessSinceMs: number | undefined;
}

export class StrandedCopies {
  readonly #options: StrandedCopiesOptions;
  readonly #copies = new Map<number, WatchedCopy>();

  constructor(options: StrandedCopiesOptions) {
    this.#options = options;
  }

  /** Finds the copies that no other replica has preceded. Call it once the replicas have started. */
  load(): void {
    const { replicas, storage } = this.#options;
    for (const [group, replica] of replicas) {
      if (group > configuredGroupsMax && storage.historyOf(group) === 'copied')
        this.#copies.set(group, { replica, leaderlessSinceMs: undefined });
    }
  }

  observe(group: number, message: GroupMessage, node: string, nowMs: number): void {
    const copy = this.#copies.get(group);
    if (copy === undefined) return;
    const { replicas, hasForgotten, isOwnName, send, replaceByMember } = this.#options;
    if (replicas.get(group) !== copy.replica || copy.replica.stateWithoutLeases.epoch > 0) {
      this.#copies.delete(group);
    } else if (message.type === 'renew' || message.type === 'epoch') {
      copy.leaderlessSinceMs = undefined;
    } else if (message.type === 'question' || message.type === 'itemsRequest') {
      copy.leaderlessSinceMs ??= nowMs;
      send(node, group, { type: 'copyRequest', epoch: 0, chosenThrough: 0 });
    } else if (message.type === 'logTruncated') {
      const { epoch, opened: slot, members } = message.from;
      const member = epoch === 1 && slot > 0 ? members.find(isOwnName) : undefined;
      const isStalled = nowMs - (copy.leaderlessSinceMs ?? nowMs) >= stalledAfterMs;
      if (
        member !== undefined &&
        giveWay({ isStalled, hasForgotten: hasForgotten() }) !== undefined
      )
        replaceByMember(copy.replica, { group, members, slot }, member);
    }
  }
}
