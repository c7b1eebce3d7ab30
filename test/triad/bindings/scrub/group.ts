/**
 * The simulated state for specs/scrub/Scrub.tla, in which a scrubber compares the replicas' data
 * with the archive: a growing log, an archive that trails it, and the replicas' copies of the data.
 * A copy is correct, or differs because of a flipped bit, a bug in applying the log, or both.
 */
import type { Replica, Scrubber } from '../../../../src/protocol/scrub.ts';

export interface Bounds {
  readonly replicas: readonly string[];
  readonly positionMax: number;
  readonly flipMax: number;
  /** The log positions that every replica applies incorrectly. */
  readonly buggy: readonly number[];
}
export interface World {
  readonly bounds: Bounds;
  /** The length of the log. */
  readonly length: number;
  /** The length of its archived prefix. */
  readonly archived: number;
  readonly replicas: Readonly<Record<string, Replica>>;
  /** For each replica, whether a bit of its copy has flipped. */
  readonly flipped: Readonly<Record<string, boolean>>;
  readonly scrubber: Scrubber;
  readonly flips: number;
}

export function replicaOf({ replicas }: World, r: string): Replica {
  const found = replicas[r];
  if (found === undefined) throw new Error(`there is no replica ${r}`);
  return found;
}

/** Returns an abstract checksum of the copy on replica `r`. */
export function checksumOf(world: World, r: string): string {
  const { applied } = replicaOf(world, r);
  const isBuggy = world.bounds.buggy.some((position) => position <= applied);
  if (world.flipped[r] === true) return isBuggy ? 'both' : 'flipped';
  return isBuggy ? 'bug' : 'right';
}
