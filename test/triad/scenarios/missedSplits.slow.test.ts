/** Tables split while a member or the archive is unavailable. */
import { describe, expect, it } from 'vitest';
import { missedSplitWaitMs } from '../../../src/services/control/healing/missedSplits.ts';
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
  return { id, others, children, repairs, epochs };
}

describe('a member that has missed splits', () => {
  it('is not replaced before it catches up, so that the children survive another failure', () =>
    withRegionFixture(async (fixture) => {
      const { region, seconds } = fixture;
      const { id, others, children, repairs, epochs } = await missTwoSplits(fixture);
      await seconds(3);
      region.kill(others[0]!);
      for (const repair of repairs) repair();
      await seconds(15);
      expect(epochs()).toEqual([1, 1]);
      const isServed = (child: number): boolean =>
        [id, others[1]!].some((each) => region.machine(each).replica(child)!.serving);
      expect(children.filter(isServed)).toEqual(children);
    }));

  it('is replaced if it does not catch up', () =>
    withRegionFixture(async (fixture) => {
      const { epochs } = await missTwoSplits(fixture);
      await fixture.seconds(missedSplitWaitMs / 1_000 + 5);
      expect(epochs()).toEqual([0, 0]);
    }));
});

it('refuses a split that needs a hung archive, and still splits the other partitions', () =>
  withRegionFixture(async (fixture) => {
    await createTable(fixture);
    fixture.region.objects.isSilent = true;
    const child = await splitAt(fixture, 2);
    await expect(splitAt(fixture, 3)).rejects.toThrow('its first snapshot is not archived yet');
    expect(await splitAt(fixture, 1)).toBeGreaterThan(child);
  }));
