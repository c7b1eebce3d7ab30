/**
 * Checks `IndexFeed` and the routing cache against specs/indexes/IndexSplit.tla, in which the
 * groups that hold an item and its index entries split. A write of index key `k` leaves a mark, a
 * stored note that the item's index entries need updating. A feeder `f` applies the marks of one
 * group to the index. It learns of splits when it reads the index's write counter (`locate`), or in
 * `NoticeSplit`.
 */
import { defineRunningBinding } from '../../../conformance/project/binding/runningBinding.ts';
import { IndexFeedSystem } from './indexes/feedSystem.ts';
import type { FeederArgs, KeyArgs } from './indexes/feedSystem.ts';
import { entryKeyOf, Groups, itemKey } from './indexes/groups.ts';

const parentGroup = new Groups().ownerOf(itemKey);

class SplittingFeedSystem extends IndexFeedSystem {
  /** The item's last write whose mark is stored in the parent group. */
  lastWriteInParent = this.writesMax;
  /** The index's write counter at the time the index group split, or 0 if it has not split. */
  countAtIndexSplit = 0;
  childGroup: number | undefined;
}

export const indexSplitBinding = defineRunningBinding<SplittingFeedSystem>({
  name: 'indexSplit',
  spec: 'specs/indexes/IndexSplit.tla',
  hidden: ['writers'],
  // The binding decides when each request runs, so starting actions concurrently would add nothing.
  overlap: false,
  start: (constants) => new SplittingFeedSystem(constants),
  choices: { DeliverWrite: (world) => world.inFlight(), Follow: () => ['step', 'crash'] },
  actions: {
    WriteItem: (world, { k }: KeyArgs) => world.write(k),
    // The feeder picks up all marks (mask `~0`) of its group. The feeders in `Late` serve the
    // child.
    TakeMine: (world, { f }: FeederArgs, _, { Late }) => {
      const group = (Late as ReadonlySet<string>).has(f) ? world.childGroup : parentGroup;
      return group !== undefined && world.take(f, ~0, group);
    },
    // The feeder takes its next step, or crashes.
    Follow: async (world, { f }: FeederArgs, choice) => {
      if (choice === 'crash') return world.crash(f);
      return (await world.locate(f)) || (await world.read(f)) || world.clear(f);
    },
    NoticeSplit: (world, { f }: FeederArgs) => {
      const { endpoint, count } = world.feeders.get(f)!;
      if (world.phaseOf(f) !== 'located' || count >= world.countAtIndexSplit) return false;
      endpoint.learnSplits();
      return world.read(f);
    },
    DeliverWrite: (world, _, messageIndex: number) => world.deliver(messageIndex),
    SplitTable: (world) => {
      if (world.childGroup !== undefined || world.item.write === world.writesMax) return false;
      [world.lastWriteInParent, world.childGroup] = [
        world.item.write,
        world.groups.splitAt(itemKey),
      ];
      return true;
    },
    SplitIndex: (world) => {
      if (world.countAtIndexSplit > 0) return false;
      world.countAtIndexSplit = world.count += 1;
      return world.initialCountByGroup.set(
        world.groups.splitAt(entryKeyOf('any')),
        world.countAtIndexSplit,
      );
    },
  },
  observe: (world) => ({
    ...world.view(),
    cut: world.lastWriteInParent,
    apart: world.countAtIndexSplit,
  }),
  stop: () => undefined,
});
