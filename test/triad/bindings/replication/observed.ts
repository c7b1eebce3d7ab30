/**
 * Evaluates the invariants of src/protocol/replication/invariants.ts on a simulated replication
 * group (a `World`).
 */
import { invariants } from '../../../../src/protocol/replication/invariants.ts';
import type { ObservedGroup } from '../../../../src/protocol/replication/invariants.ts';
import type { World } from './world.ts';
import { callOf, none, nowOf, replicaOf } from './world.ts';

function noneToNull(value: string): string | null {
  return value === none ? null : value;
}

export function toObserved(world: World): ObservedGroup {
  const { model } = world;
  return {
    members: model.replicas.map((r) => ({
      state: replicaOf(world, r),
      alive: world.alive[r] === true,
      nowMs: nowOf(world, r),
    })),
    // The linearization: all committed commands, in order.
    lin: world.lin,
    calls: model.calls.map((c) => {
      const op = model.ops[c];
      const { status, value } = callOf(world, c);
      return {
        call: c,
        kind: op?.kind ?? 'put',
        key: op?.key ?? '',
        expected: noneToNull(op?.expected ?? none),
        status,
        value: noneToNull(value),
      };
    }),
  };
}

/** Returns the names of the invariants that `world` violates. */
export function violatedInvariants(world: World): readonly string[] {
  const group = toObserved(world);
  return Object.keys(invariants).filter((name) => invariants[name]?.(group) === false);
}
