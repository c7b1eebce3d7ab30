/**
 * Retains the log for a storage replica that a log replica has replaced, so that its node can catch
 * up from its existing items when it returns.
 *
 * Invariants: The retained log is bounded in time and size. Retention ends soon after the node
 * becomes reachable.
 */
import type { State } from '../../../protocol/membership/state.ts';
import { sizeOf } from '../commandCodec.ts';
import type { Limits } from '../limits.ts';

/** How long a node may take to restart before its items are copied to another node. */
export const returnMs = 120_000;
/**
 * Time for the healer to notice that the node has returned. The node's catch-up then retains the
 * log.
 */
const resumeMs = 10_000;
/** The retained log is at most this many times the truncation threshold. */
export const cutsRetained = 16;

export interface AbsenceOptions {
  readonly state: () => Pick<State, 'log' | 'commit'>;
  readonly nowMs: () => number;
  readonly reaches: () => boolean;
  readonly limits: Pick<Limits, 'cutSlots' | 'cutBytes'>;
  /** The absent replica durably knows at least this many slots to be chosen. */
  readonly kept: number;
}

/** Returns the storage replica that a log replica replaces in the next epoch, if there is one. */
export function replacedByLog(
  before: Pick<State['group'], 'storage'>,
  after: Pick<State['group'], 'members' | 'storage'>,
): string | undefined {
  if (after.storage.length >= before.storage.length) return undefined;
  return before.storage.find((replica) => !after.members.includes(replica));
}

export class Absence {
  readonly #o: AbsenceOptions;
  readonly #beganMs: number;
  #unreachableMs: number;
  #measured: number;
  #bytes = 0;
  #isOver = false;

  constructor(o: AbsenceOptions) {
    this.#o = o;
    this.#beganMs = this.#unreachableMs = o.nowMs();
    this.#measured = o.state().commit;
  }

  /** The slots after this one must be retained. Infinity once retention has ended. */
  get held(): number {
    this.#isOver ||= this.#hasExpired() || this.#isTooLong();
    return this.#isOver ? Infinity : this.#o.kept;
  }

  #hasExpired(): boolean {
    const nowMs = this.#o.nowMs();
    if (!this.#o.reaches()) this.#unreachableMs = nowMs;
    return nowMs > Math.min(this.#beganMs + returnMs, this.#unreachableMs) + resumeMs;
  }

  #isTooLong(): boolean {
    const { state, limits, kept } = this.#o;
    const { log, commit } = state();
    for (const command of log.slice(this.#measured + 1, commit)) this.#bytes += sizeOf(command);
    this.#measured = commit;
    return (
      commit - kept > cutsRetained * limits.cutSlots || this.#bytes > cutsRetained * limits.cutBytes
    );
  }
}
