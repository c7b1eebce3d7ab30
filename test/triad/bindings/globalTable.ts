/**
 * Checks src/protocol/globalTable.ts, the last-writer-wins replication of one item between regions,
 * against specs/global/GlobalTable.tla. The spec numbers the regions from 1, and the binding uses
 * each number as the region's name. In the actions, `r` is a region and `v` a value.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import { expire, init, merge, unmark, write } from '../../../src/protocol/globalTable.ts';
import type { Copy } from '../../../src/protocol/globalTable.ts';
import { contentKey } from './contentKey.ts';
import { addToSet, send } from './globalTable/environment.ts';
import type { Message, World } from './globalTable/environment.ts';

const none = 'none';

/**
 * Converts a region's copy of the item to the spec's. The code appends `!` to the region's name in
 * the timestamp of an expiry, which the spec encodes as an odd number.
 */
const copyView = ({ time, region, value }: Copy) => ({
  time,
  region: 2 * Number(region.replace('!', '')) + Number(region.endsWith('!')),
  value: value ?? none,
});
const messagesView = (messages: readonly Message[]) =>
  new Set(messages.map((m) => ({ ...m, copy: copyView(m.copy) })));

function writeItem(
  world: World,
  { r, now, v }: { readonly r: number; readonly now: number; readonly v: string },
): World | undefined {
  const value = v === none ? null : v;
  return replaceCopy(world, r, write(world.copies[r - 1]!, { region: String(r), now, value }));
}

function expireItem(world: World, { r }: { readonly r: number }): World | undefined {
  const localCopy = world.copies[r - 1]!;
  return localCopy.value === null ? undefined : replaceCopy(world, r, expire(localCopy));
}

/**
 * Stores a local write in region `r`, and records that every other region has yet to receive it.
 */
function replaceCopy(world: World, r: number, copy: Copy): World | undefined {
  const { copies, pendingRegions, writes, writesMax } = world;
  if (writes >= writesMax) return undefined;
  const others = copies.flatMap((_, i) => (i + 1 === r ? [] : i + 1));
  return {
    ...world,
    copies: copies.with(r - 1, copy),
    pendingRegions: pendingRegions.with(r - 1, others),
    writes: writes + 1,
  };
}

function mergeMessage(
  world: World,
  { r, from }: { readonly r: number; readonly from: number },
): readonly World[] {
  const { copies, sent, acknowledged } = world;
  return sent
    .filter((m) => m.to === r && m.from === from)
    .map((m) => ({
      ...world,
      copies: copies.with(r - 1, merge(copies[r - 1]!, m.copy)),
      acknowledged: addToSet(acknowledged, m),
    }));
}

/** Region `r` stops sending to region `to`, once that region has acknowledged its latest copy. */
function clearPendingRegion(
  world: World,
  { r, to }: { readonly r: number; readonly to: number },
): World | undefined {
  const pendingRegions = world.pendingRegions[r - 1]!;
  const isReplicated = world.acknowledged.some(
    (m) => m.from === r && m.to === to && unmark(world.copies[r - 1]!, m.copy),
  );
  if (!isReplicated || !pendingRegions.includes(to)) return undefined;
  return {
    ...world,
    pendingRegions: world.pendingRegions.with(
      r - 1,
      pendingRegions.filter((each) => each !== to),
    ),
  };
}

export const globalTableBinding = defineBinding<World>({
  name: 'globalTable',
  spec: 'specs/global/GlobalTable.tla',
  key: contentKey,
  init: ({ Regions, WritesMax }) => {
    const regions = [...(Regions as ReadonlySet<number>)];
    const [copies, pendingRegions] = [regions.map(() => init), regions.map(() => [])];
    return {
      writesMax: WritesMax as number,
      copies,
      pendingRegions,
      sent: [],
      acknowledged: [],
      writes: 0,
    };
  },
  view: ({ copies, pendingRegions, sent, acknowledged, writes }) => ({
    copy: copies.map(copyView),
    marks: pendingRegions.map((each) => new Set(each)),
    sent: messagesView(sent),
    taken: messagesView(acknowledged),
    writes,
  }),
  actions: {
    Write: writeItem,
    Expire: expireItem,
    Send: send,
    Merge: mergeMessage,
    Unmark: clearPendingRegion,
  },
});
