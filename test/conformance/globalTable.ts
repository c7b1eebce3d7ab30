/**
 * Binds src/protocol/globalTable.ts to specs/global/GlobalTable.tla. The spec numbers the regions,
 * and the binding uses each number as the region's name.
 */
import { defineBinding } from '../../conformance/binding/binding.ts';
import { expire, init, merge, unmark, write } from '../../src/protocol/globalTable.ts';
import type { Copy } from '../../src/protocol/globalTable.ts';
import { contentKey } from './contentKey.ts';
import { including, send } from './globalTable/environment.ts';
import type { Message, World } from './globalTable/environment.ts';

const none = 'none';

const copyView = ({ time, region, value }: Copy) => ({
  time,
  region: 2 * Number(region.replace('!', '')) + Number(region.endsWith('!')),
  value: value ?? none,
});
const messagesView = (all: readonly Message[]) =>
  new Set(all.map((m) => ({ ...m, copy: copyView(m.copy) })));

function written(
  world: World,
  { r, now, v }: { readonly r: number; readonly now: number; readonly v: string },
): World | undefined {
  const value = v === none ? null : v;
  return replaced(world, r, write(world.copies[r - 1]!, { region: String(r), now, value }));
}

function expired(world: World, { r }: { readonly r: number }): World | undefined {
  const own = world.copies[r - 1]!;
  return own.value === null ? undefined : replaced(world, r, expire(own));
}

function replaced(world: World, r: number, copy: Copy): World | undefined {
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

function merged(
  world: World,
  { r, from }: { readonly r: number; readonly from: number },
): readonly World[] {
  const { copies, sent, taken } = world;
  return sent
    .filter((m) => m.to === r && m.from === from)
    .map((m) => ({
      ...world,
      copies: copies.with(r - 1, merge(copies[r - 1]!, m.copy)),
      taken: including(taken, m),
    }));
}

function unmarked(
  world: World,
  { r, to }: { readonly r: number; readonly to: number },
): World | undefined {
  const marks = world.marks[r - 1]!;
  const isCarried = world.taken.some(
    (m) => m.from === r && m.to === to && unmark(world.copies[r - 1]!, m.copy),
  );
  if (!isCarried || !marks.includes(to)) return undefined;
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
  actions: { Write: written, Expire: expired, Send: send, Merge: merged, Unmark: unmarked },
});
