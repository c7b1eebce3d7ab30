/**
 * Binds specs/indexes/IndexSplit.tla to `Feed` and the routing cache, while the groups that hold
 * the item and its index entries split. A write leaves a mark, which records that the item's index
 * entries need updating, and a feeder applies marks to the index. A feeder learns of splits when it
 * locates the index, or in `NoticeSplit`.
 */
import { defineRunningBinding } from '../../conformance/binding/runningBinding.ts';
import { IndexFeedSystem } from './indexes/feedSystem.ts';
import type { FeederArgs, KeyArgs } from './indexes/feedSystem.ts';
import { entryKeyOf, Groups, itemKey } from './indexes/groups.ts';

const parent = new Groups().ownerOf(itemKey);

class SplittingFeedSystem extends IndexFeedSystem {
  /** The item's last write whose mark is stored in the parent group. */
  cut = this.writesMax;
  /** The index's write counter at the time the index group split, or 0 if it has not split. */
  apart = 0;
  childGroup: number | undefined;
}

export const indexSplitBinding = defineRunningBinding<SplittingFeedSystem>({
  name: 'indexSplit',
  spec: 'specs/indexes/IndexSplit.tla',
  hidden: ['writers'],
  // The binding schedules every request, so the model's interleavings are all that exist.
  overlap: false,
  start: (constants) => new SplittingFeedSystem(constants),
  choices: { DeliverWrite: (world) => world.inFlight(), Follow: () => ['step', 'crash'] },
  actions: {
    WriteItem: (world, { k }: KeyArgs) => world.write(k),
    TakeMine: (world, { f }: FeederArgs, _, { Late }) => {
      const group = (Late as ReadonlySet<string>).has(f) ? world.childGroup : parent;
      return group !== undefined && world.take(f, ~0, group);
    },
    Follow: async (world, { f }: FeederArgs, choice) => {
      if (choice === 'crash') return world.crash(f);
      return (await world.locate(f)) || (await world.read(f)) || world.clear(f);
    },
    NoticeSplit: (world, { f }: FeederArgs) => {
      const { endpoint, count } = world.feeders.get(f)!;
      if (world.phaseOf(f) !== 'located' || count >= world.apart) return false;
      endpoint.learnSplits();
      return world.read(f);
    },
    DeliverWrite: (world, _, nth: number) => world.deliver(nth),
    SplitTable: (world) => {
      if (world.childGroup !== undefined || world.item.write === world.writesMax) return false;
      [world.cut, world.childGroup] = [world.item.write, world.groups.splitAt(itemKey)];
      return true;
    },
    SplitIndex: (world) => {
      if (world.apart > 0) return false;
      world.apart = world.count += 1;
      return world.firstCounts.set(world.groups.splitAt(entryKeyOf('any')), world.apart);
    },
  },
  observe: (world) => ({ ...world.view(), cut: world.cut, apart: world.apart }),
  stop: () => undefined,
});
