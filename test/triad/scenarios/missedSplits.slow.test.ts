/** Tables split while a member or the archive is unavailable. */
import { describe, expect, it } from 'vitest';
import { keyHashAtFraction } from '../../../src/storage/placement.ts';
import { bankTable, createBank } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { storageNodes } from '../../simulation/simulatedRegion.ts';

/** Returns the table's first partition. */
async function createTable({ endpoints, first }: RegionFixture): Promise<number> {
  await endpoints.askUntilDone('CreateTable', createBank);
  const table = await first.context.tables.findWhenCreated(bankTable);
  return first.context.items.groupsOf(table!.id)[0]!;
}

async function splitAt({ region }: RegionFixture, sixteenths: number): Promise<number> {
  const at = keyHashAtFraction(sixteenths, 16);
  return (await region.controls[0]!.splitter.split(bankTable, at)).child;
}

/**
 * Creates a child and a grandchild while a follower is down. It then restarts, and can reach only
 * the control plane. There is no other node to which its replicas could move.
 */
async function missTwoSplits(fixture: RegionFixture) {
  const { region } = fixture;
  const parent = await createTable(fixture);
  const id = storageNodes.find((each) => !region.machine(each).replica(parent)!.serving)!;
  const others = storageNodes.filter((each) => each !== id);
  await fixture.seconds(1);
  for (const each of ['l1', id]) region.kill(each);
  const children = [await splitAt(fixture, 2), await splitAt(fixture, 3)];
  await fixture.seconds(8);
  const repairs = others.map((other) => region.network.cut(other, id));
  region.start(id);
  const epochs = () => children.map((child) => region.machine(id).replica(child)?.state.epoch);
  return { id, others, parent, children, repairs, epochs };
}

type Missed = Awaited<ReturnType<typeof missTwoSplits>>;

/** Sends the requests of a healer that does not know of the cut. */
async function buildCopies(
  { region }: RegionFixture,
  { id, others, children }: Missed,
): Promise<void> {
  const hosting = region.machine(id).node!.hosting!;
  for (const child of children) expect(await hosting.build(child, others[0]!)).toBeDefined();
}

const fatesOfCopies: Record<string, (fixture: RegionFixture, missed: Missed) => Promise<void>> = {
  'are still waiting': ({ seconds }) => seconds(3),
  'were retired before a restart': async ({ region, seconds }, { id, children }) => {
    const machine = region.machine(id);
    for (const child of children) {
      const copy = machine.replica(child)!.state.group.id;
      expect(await machine.node!.hosting!.retire(child, copy, 0)).toBe(true);
    }
    region.kill(id);
    region.start(id);
    await seconds(3);
  },
};

describe('a member that has missed splits', () => {
  it.each(Object.entries(fatesOfCopies))(
    'gives the children a majority, although copies on its node %s',
    { tags: 'full' },
    (_, meetFate) =>
      withRegionFixture(async (fixture) => {
        const { region, seconds } = fixture;
        const missed = await missTwoSplits(fixture);
        const { id, others, children, repairs, epochs } = missed;
        await seconds(3);
        await buildCopies(fixture, missed);
        expect(epochs()).toEqual([0, 0]);
        await meetFate(fixture, missed);
        region.kill(others[0]!);
        for (const repair of repairs) repair();
        await seconds(15);
        expect(epochs()).toEqual([1, 1]);
        const isServed = (child: number): boolean =>
          [id, others[1]!].some((each) => region.machine(each).replica(child)!.serving);
        expect(children.filter(isServed)).toEqual(children);
      }),
  );

  it('starts in place of a copy even if its replica of the parent is gone', () =>
    withRegionFixture(async (fixture) => {
      const missed = await missTwoSplits(fixture);
      const { id, parent, children, repairs, epochs } = missed;
      const machine = fixture.region.machine(id);
      await fixture.seconds(3);
      const member = machine.replica(parent)!.state.group.id;
      expect(await machine.node!.hosting!.retire(parent, member, 1)).toBe(true);
      await buildCopies(fixture, missed);
      for (const repair of repairs) repair();
      await fixture.seconds(15);
      expect(epochs()).toEqual([1, 1]);
      expect(children.map((child) => machine.replica(child)!.hasItems)).toEqual([true, true]);
    }));
});

it(
  'never starts a member of a child again after a copy has taken its place',
  { tags: 'full' },
  () =>
    withRegionFixture(async (fixture) => {
      const { region, seconds } = fixture;
      await createTable(fixture);
      region.kill('l1');
      const child = await splitAt(fixture, 2);
      await seconds(3);
      const machine = region.machine('n1');
      const member = machine.replica(child)!.state.group.id;
      region.kill('n2');
      await machine.node!.hosting!.retire(child, member, 1);
      const copy = await machine.node!.hosting!.build(child, 'n2');
      region.kill('n1');
      region.start('n1');
      await seconds(20);
      expect(machine.replica(child)!.state).toMatchObject({ epoch: 0, group: { id: copy } });
    }),
);

it('refuses a split that needs a hung archive, and still splits the other partitions', () =>
  withRegionFixture(async (fixture) => {
    await createTable(fixture);
    fixture.region.objects.isSilent = true;
    const child = await splitAt(fixture, 2);
    await expect(splitAt(fixture, 3)).rejects.toThrow('its first snapshot is not archived yet');
    expect(await splitAt(fixture, 1)).toBeGreaterThan(child);
  }));
