/**
 * When a leader sends again what its members seem to lack, and how much of it: after a link was made
 * anew, where a member has not come further since the last look, and at once where one has taken all
 * that was sent again and lacks more. What must hold: a member that lacks something is sent it again
 * until it has it; what is sent at a time is bounded, however much a member lacks. A commit that was
 * told to a member before it had the slot is lost on it: it is told once more when all members have
 * come to the end of the log, since no later write may do it.
 */
import type { State } from '../../protocol/replication/state.ts';
import { sizeOf } from './commandCodec.ts';

/** How far the members are. */
type Held = Pick<State, 'acked' | 'commit' | 'log' | 'group'>;

/** To one member at a time. */
const slotsMax = 4_096;
const bytesMax = 4 << 20;
/** A member is given one tick for each so many bytes that it lacks, up to a limit. */
const bytesPerTick = 100 << 10;
const patienceTicksMax = 10;
/** What a member that has not joined lacks is unknown, and is estimated by this many of the last slots. */
const joinSlots = 16;
/** For so many leases a member that answers may take nothing. */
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
  /** Of the members that lack much: what the last sending ends with. */
  readonly #sentThrough = new Map<string, number>();
  /** Of the members that have taken nothing since a link was made anew: since when they could have. */
  readonly #standing = new Map<string, { readonly slots: number; sinceMs?: number | undefined }>();

  /** What was sent to others until now may not have come. */
  mayHaveLost(): void {
    this.#lost = true;
  }

  /**
   * A member has not kept all that is chosen. It may have begun anew after it was told, or not have been there to hear
   * it, as a child that waits for its parent to split again: it is told once more.
   */
  mayNotKnow(member: string): void {
    this.#heldBefore.delete(member);
  }

  /** Asked at every tick of one that leads. */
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
   * Whether a member came back with less than it had acknowledged, as from a disk that only said it had synced: it
   * grants leases, and takes nothing. Only an election finds out what it has. Asked before `isDue`.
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

  /** A member has told how far it is: whether it waits for more of what it lacks. */
  continues({ acked, log }: State, member: string): boolean {
    const through = this.#sentThrough.get(member);
    if (through === undefined || (acked[member] ?? 0) < through) return false;
    this.#sentThrough.delete(member);
    return through < log.length;
  }

  /** How many slots each member is sent: as many as the one that lacks most can be sent. */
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

  /** All members hold all there is, and all of it is known to be chosen. */
  isIdle({ acked, commit, log, group }: Held): boolean {
    if (this.#lost || commit < log.length) return false;
    return group.members.every((member) => {
      return member === group.id || (acked[member] ?? 0) >= log.length;
    });
  }
}
