/**
 * Decides when a leader resends entries to its members, and how many. It resends after a reconnect,
 * when a member has stopped making progress, and at once when a member has acknowledged one batch
 * but lacks more.
 *
 * Invariants:
 * - Missing entries are resent until the member has them.
 * - Each batch is bounded, however far behind the member is.
 * - The commit index is sent again once all members have the whole log. A member ignores a commit
 *   for a slot that it lacks, and there may be no later write to repeat it.
 */
import type { State } from '../../protocol/replication/state.ts';
import { commandSize } from './commandCodec.ts';

/** The members' replication progress. */
type ReplicationProgress = Pick<State, 'acked' | 'commit' | 'log' | 'group'>;

/** The limits of one batch for one member. */
const batchSlotsMax = 4_096;
const batchBytesMax = 4 << 20;
/** A member is allowed one tick to acknowledge this many missing bytes, up to a maximum. */
const bytesPerTick = 100 << 10;
const stalledTicksMax = 10;
/** The gap of a member that has not joined is unknown, so assume that it lacks this many slots. */
const assumedJoinSlots = 16;
/** How many lease durations a responsive member may go without accepting any entry. */
const stuckLeasesMax = 5;

/**
 * Whether a member has had enough ticks to acknowledge the entries that it lacks. A busy member
 * needs several ticks for large items. Resending on every tick would queue duplicates, ahead of
 * lease renewals, faster than the member can discard them.
 */
function isOverdue(log: State['log'], ackedSlots: number, ticks: number): boolean {
  if (ticks >= stalledTicksMax) return true;
  let slot = Math.max(log.base, ackedSlots > 0 ? ackedSlots : log.length - assumedJoinSlots);
  let bytesLeft = ticks * bytesPerTick;
  while (slot < log.length && bytesLeft >= 0) bytesLeft -= commandSize(log.at((slot += 1)));
  return bytesLeft >= 0;
}

export class Retransmitter {
  #mayHaveLostMessages = false;
  /** By member: ticks without progress since it was last found overdue. */
  readonly #stalledTicks = new Map<string, number>();
  readonly #previousAcked = new Map<string, number>();
  /** For each member that needs several batches, the last slot of the latest batch. */
  readonly #sentThrough = new Map<string, number>();
  /**
   * The members that have made no progress since a reconnect: the slots that each has acknowledged,
   * and since when it has been responsive while lacking entries.
   */
  readonly #stuckSinceReconnect = new Map<
    string,
    { readonly slots: number; sinceMs?: number | undefined }
  >();

  /** Called when messages sent so far may have been lost. */
  onPossibleMessageLoss(): void {
    this.#mayHaveLostMessages = true;
  }

  /**
   * Resends the commit index to a member that reports an older one. The member may have restarted,
   * or not have existed when it was sent, like a child group that waits for its parent to redo a
   * split.
   */
  resendCommitTo(member: string): void {
    this.#previousAcked.delete(member);
  }

  /** Whether to resend now. The leader calls this on every tick. */
  isDue({ acked, log, group }: ReplicationProgress): boolean {
    let [needsResend, changed, allCaughtUp] = [this.#mayHaveLostMessages, false, true];
    this.#mayHaveLostMessages = false;
    for (const member of group.members) {
      if (member === group.id) continue;
      const ackedSlots = acked[member] ?? 0;
      allCaughtUp &&= ackedSlots >= log.length;
      const hasMoved = ackedSlots !== this.#previousAcked.get(member);
      const ticks =
        hasMoved || ackedSlots >= log.length ? 0 : (this.#stalledTicks.get(member) ?? 0) + 1;
      const overdue = ticks > 0 && isOverdue(log, ackedSlots, ticks);
      changed ||= hasMoved;
      needsResend ||= overdue;
      this.#stalledTicks.set(member, overdue ? 0 : ticks);
      this.#previousAcked.set(member, ackedSlots);
    }
    return needsResend || (allCaughtUp && changed);
  }

  /**
   * Whether a member has lost entries that it acknowledged, for example because its disk did not
   * honour an fsync. Such a member grants leases but accepts nothing, and only an election
   * discovers its real log. Must be called before `isDue`.
   */
  hasStuckMember({ acked, held: leaseEndsMs, log, group }: State, nowMs: number): boolean {
    if (this.#mayHaveLostMessages)
      for (const [member, ackedSlots] of Object.entries(acked))
        if (ackedSlots > 0 && member !== group.id)
          this.#stuckSinceReconnect.set(member, { slots: ackedSlots });
    for (const [member, stall] of this.#stuckSinceReconnect) {
      if (acked[member] !== stall.slots) {
        this.#stuckSinceReconnect.delete(member);
        continue;
      }
      const couldProgress = stall.slots < log.length && (leaseEndsMs[member] ?? 0) > nowMs;
      stall.sinceMs = couldProgress ? (stall.sinceMs ?? nowMs) : undefined;
      if (nowMs - (stall.sinceMs ?? nowMs) <= stuckLeasesMax * group.leaseMs) continue;
      this.#stuckSinceReconnect.clear();
      return true;
    }
    return false;
  }

  /** Called on an acknowledgement. Returns whether the member is ready for its next batch. */
  needsNextBatch({ acked, log }: State, member: string): boolean {
    const through = this.#sentThrough.get(member);
    if (through === undefined || (acked[member] ?? 0) < through) return false;
    this.#sentThrough.delete(member);
    return through < log.length;
  }

  /**
   * Returns the number of slots to send to each member, sized for the member that is furthest
   * behind.
   */
  planBatch({ acked, log, group }: State): number {
    const ackedCounts = group.members
      .map((member) => acked[member] ?? 0)
      .filter((ackedSlots) => ackedSlots > 0);
    const first = Math.max(log.base, Math.min(log.length, ...ackedCounts));
    let [last, bytes] = [first, 0];
    while (last < log.length && last - first < batchSlotsMax && bytes < batchBytesMax) {
      last += 1;
      bytes += commandSize(log.at(last));
    }
    const batchSize = Math.max(1, last - first);
    this.#sentThrough.clear();
    for (const [member, ackedSlots] of Object.entries(acked)) {
      if (ackedSlots > 0 && ackedSlots + batchSize < log.length)
        this.#sentThrough.set(member, ackedSlots + batchSize);
    }
    return batchSize;
  }

  /** Whether every member has the whole log, and all of it is known to be chosen. */
  isIdle({ acked, commit, log, group }: ReplicationProgress): boolean {
    if (this.#mayHaveLostMessages || commit < log.length) return false;
    return group.members.every((member) => {
      return member === group.id || (acked[member] ?? 0) >= log.length;
    });
  }
}
