/**
 * Finds the members that make no progress in the groups that this node leads. Such a member is
 * "stalled". Its node may still answer the control plane, so only the leader can tell.
 *
 * Invariants:
 * - A member that is slow or far behind is not stalled while it advances.
 * - Time is counted in checks, so a process that was paused does not blame its peers.
 */
import type { MemberProgress, Replica } from '../../replica/replica.ts';

const stallLeaseFactor = 5;
/** Long enough for a dead connection to be noticed and reopened. */
const stallTimeoutMsMin = 5_000;

/** A member, a copy or a disk has failed once it has made no progress for this long. */
export function stalledAfterMs(leaseMs: number): number {
  return Math.max(stallTimeoutMsMin, stallLeaseFactor * leaseMs);
}

export const checksPerStall = 10;
/** An item store commits only about once a second, and may pause for a compaction. */
export const itemStallFactor = 3;
const checksPerItemStall = itemStallFactor * checksPerStall;

/** A member's last position, and for how many checks each kind of progress has been overdue. */
interface Wait {
  readonly position: MemberProgress;
  readonly logChecks: number;
  readonly itemChecks: number;
}

type LeadingReplica = Pick<Replica, 'stateWithoutLeases' | 'progressOf'>;

/** Returns undefined if the member owes nothing. */
function nextWait(
  previous: Wait | undefined,
  position: MemberProgress,
  commit: number,
): Wait | undefined {
  // An idle group sends no entries, so lease grants are the only sign that replication would work.
  const owesLog = position.acked < commit || !position.isGranting;
  const owesItems = position.durableCommit < Math.min(commit, position.acked);
  if (!owesLog && !owesItems) return undefined;
  if (previous === undefined) return { position, logChecks: 0, itemChecks: 0 };
  const before = previous.position;
  const hasLogAdvanced = position.acked > before.acked || position.copied > before.copied;
  const haveItemsAdvanced = position.durableCommit > before.durableCommit;
  return {
    position,
    logChecks: owesLog && !hasLogAdvanced ? previous.logChecks + 1 : 0,
    itemChecks: owesItems && !haveItemsAdvanced ? previous.itemChecks + 1 : 0,
  };
}

export class StallMonitor {
  #waits = new Map<LeadingReplica, Map<string, Wait>>();

  /** Call this `checksPerStall` times in each stall timeout. */
  check(replicas: Iterable<LeadingReplica>): void {
    const previousWaits = this.#waits;
    this.#waits = new Map();
    for (const replica of replicas) {
      const { phase, group, commit } = replica.stateWithoutLeases;
      if (phase !== 'leader') continue;
      for (const member of group.members) {
        if (member === group.id) continue;
        const previous = previousWaits.get(replica)?.get(member);
        const wait = nextWait(previous, replica.progressOf(member), commit);
        if (wait === undefined) continue;
        if (!this.#waits.has(replica)) this.#waits.set(replica, new Map());
        this.#waits.get(replica)!.set(member, wait);
      }
    }
  }

  /** Looks at the member again, because it may have advanced since the last check. */
  isStalled(replica: LeadingReplica, member: string): boolean {
    const previous = this.#waits.get(replica)?.get(member);
    if (previous === undefined) return false;
    const wait = nextWait(previous, replica.progressOf(member), replica.stateWithoutLeases.commit);
    if (wait === undefined) return false;
    return wait.logChecks > checksPerStall || wait.itemChecks > checksPerItemStall;
  }
}
