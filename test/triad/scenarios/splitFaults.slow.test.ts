/**
 * Splits under faults. Afterwards every item must exist exactly once and be writable. A split moves
 * part of a parent group's key hashes to a new child group. `booking(account, id, amount)` is an
 * update of one account in the table `bank`.
 */
import { expect, it } from 'vitest';
import { keyHashAtFraction } from '../../../src/storage/placement.ts';
import { bankTable as TableName, booking, createBank } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { isLong } from '../../tier.ts';

const nodes = ['n1', 'n2', 'n3'];

async function updateAccounts({ endpoints }: RegionFixture, bookingId: number): Promise<void> {
  for (let i = 0; i < 30; i += 1)
    await endpoints.askUntilDone('UpdateItem', booking(`a${i}`, bookingId, 0));
}

const expectItemsSurvive = (
  injectFault: (fixture: RegionFixture, split: () => Promise<boolean>) => Promise<void>,
): Promise<void> =>
  withRegionFixture(async (fixture) => {
    const { endpoints, region, seconds } = fixture;
    const control = region.controls[0]!;
    const scan = () => endpoints.askUntilDone('Scan', { TableName, ConsistentRead: true });
    await endpoints.askUntilDone('CreateTable', createBank);
    await updateAccounts(fixture, 1);
    const before = await scan();
    await injectFault(fixture, () => control.split(TableName, keyHashAtFraction(1, 4)));
    while (!(await control.finishSplits(TableName))) await seconds(1);
    expect(await scan()).toEqual(before);
    await updateAccounts(fixture, 2);
    expect(await scan()).toMatchObject({ Count: 30 });
  });

it.each(nodes)(
  'splits while %s is down, and that node later forms a quorum when another fails',
  { tags: 'full' },
  (node) =>
    expectItemsSurvive(async ({ region, seconds }, split) => {
      const splitting = split();
      region.powerOff(node);
      const isSplit = await splitting;
      region.start(node);
      await seconds(20);
      // The group rejects the split if a log replica has replaced the node first.
      expect(isSplit || (await split())).toBe(true);
      region.powerOff(nodes.find((each) => each !== node)!);
    }),
);

it(
  'a member that missed a split is replaced in the child group before it is replaced in the parent group',
  { tags: 'full' },
  () =>
    expectItemsSurvive(async ({ region, seconds }) => {
      const replicasOn = (node: string) => region.machine(node).node!.replicas;
      const { size } = replicasOn('n1');
      const hasChild = (node: string): boolean => replicasOn(node).size > size;
      const splitting = region.controls[0]!.splitter.split(TableName);
      while (!nodes.some(hasChild)) await seconds(0.0001);
      const [upNode, downNode] = [nodes.find(hasChild)!, nodes.find((node) => !hasChild(node))!];
      region.powerOff(downNode);
      const { group: parent, child } = await splitting;
      const isMemberOf = (group: number): boolean => {
        const { members } = replicasOn(upNode).get(group)!.state.group;
        return members.some((member) => member.startsWith(downNode));
      };
      const membershipHistory = new Set<string>();
      for (; isMemberOf(parent) || isMemberOf(child); await seconds(0.02))
        membershipHistory.add(`parent ${isMemberOf(parent)}, child ${isMemberOf(child)}`);
      expect([...membershipHistory].at(-1)).toBe('parent true, child false');
      expect(membershipHistory).not.toContain('parent false, child true');
      region.start(downNode);
    }),
);

it.each(isLong ? [4, 8, 12, 16, 20, 24, 28] : [4, 16, 28])(
  'recovers when all nodes lose power %i ms into a split',
  { tags: 'full' },
  (delayMs) =>
    expectItemsSurvive(async ({ region, seconds }, split) => {
      const splitting = split();
      expect(await Promise.race([splitting, seconds(delayMs / 1_000)])).toBeUndefined();
      for (const node of nodes) region.powerOff(node);
      await seconds(1);
      for (const node of nodes) region.start(node);
      await splitting;
    }),
);

it('refuses a split while a replica is missing, without using up a group number, and says what to do', () =>
  withRegionFixture(async ({ endpoints, region, seconds }) => {
    await endpoints.askUntilDone('CreateTable', createBank);
    await endpoints.askUntilDone('UpdateItem', booking('a', 1, 0));
    const { splitter } = region.controls[0]!;
    // Given statuses that show no leader, the splitter fetches them again.
    const { child } = await splitter.split(TableName, undefined, []);
    region.powerOff('n2');
    await seconds(15);
    await expect(splitter.split(TableName)).rejects.toThrow(
      /^group \d+ cannot split: a replica is missing; try again once/,
    );
    region.start('n2');
    await seconds(20);
    expect(await splitter.split(TableName)).toMatchObject({ child: child + 1 });
  }));

it('a split delays no write by more than 100 ms', { tags: 'full' }, () =>
  withRegionFixture(async ({ endpoints, region, first: endpoint, seconds }) => {
    await endpoints.askUntilDone('CreateTable', createBank);
    await endpoints.askUntilDone('UpdateItem', booking('a', 0, 0));
    let [isOver, longestUs] = [false, 0];
    const write = async (k: string): Promise<void> => {
      while (!isOver) {
        const startUs = region.events.nowUs;
        const { error } = await endpoint.ask('PutItem', { TableName, Item: { k: { S: k } } });
        expect(error).toBeUndefined();
        longestUs = Math.max(longestUs, region.events.nowUs - startUs);
      }
    };
    const writers = Array.from({ length: 12 }, (_, i) => write(`k${i}`));
    for (const eighths of isLong ? [1, 3, 5, 7] : [3]) {
      expect(await region.controls[0]!.split(TableName, keyHashAtFraction(eighths, 8))).toBe(true);
      await seconds(0.2);
    }
    isOver = true;
    await Promise.all(writers);
    expect(longestUs).toBeLessThanOrEqual(100_000);
  }),
);

it('leaves no group behind when a table is deleted at any point of a split', { tags: 'full' }, () =>
  withRegionFixture(async ({ endpoints, region, seconds }) => {
    const createTable = async (): Promise<void> => {
      await endpoints.askUntilDone('CreateTable', createBank);
      await endpoints.askUntilDone('UpdateItem', booking('a', 1, 0));
    };
    await createTable();
    await endpoints.askUntilDone('DeleteTable', { TableName });
    await seconds(15);
    const before = region.groups;
    const splitOutcomes = new Set<boolean>();
    // How long after the start of the split the table is deleted. If negative, it is deleted first.
    for (const delayMs of [-12, -6, -3, 0, 6, 12, 18, 25]) {
      await createTable();
      const split = seconds(Math.max(0, -delayMs) / 1_000)
        .then(() => region.controls[0]!.splitter.split(TableName))
        .then(Boolean, () => false);
      await seconds(Math.max(0, delayMs) / 1_000);
      await endpoints.askUntilDone('DeleteTable', { TableName });
      splitOutcomes.add(await split);
      await seconds(15);
      expect(region.groups).toEqual(before);
    }
    expect(splitOutcomes).toEqual(new Set([false, true]));
  }),
);
