/**
 * Finds pairs of operations in one session that violate a session guarantee: the later operation's
 * version is certainly older than the earlier one's. One write is certainly older than another if
 * its log position is lower or, unless both have a position, if it ended before the other began. A
 * read that several writes may have served is a violation only if all of them are older.
 */
import type { SessionGuarantee } from '../consistency.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import { endOf, foldCandidateWrites, type Versions } from './versions.ts';

export interface ViolatingPair {
  readonly guarantee: SessionGuarantee;
  readonly earlier: Operation;
  readonly later: Operation;
}

/**
 * Upper bounds for a set of writes: the highest log position, the latest end, and the latest end
 * among the writes without a position.
 */
interface WriteBounds {
  readonly position: number;
  readonly end: number;
  readonly endWithoutPosition: number;
}

const emptyBounds: WriteBounds = {
  position: -Infinity,
  end: -Infinity,
  endWithoutPosition: -Infinity,
};

function extendBounds(
  { position, end, endWithoutPosition }: WriteBounds,
  write: Operation,
): WriteBounds {
  return {
    position: Math.max(position, write.position ?? -Infinity),
    end: Math.max(end, endOf(write)),
    endWithoutPosition: Math.max(
      endWithoutPosition,
      write.position === undefined ? endOf(write) : -Infinity,
    ),
  };
}

function isBefore({ position, end, endWithoutPosition }: WriteBounds, write: Operation): boolean {
  if (write.position === undefined) return end < write.invoke;
  return position < write.position && endWithoutPosition < write.invoke;
}

interface Observation {
  readonly version: Operation;
  readonly operation: Operation;
}

/**
 * The newest versions that a session has read or written. The "older" relation mixes log positions
 * with time and is not transitive, so no single version represents them all, but the three fields
 * below together do.
 */
class NewestVersions {
  #highestPosition: Observation | undefined;
  #latestWithPosition: Observation | undefined;
  #latestWithoutPosition: Observation | undefined;

  add(observation: Observation): void {
    const { position, invoke } = observation.version;
    const isLater = (other: Observation | undefined): boolean =>
      invoke >= (other?.version.invoke ?? invoke);
    if (position === undefined) {
      if (isLater(this.#latestWithoutPosition)) this.#latestWithoutPosition = observation;
      return;
    }
    if (isLater(this.#latestWithPosition)) this.#latestWithPosition = observation;
    if (position >= (this.#highestPosition?.version.position ?? position))
      this.#highestPosition = observation;
  }

  /** Returns an operation whose version is newer than all the writes that `bounds` summarizes. */
  findNewerThan(bounds: WriteBounds): Operation | undefined {
    const observations = [
      this.#highestPosition,
      this.#latestWithPosition,
      this.#latestWithoutPosition,
    ];
    return observations.find(
      (observation) => observation !== undefined && isBefore(bounds, observation.version),
    )?.operation;
  }
}

/** Returns the violating pairs, sorted by the call time of the later operation. */
export function findViolatingPairs(versions: Versions): ViolatingPair[] {
  const { operations, keys, writes, source, candidateWriters, sessions } = versions;
  const boundsOf = foldCandidateWrites(operations, emptyBounds, extendBounds);
  const pairs: ViolatingPair[] = [];
  const recordIfViolated = (
    guarantee: SessionGuarantee,
    newest: NewestVersions,
    bounds: WriteBounds,
    later: Operation,
  ): void => {
    const earlier = newest.findNewerThan(bounds);
    if (earlier !== undefined) pairs.push({ guarantee, earlier, later });
  };
  for (const session of sessions) {
    const byKey = new Map<number, { wrote: NewestVersions; read: NewestVersions }>();
    for (const index of session) {
      const [operation, key, candidates] = [
        operations[index] as Operation,
        keys[index] as number,
        candidateWriters[index],
      ];
      const newest = byKey.get(key) ?? { wrote: new NewestVersions(), read: new NewestVersions() };
      byKey.set(key, newest);
      if (candidates !== undefined && (candidates.startedCount > 0 || candidates.isInitial)) {
        const version = operations[source[index] ?? -1];
        const bounds =
          version === undefined ? boundsOf(candidates) : extendBounds(emptyBounds, version);
        recordIfViolated('read-your-writes', newest.wrote, bounds, operation);
        recordIfViolated('monotonic-reads', newest.read, bounds, operation);
        if (version !== undefined) newest.read.add({ version, operation });
      }
      if (writes[index] !== true) continue;
      recordIfViolated(
        'monotonic-writes',
        newest.wrote,
        extendBounds(emptyBounds, operation),
        operation,
      );
      recordIfViolated(
        'writes-follow-reads',
        newest.read,
        extendBounds(emptyBounds, operation),
        operation,
      );
      if (operation.status === 'ok') newest.wrote.add({ version: operation, operation });
    }
  }
  return pairs.sort((a, b) => a.later.invoke - b.later.invoke);
}
