/**
 * Checks the asynchronous updating of a global index against specs/indexes/IndexFeed.tla. It runs
 * the endpoints' `IndexFeed`, and the code with which a leader evaluates writes of items and of
 * index entries.
 *
 * A write of index key `k` leaves a mark, a stored note that the item's index entries need
 * updating. A feeder `f` then picks up some marks (`Take`), reads the index's write counter
 * (`Locate`), reads the item and sends its entries (`Read`), and deletes the marks (`Clear`). The
 * index applies the entries only if its counter is unchanged (`Deliver`).
 */
import { defineRunningBinding } from '../../../conformance/project/binding/runningBinding.ts';
import { IndexFeedSystem } from './indexes/feedSystem.ts';
import type { FeederArgs, KeyArgs } from './indexes/feedSystem.ts';

export const indexFeedBinding = defineRunningBinding<IndexFeedSystem>({
  name: 'indexFeed',
  spec: 'specs/indexes/IndexFeed.tla',
  // The binding decides when each request runs, so starting actions concurrently would add nothing.
  overlap: false,
  start: (constants) => new IndexFeedSystem(constants),
  choices: { Take: (world) => world.markMasks(), Deliver: (world) => world.inFlight() },
  actions: {
    Write: (world, { k }: KeyArgs) => world.write(k),
    Take: (world, { f }: FeederArgs, markMask: number) => world.take(f, markMask),
    Locate: (world, { f }: FeederArgs) => world.locate(f),
    Read: (world, { f }: FeederArgs) => world.read(f),
    Deliver: (world, _, messageIndex: number) => world.deliver(messageIndex),
    Clear: (world, { f }: FeederArgs) => world.clear(f),
    Crash: (world, { f }: FeederArgs) => world.crash(f),
  },
  observe: (world) => world.view(),
  stop: () => undefined,
});
