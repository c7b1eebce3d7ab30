/**
 * Simulates the log growth, archiving and bit flips of specs/scrub/Scrub.tla. Each action returns
 * the next state, or undefined if it is disabled.
 */
import type { World } from './group.ts';

/** The group commits one more log entry. */
export function choose(world: World): World | undefined {
  const { length, bounds } = world;
  return length < bounds.positionMax ? { ...world, length: length + 1 } : undefined;
}

export function archive(world: World): World | undefined {
  const { length, archived } = world;
  return archived < length ? { ...world, archived: archived + 1 } : undefined;
}

/** A bit flips in the data of replica `r`. */
export function flipCopy(world: World, r: string): World | undefined {
  const { flips, flipped, bounds } = world;
  if (flips >= bounds.flipMax || flipped[r] === true) return undefined;
  return { ...world, flipped: { ...flipped, [r]: true }, flips: flips + 1 };
}
