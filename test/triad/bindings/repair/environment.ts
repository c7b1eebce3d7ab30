/**
 * Simulates the actions of specs/repair/Repair.tla that surround the decision to discard a damaged
 * replica. Each returns the next state, or undefined if it is disabled.
 *
 * In the control plane's view of the group, `holding` lists the replicas that hold a copy, and
 * `accused` those that have reported damage and stopped. `healthy` returns the replicas that hold a
 * copy and have reported no damage.
 */
import { healthy } from '../../../../src/protocol/repair.ts';
import type { State } from '../../../../src/protocol/repair.ts';

export interface World {
  readonly group: State;
  /** The replicas whose copies really are damaged. */
  readonly damaged: readonly string[];
  readonly damages: number;
  readonly mistakes: number;
  readonly damageMax: number;
  readonly mistakeMax: number;
}

const without = (replicas: readonly string[], r: string): string[] =>
  replicas.filter((other) => other !== r);

function reportDamage(world: World, r: string): World {
  const { group } = world;
  return { ...world, group: { ...group, accused: [...group.accused, r] } };
}

export function damage(world: World, r: string): World | undefined {
  const { group, damaged, damages, damageMax } = world;
  if (damages >= damageMax || damaged.includes(r) || !group.holding.includes(r)) return undefined;
  return { ...world, damaged: [...damaged, r], damages: damages + 1 };
}

/** A replica detects real damage and reports it. */
export function find(world: World, r: string): World | undefined {
  const { group, damaged } = world;
  return healthy(group).includes(r) && damaged.includes(r) ? reportDamage(world, r) : undefined;
}

/** An intact replica falsely reports damage. */
export function mistake(world: World, r: string): World | undefined {
  const { group, damaged, mistakes, mistakeMax } = world;
  if (mistakes >= mistakeMax || damaged.includes(r) || !healthy(group).includes(r))
    return undefined;
  return { ...reportDamage(world, r), mistakes: mistakes + 1 };
}

/** A missing copy is rebuilt from an undamaged peer. */
export function build(world: World, r: string): World | undefined {
  const { group, damaged } = world;
  const hasSource = healthy(group).some((q) => !damaged.includes(q));
  if (group.holding.includes(r) || !hasSource) return undefined;
  return { ...world, group: { ...group, holding: [...group.holding, r] } };
}

/** A restart clears the replica's report. */
export function restart(world: World, r: string): World | undefined {
  const { group } = world;
  if (!group.accused.includes(r)) return undefined;
  return { ...world, group: { ...group, accused: without(group.accused, r) } };
}

/** An operator replaces a machine, but only while every replica appears healthy. */
export function wipe(world: World, r: string): World | undefined {
  const { group, damaged } = world;
  if (healthy(group).length < group.members.length) return undefined;
  const holding = without(group.holding, r);
  return { ...world, group: { ...group, holding }, damaged: without(damaged, r) };
}
