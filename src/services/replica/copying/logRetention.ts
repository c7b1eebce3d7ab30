/**
 * Retains the log for a storage replica that a log replica has replaced, so that its node can catch
 * up from its existing items when it returns.
 *
 * Invariants: The retained log is bounded in time and size. Retention ends soon after the node
 * becomes reachable.
 */
import type { State } from '../../../protocol/membership/state.ts';
import { commandSize } from '../commandCodec.ts';
import type { Limits } from '../limits.ts';

/** How long a node may take to restart before its items are copied to another node. */
export const restartGraceMs = 120_000;
/**
 * Time for the healer to notice that the node has returned. The node's catch-up then retains the
 * log.
 */
const resumeGraceMs = 10_000;
/** The retained log is at most this many times the truncation threshold. */
export const retentionFactor = 16;

export interface LogRetentionOptions {
  readonly state: () => Pick<State, 'log' | 'commit'>;
  readonly nowMs: () => number;
  readonly isReachable: () => boolean;
  readonly limits: Pick<Limits, 'truncateAfterSlots' | 'truncateAfterBytes'>;
  /** The absent replica durably knows at least this many slots to be chosen. */
  readonly absentReplicaCommit: number;
}

/** Returns the storage replica that a log replica replaces in the next epoch, if there is one. */
export function findReplacedStorageReplica(
  before: Pick<State['group'], 'storage'>,
  after: Pick<State['group'], 'members' | 'storage'>,
): string | undefined {
  if (after.storage.length >= before.storage.length) return undefined;
  return before.storage.find((replica) => !after.members.includes(replica));
}

export class LogRetention {
  readonly #options: LogRetentionOptions;
  readonly #startedMs: number;
  #lastUnreachableMs: number;
  #measuredThrough: number;
  #bytes = 0;
  #hasEnded = false;

  constructor(options: LogRetentionOptions) {
    this.#options = options;
    this.#startedMs = this.#lastUnreachableMs = options.nowMs();
    this.#measuredThrough = options.state().commit;
  }

  /** The slots after this one must be retained. Infinity once retention has ended. */
  get retainAfter(): number {
    this.#hasEnded ||= this.#hasExpired() || this.#isTooLong();
    return this.#hasEnded ? Infinity : this.#options.absentReplicaCommit;
  }

  #hasExpired(): boolean {
    const nowMs = this.#options.nowMs();
    if (!this.#options.isReachable()) this.#lastUnreachableMs = nowMs;
    return (
      nowMs > Math.min(this.#startedMs + restartGraceMs, this.#lastUnreachableMs) + resumeGraceMs
    );
  }

  #isTooLong(): boolean {
    const { state, limits, absentReplicaCommit } = this.#options;
    const { log, commit } = state();
    for (const command of log.slice(this.#measuredThrough + 1, commit))
      this.#bytes += commandSize(command);
    this.#measuredThrough = commit;
    return (
      commit - absentReplicaCommit > retentionFactor * limits.truncateAfterSlots ||
      this.#bytes > retentionFactor * limits.truncateAfterBytes
    );
  }
}
