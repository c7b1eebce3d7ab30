/**
 * Binds specs/indexes/IndexFeed.tla to the endpoints' `Feed`, and to the code with which a leader
 * evaluates writes of items and of index entries.
 */
import { defineRunningBinding } from '../../conformance/binding/runningBinding.ts';
import { Feeding } from './indexes/feeding.ts';
import type { OfFeeder, OfKey } from './indexes/feeding.ts';

export const indexFeedBinding = defineRunningBinding<Feeding>({
  name: 'indexFeed',
  spec: 'specs/indexes/IndexFeed.tla',
  // The binding schedules every request, so the model's interleavings are all that exist.
  overlap: false,
  start: (constants) => new Feeding(constants),
  choices: { Take: (world) => world.subsets(), Deliver: (world) => world.inFlight() },
  actions: {
    Write: (world, { k }: OfKey) => world.write(k),
    Take: (world, { f }: OfFeeder, subset: number) => world.take(f, subset),
    Locate: (world, { f }: OfFeeder) => world.locate(f),
    Read: (world, { f }: OfFeeder) => world.read(f),
    Deliver: (world, _, nth: number) => world.deliver(nth),
    Clear: (world, { f }: OfFeeder) => world.clear(f),
    Crash: (world, { f }: OfFeeder) => world.crash(f),
  },
  observe: (world) => world.view(),
  stop: () => undefined,
});
