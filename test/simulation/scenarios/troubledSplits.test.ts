/** Splits under faults. Afterwards every item must exist exactly once and be writable. */
import { expect, it } from 'vitest';
import { placeAfter } from '../../../src/storage/placement.ts';
import { bankTable as TableName, booking, createBank } from '../bankCalls.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';

const nodes = ['n1', 'n2', 'n3'];

async function book({ endpoints }: Calm, amount: number): Promise<void> {
  for (let i = 0; i < 30; i += 1) await endpoints.insist('UpdateItem', booking(`a${i}`, amount, 0));
}

const keepsItems = (
  trouble: (calm: Calm, split: () => Promise<boolean>) => Promise<void>,
): Promise<void> =>
  inCalmRegion(async (calm) => {
    const { endpoints, region, seconds } = calm;
    const control = region.controls[0]!;
    const scan = () => endpoints.insist('Scan', { TableName, ConsistentRead: true });
    await endpoints.insist('CreateTable', createBank);
    await book(calm, 1);
    const before = await scan();
    await trouble(calm, () => control.split(TableName, placeAfter(1, 4)));
    while (!(await control.endSplits(TableName))) await seconds(1);
    expect(await scan()).toEqual(before);
    await book(calm, 2);
    expect(await scan()).toMatchObject({ Count: 30 });
  });

it.each(nodes)('splits while %s is down, and that node later forms a quorum when another fails', (node) =>
  keepsItems(async ({ region, seconds }, split) => {
    const done = split();
    region.powerOff(node);
    const isSplit = await done;
    region.start(node);
    await seconds(20);
    // The group rejects the split if a log replica has replaced the node first.
    expect(isSplit || (await split())).toBe(true);
    region.powerOff(nodes.find((each) => each !== node)!);
  }),
);

it('replaces a member that missed a split in the child before it does so in the parent', () =>
  keepsItems(async ({ region, seconds }) => {
    const replicasOn = (node: string) => region.machine(node).node!.replicas;
    const { size } = replicasOn('n1');
    const hasChild = (node: string): boolean => replicasOn(node).size > size;
    const done = region.controls[0]!.splitter.split(TableName);
    while (!nodes.some(hasChild)) await seconds(0.0001);
    const [here, away] = [nodes.find(hasChild)!, nodes.find((node) => !hasChild(node))!];
    region.powerOff(away);
    const { group: parent, child } = await done;
    const has = (number: number): boolean => {
      const { members } = replicasOn(here).get(number)!.state.group;
      return members.some((member) => member.startsWith(away));
    };
    const order = new Set<string>();
    for (; has(parent) || has(child); await seconds(0.02))
      order.add(`parent ${has(parent)}, child ${has(child)}`);
    expect([...order].at(-1)).toBe('parent true, child false');
    expect(order).not.toContain('parent false, child true');
    region.start(away);
  }));

it.each([4, 8, 12, 16, 20, 24, 28])('recovers when all nodes lose power %i ms into a split', (ms) =>
  keepsItems(async ({ region, seconds }, split) => {
    const done = split();
    expect(await Promise.race([done, seconds(ms / 1_000)])).toBeUndefined();
    for (const node of nodes) region.powerOff(node);
    await seconds(1);
    for (const node of nodes) region.start(node);
    await done;
  }),
);

it('refuses a split while a replica is missing, without using up a group number, and says what to do', () =>
  inCalmRegion(async ({ endpoints, region, seconds }) => {
    await endpoints.insist('CreateTable', createBank);
    await endpoints.insist('UpdateItem', booking('a', 1, 0));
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

it('delays no write by more than 100 ms', () =>
  inCalmRegion(async ({ endpoints, region, first, seconds }) => {
    await endpoints.insist('CreateTable', createBank);
    await endpoints.insist('UpdateItem', booking('a', 0, 0));
    let [isOver, longestUs] = [false, 0];
    const write = async (k: string): Promise<void> => {
      while (!isOver) {
        const atUs = region.events.nowUs;
        const { error } = await first.ask('PutItem', { TableName, Item: { k: { S: k } } });
        expect(error).toBeUndefined();
        longestUs = Math.max(longestUs, region.events.nowUs - atUs);
      }
    };
    const writing = Array.from({ length: 12 }, (_, i) => write(`k${i}`));
    for (const eighths of [1, 3, 5, 7]) {
      expect(await region.controls[0]!.split(TableName, placeAfter(eighths, 8))).toBe(true);
      await seconds(0.2);
    }
    isOver = true;
    await Promise.all(writing);
    expect(longestUs).toBeLessThanOrEqual(100_000);
  }));

it('leaves no group behind when a table is deleted at any point of a split', () =>
  inCalmRegion(async ({ endpoints, region, seconds }) => {
    const made = async (): Promise<void> => {
      await endpoints.insist('CreateTable', createBank);
      await endpoints.insist('UpdateItem', booking('a', 1, 0));
    };
    await made();
    await endpoints.insist('DeleteTable', { TableName });
    await seconds(15);
    const before = region.groups;
    const hasSplit = new Set<boolean>();
    for (const ms of [-12, -6, -3, 0, 6, 12, 18, 25]) {
      await made();
      const split = seconds(Math.max(0, -ms) / 1_000)
        .then(() => region.controls[0]!.splitter.split(TableName))
        .then(Boolean, () => false);
      await seconds(Math.max(0, ms) / 1_000);
      await endpoints.insist('DeleteTable', { TableName });
      hasSplit.add(await split);
      await seconds(15);
      expect(region.groups).toEqual(before);
    }
    expect(hasSplit).toEqual(new Set([false, true]));
  }));
