/**
 * Binds src/protocol/globalTable.ts to specs/global/GlobalTable.tla. The spec numbers the regions,
 * and the binding uses each number as the region's name. A region's `marks` are the other regions
 * that may lack its latest write, and `taken` holds the messages that have been received and
 * acknowledged.
 */
import { defineBinding } from '../../conformance/binding/binding.ts';
import { expire, init, merge, unmark, write } from '../../src/protocol/globalTable.ts';
import type { Copy } from '../../src/protocol/globalTable.ts';
import { contentKey } from './contentKey.ts';
import { addToSet, send } from './globalTable/environment.ts';
import type { Message, World } from './globalTable/environment.ts';

const none = 'none';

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
  const own = world.copies[r - 1]!;
  return own.value === null ? undefined : replaceCopy(world, r, expire(own));
}

function replaceCopy(world: World, r: number, copy: Copy): World | undefined {
  const { copies, marks, writes, writesMax } = world;
  if (writes >= writesMax) return undefined;
  const others = copies.flatMap((_, i) => (i + 1 === r ? [] : i + 1));
  return {
    ...world,
    copies: copies.with(r - 1, copy),
    marks: marks.with(r - 1, others),
    writes: writes + 1,
  };
}

function mergeMessage(
  world: World,
  { r, from }: { readonly r: number; readonly from: number },
): readonly World[] {
  const { copies, sent, taken } = world;
  return sent
    .filter((m) => m.to === r && m.from === from)
    .map((m) => ({
      ...world,
      copies: copies.with(r - 1, merge(copies[r - 1]!, m.copy)),
      taken: addToSet(taken, m),
    }));
}

function clearMark(
  world: World,
  { r, to }: { readonly r: number; readonly to: number },
): World | undefined {
  const marks = world.marks[r - 1]!;
  const isReplicated = world.taken.some(
    (m) => m.from === r && m.to === to && unmark(world.copies[r - 1]!, m.copy),
  );
  if (!isReplicated || !marks.includes(to)) return undefined;
  return {
    ...world,
    marks: world.marks.with(
      r - 1,
      marks.filter((each) => each !== to),
    ),
  };
}

export const globalTableBinding = defineBinding<World>({
  name: 'globalTable',
  spec: 'specs/global/GlobalTable.tla',
  key: contentKey,
  init: ({ Regions, WritesMax }) => {
    const regions = [...(Regions as ReadonlySet<number>)];
    const [copies, marks] = [regions.map(() => init), regions.map(() => [])];
    return { writesMax: WritesMax as number, copies, marks, sent: [], taken: [], writes: 0 };
  },
  view: ({ copies, marks, sent, taken, writes }) => ({
    copy: copies.map(copyView),
    marks: marks.map((each) => new Set(each)),
    sent: messagesView(sent),
    taken: messagesView(taken),
    writes,
  }),
  actions: {
    Write: writeItem,
    Expire: expireItem,
    Send: send,
    Merge: mergeMessage,
    Unmark: clearMark,
  },
});
