/**
 * All storage nodes run out of disk space at the same time, as disks of equal size do.
 * `booking(account, id, amount)` is an update of one account in the table `bank`.
 */
import { describe, expect, it } from 'vitest';
import { bankTable, booking, createBank, itemAt } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { fillDisk } from '../../simulation/diskFaults.ts';
import { storageNodes } from '../../simulation/simulatedRegion.ts';

const accounts = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
const rejectionMatching = (reason: RegExp): object => ({
  error: 'ServiceUnavailable',
  json: { message: expect.stringMatching(reason) },
});

async function openAccounts({ endpoints, seconds }: RegionFixture): Promise<void> {
  await endpoints.askUntilDone('CreateTable', createBank);
  for (const account of accounts)
    await endpoints.askUntilDone('UpdateItem', booking(account, 0, 0));
  await seconds(2);
}

async function expectReads({ first: endpoint }: RegionFixture): Promise<void> {
  for (const ConsistentRead of [true, false]) {
    const reads = accounts.map((k) => endpoint.ask('GetItem', { ...itemAt(k), ConsistentRead }));
    const found = (await Promise.all(reads)).filter(({ json }) => json['Item'] !== undefined);
    expect(found).toHaveLength(accounts.length);
  }
}

async function expectWrites({ first: endpoint }: RegionFixture): Promise<void> {
  for (const account of accounts)
    expect((await endpoint.ask('UpdateItem', booking(account, 2, 0))).error).toBeUndefined();
}

describe('disks with only their reserve left', () => {
  it('serve reads and deletes, reject new data with the reason, and resume', () =>
    withRegionFixture(async (fixture) => {
      const { region, first: endpoint, seconds } = fixture;
      await openAccounts(fixture);
      await fixture.endpoints.askUntilDone('CreateTable', { ...createBank, TableName: 'old' });
      const freeSpaceCallbacks = storageNodes.map((node) => fillDisk(region, node, 'low'));
      await seconds(1);

      const almostFullRejection = rejectionMatching(/the disks of n1, n2, n3 are almost full/);
      const transact = (...TransactItems: object[]) =>
        endpoint.ask('TransactWriteItems', { TransactItems });
      const startUs = region.events.nowUs;
      expect(await endpoint.ask('UpdateItem', booking('a', 1, 0))).toMatchObject(
        almostFullRejection,
      );
      expect(region.events.nowUs - startUs).toBeLessThan(500_000);
      const deleteAndUpdate = await transact(
        { Delete: itemAt('a') },
        { Update: booking('b', 1, 0) },
      );
      expect(deleteAndUpdate).toMatchObject(almostFullRejection);
      await seconds(1);
      await expectReads(fixture);

      expect((await endpoint.ask('DeleteItem', itemAt('a'))).error).toBeUndefined();
      const deletes = await transact({ Delete: itemAt('b') }, { Delete: itemAt('c') });
      expect(deletes.error).toBeUndefined();
      expect((await endpoint.ask('DeleteTable', { TableName: 'old' })).error).toBeUndefined();
      await seconds(10);
      expect((await endpoint.ask('ListTables', {})).json['TableNames']).toEqual([bankTable]);
      const index = await endpoint.ask('Scan', { TableName: bankTable, IndexName: 'byMoney' });
      expect(index.json['Count']).toBe(accounts.length - 3);

      for (const freeSpace of freeSpaceCallbacks) freeSpace();
      await seconds(1);
      await expectWrites(fixture);
    }));

  it('accept writes as long as a majority has space', () =>
    withRegionFixture(async (fixture) => {
      await openAccounts(fixture);
      fillDisk(fixture.region, 'n1', 'low');
      await fixture.seconds(1);
      await expectWrites(fixture);
    }));
});

describe('disks that another program has filled', () => {
  it('serve reads, and resume without an operator', { tags: 'full' }, () =>
    withRegionFixture(async (fixture) => {
      const { region, first: endpoint, seconds } = fixture;
      await openAccounts(fixture);
      const freeSpaceCallbacks = storageNodes.map((node) => fillDisk(region, node, 'full'));
      // These writes hit the full disks before any node has measured its free space.
      await Promise.all(
        accounts.map((account) => endpoint.ask('UpdateItem', booking(account, 1, 0))),
      );
      // Long enough for the control plane to try to add the log replica to every group.
      await seconds(10);
      await expectReads(fixture);
      const diskFullRejection = rejectionMatching(/the disks of n1, n2, n3 are full/);
      expect(await endpoint.ask('UpdateItem', booking('a', 1, 0))).toMatchObject(diskFullRejection);

      for (const freeSpace of freeSpaceCallbacks) freeSpace();
      await seconds(15);
      await expectWrites(fixture);
    }),
  );
});
