/**
 * Binds specs/indexes/IndexFeed.tla to the endpoints' `Feed`, which updates a global index
 * asynchronously, and to the code with which a leader evaluates writes of items and of index
 * entries. indexes/feedSystem.ts describes the steps.
 */
import { defineRunningBinding } from '../../conformance/binding/runningBinding.ts';
import { IndexFeedSystem } from './indexes/feedSystem.ts';
import type { FeederArgs, KeyArgs } from './indexes/feedSystem.ts';

export const indexFeedBinding = defineRunningBinding<IndexFeedSystem>({
  name: 'indexFeed',
  spec: 'specs/indexes/IndexFeed.tla',
  // The binding schedules every request, so the model's interleavings are all that exist.
  overlap: false,
  start: (constants) => new IndexFeedSystem(constants),
  choices: { Take: (world) => world.subsets(), Deliver: (world) => world.inFlight() },
  actions: {
    Write: (world, { k }: KeyArgs) => world.write(k),
    Take: (world, { f }: FeederArgs, subset: number) => world.take(f, subset),
    Locate: (world, { f }: FeederArgs) => world.locate(f),
    Read: (world, { f }: FeederArgs) => world.read(f),
    Deliver: (world, _, nth: number) => world.deliver(nth),
    Clear: (world, { f }: FeederArgs) => world.clear(f),
    Crash: (world, { f }: FeederArgs) => world.crash(f),
  },
  observe: (world) => world.view(),
  stop: () => undefined,
});
