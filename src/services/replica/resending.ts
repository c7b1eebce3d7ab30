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
import { sizeOf } from './commandCodec.ts';

/** The members' replication progress. */
type Held = Pick<State, 'acked' | 'commit' | 'log' | 'group'>;

/** The limits of one batch for one member. */
const slotsMax = 4_096;
const bytesMax = 4 << 20;
/** A member is allowed one tick to acknowledge this many missing bytes, up to a maximum. */
const bytesPerTick = 100 << 10;
const patienceTicksMax = 10;
/** The gap of a member that has not joined is unknown, so assume that it lacks this many slots. */
const joinSlots = 16;
/** How many lease durations a responsive member may go without accepting any entry. */
const inVainLeases = 5;

/**
 * Whether a member has had enough ticks to acknowledge what it lacks. A busy member needs several for large
 * items, and a copy on every tick would queue up, ahead of lease renewals, faster than it can discard them.
 */
function isOverdue(log: State['log'], held: number, ticks: number): boolean {
  if (ticks >= patienceTicksMax) return true;
  let slot = Math.max(log.base, held > 0 ? held : log.length - joinSlots);
  let bytesLeft = ticks * bytesPerTick;
  while (slot < log.length && bytesLeft >= 0) bytesLeft -= sizeOf(log.at((slot += 1)));
  return bytesLeft >= 0;
}

export class Resending {
  #lost = false;
  /** By member: ticks without progress since it was last found overdue. */
  readonly #stalledTicks = new Map<string, number>();
  readonly #heldBefore = new Map<string, number>();
  /** For each member that needs several batches, the last slot of the latest batch. */
  readonly #sentThrough = new Map<string, number>();
  /** The members that have made no progress since a reconnect, and since when they could have. */
  readonly #standing = new Map<string, { readonly slots: number; sinceMs?: number | undefined }>();

  /** Called when messages sent so far may have been lost. */
  mayHaveLost(): void {
    this.#lost = true;
  }

  /**
   * Resends the commit index to a member that reports an older one. The member may have restarted,
   * or not have existed when it was sent, like a child group that waits for its parent to redo a
   * split.
   */
  mayNotKnow(member: string): void {
    this.#heldBefore.delete(member);
  }

  /** Whether to resend now. The leader calls this on every tick. */
  isDue({ acked, log, group }: Held): boolean {
    let [stuck, changed, whole] = [this.#lost, false, true];
    this.#lost = false;
    for (const member of group.members) {
      if (member === group.id) continue;
      const held = acked[member] ?? 0;
      whole &&= held >= log.length;
      const hasMoved = held !== this.#heldBefore.get(member);
      const ticks = hasMoved || held >= log.length ? 0 : (this.#stalledTicks.get(member) ?? 0) + 1;
      const overdue = ticks > 0 && isOverdue(log, held, ticks);
      changed ||= hasMoved;
      stuck ||= overdue;
      this.#stalledTicks.set(member, overdue ? 0 : ticks);
      this.#heldBefore.set(member, held);
    }
    return stuck || (whole && changed);
  }

  /**
   * Whether a member has lost entries that it acknowledged, for example because its disk did not
   * honour an fsync. Such a member grants leases but accepts nothing, and only an election
   * discovers its real log. Must be called before `isDue`.
   */
  isInVain({ acked, held, log, group }: State, nowMs: number): boolean {
    if (this.#lost)
      for (const [member, slots] of Object.entries(acked))
        if (slots > 0 && member !== group.id) this.#standing.set(member, { slots });
    for (const [member, stands] of this.#standing) {
      if (acked[member] !== stands.slots) {
        this.#standing.delete(member);
        continue;
      }
      const could = stands.slots < log.length && (held[member] ?? 0) > nowMs;
      stands.sinceMs = could ? (stands.sinceMs ?? nowMs) : undefined;
      if (nowMs - (stands.sinceMs ?? nowMs) <= inVainLeases * group.leaseMs) continue;
      this.#standing.clear();
      return true;
    }
    return false;
  }

  /** Called on an acknowledgement. Returns whether the member is ready for its next batch. */
  continues({ acked, log }: State, member: string): boolean {
    const through = this.#sentThrough.get(member);
    if (through === undefined || (acked[member] ?? 0) < through) return false;
    this.#sentThrough.delete(member);
    return through < log.length;
  }

  /**
   * Returns the number of slots to send to each member, sized for the member that is furthest
   * behind.
   */
  slots({ acked, log, group }: State): number {
    const behind = group.members.map((member) => acked[member] ?? 0).filter((held) => held > 0);
    const first = Math.max(log.base, Math.min(log.length, ...behind));
    let [last, bytes] = [first, 0];
    while (last < log.length && last - first < slotsMax && bytes < bytesMax) {
      last += 1;
      bytes += sizeOf(log.at(last));
    }
    const slots = Math.max(1, last - first);
    this.#sentThrough.clear();
    for (const [member, held] of Object.entries(acked)) {
      if (held > 0 && held + slots < log.length) this.#sentThrough.set(member, held + slots);
    }
    return slots;
  }

  /** Whether every member has the whole log, and all of it is known to be chosen. */
  isIdle({ acked, commit, log, group }: Held): boolean {
    if (this.#lost || commit < log.length) return false;
    return group.members.every((member) => {
      return member === group.id || (acked[member] ?? 0) >= log.length;
    });
  }
}
