/**
 * Finds pairs of operations in one session that violate a session guarantee: the later operation's
 * version is certainly older than the earlier one's. One write is certainly older than another if
 * its log position is lower or, unless both have a position, if it ended before the other began. A
 * read that several writes may have served is a violation only if all of them are older.
 */
import type { SessionGuarantee } from '../consistency.ts';
import type { Operation } from '../operation.ts';
import { endOf, overMakers } from './versions.ts';
import type { Versions } from './versions.ts';

export interface BrokenPair {
  readonly guarantee: SessionGuarantee;
  readonly earlier: Operation;
  readonly later: Operation;
}

/**
 * Upper bounds for a set of writes: the highest log position, the latest end, and the latest end
 * among the writes without a position.
 */
interface Reach {
  readonly position: number;
  readonly end: number;
  readonly unplacedEnd: number;
}

const initial: Reach = { position: -Infinity, end: -Infinity, unplacedEnd: -Infinity };

function widened({ position, end, unplacedEnd }: Reach, write: Operation): Reach {
  return {
    position: Math.max(position, write.position ?? -Infinity),
    end: Math.max(end, endOf(write)),
    unplacedEnd: Math.max(unplacedEnd, write.position === undefined ? endOf(write) : -Infinity),
  };
}

function isBefore({ position, end, unplacedEnd }: Reach, write: Operation): boolean {
  if (write.position === undefined) return end < write.invoke;
  return position < write.position && unplacedEnd < write.invoke;
}

interface Met {
  readonly version: Operation;
  readonly by: Operation;
}

/**
 * The newest versions that a session has read or written. "Older" is not transitive, so no single
 * version represents them all, but these three together do.
 */
class Newest {
  #highest: Met | undefined;
  #lastPlaced: Met | undefined;
  #lastUnplaced: Met | undefined;

  add(met: Met): void {
    const { position, invoke } = met.version;
    const isLater = (than: Met | undefined): boolean => invoke >= (than?.version.invoke ?? invoke);
    if (position === undefined) {
      if (isLater(this.#lastUnplaced)) this.#lastUnplaced = met;
      return;
    }
    if (isLater(this.#lastPlaced)) this.#lastPlaced = met;
    if (position >= (this.#highest?.version.position ?? position)) this.#highest = met;
  }

  /** Returns an operation whose version is newer than all the writes that `reach` summarizes. */
  beyond(reach: Reach): Operation | undefined {
    const all = [this.#highest, this.#lastPlaced, this.#lastUnplaced];
    return all.find((met) => met !== undefined && isBefore(reach, met.version))?.by;
  }
}

/** Returns the violating pairs, sorted by the call time of the later operation. */
export function brokenPairs(versions: Versions): BrokenPair[] {
  const { operations, keys, writes, source, makers, sessions } = versions;
  const reachOf = overMakers(operations, initial, widened);
  const found: BrokenPair[] = [];
  const ask = (guarantee: SessionGuarantee, met: Newest, reach: Reach, later: Operation): void => {
    const earlier = met.beyond(reach);
    if (earlier !== undefined) found.push({ guarantee, earlier, later });
  };
  for (const session of sessions) {
    const byKey = new Map<number, { wrote: Newest; read: Newest }>();
    for (const at of session) {
      const [by, key, may] = [operations[at] as Operation, keys[at] as number, makers[at]];
      const met = byKey.get(key) ?? { wrote: new Newest(), read: new Newest() };
      byKey.set(key, met);
      if (may !== undefined && (may.begun > 0 || may.isInitial)) {
        const version = operations[source[at] ?? -1];
        const reach = version === undefined ? reachOf(may) : widened(initial, version);
        ask('read-your-writes', met.wrote, reach, by);
        ask('monotonic-reads', met.read, reach, by);
        if (version !== undefined) met.read.add({ version, by });
      }
      if (writes[at] !== true) continue;
      ask('monotonic-writes', met.wrote, widened(initial, by), by);
      ask('writes-follow-reads', met.read, widened(initial, by), by);
      if (by.status === 'ok') met.wrote.add({ version: by, by });
    }
  }
  return found.sort((a, b) => a.later.invoke - b.later.invoke);
}
