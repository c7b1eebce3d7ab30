/**
 * Checks src/protocol/childStart.ts, which decides when a child's replica is created and which source
 * it asks for items, against specs/repair/ChildStart.tla. The node's log and the faults are simulated.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import { startFromLog, startFromPeer } from '../../../src/protocol/childStart.ts';
import * as environment from './childStart/environment.ts';
import { become, failCopy, init, isSourceDown, type World } from './childStart/environment.ts';

export const childStart = defineBinding<World>({
  name: 'childStart',
  spec: 'specs/repair/ChildStart.tla',
  init,
  decode: (values, constants) => ({ ...init(constants), ...values }),
  view: ({ sources: _, restartMax: __, ...variables }) => variables,
  actions: {
    CommitSplit: environment.commitSplit,
    ApplySplit: environment.applySplit,
    SkipSplit: environment.skipSplit,
    StartFromLog: (world) =>
      world.entry === 'committed' ? become(world, startFromLog(world.child)) : undefined,
    StartFromPeer: (world) =>
      world.parent === 'after'
        ? become(world, startFromPeer(world.child, { hasForgotten: world.forgotten }))
        : undefined,
    RebuildParent: environment.rebuildParent,
    Truncate: environment.truncate,
    Restart: environment.restart,
    Forget: environment.forget,
    End: environment.end,
    Break: environment.break,
    Receive: environment.receive,
    GiveUp: (world) => (isSourceDown(world) ? failCopy(world) : undefined),
    Interrupt: environment.interrupt,
  },
});
