/**
 * Restoring a region from its archive either yields a consistent snapshot or is refused.
 *
 * The control plane publishes completeness marks ("marks"), each of which proves that the archive
 * has every group's writes up to some time. The archive's head object names the newest mark. A
 * restore guarantees every write that was acknowledged before its `provenMs`.
 */
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { FilledNode } from '../../../src/services/backup/filledNode.ts';
import { planRestore } from '../../../src/services/backup/restorePlan.ts';
import type { RestoreRequest } from '../../../src/services/backup/restorePlan.ts';
import { restoreRegion } from '../../../src/services/backup/restoreRegion.ts';
import type { RestoreResult } from '../../../src/services/backup/restoreRegion.ts';
import { Metadata } from '../../../src/services/metadata/metadata.ts';
import { defaultLimits } from '../../../src/services/replica/limits.ts';
import { Unavailable } from '../../../src/services/requests/client.ts';
import { Archive } from '../../../src/storage/archive/archive.ts';
import { groupName } from '../../../src/storage/archive/archiveManifest.ts';
import {
  CompleteMarks,
  headName,
  marksPrefix,
} from '../../../src/storage/archive/completeMarks.ts';
import type { ObjectStore } from '../../../src/storage/archive/objectStore.ts';
import { newHistoryId } from '../../../src/storage/identity.ts';
import { readOnlyStore } from '../../simulation/archiveWatch.ts';
import {
  bankTable as TableName,
  claim,
  createBank,
  releaseClaim,
  itemAt,
  balanceOf,
} from '../../simulation/bankRequests.ts';
import type { BankItem } from '../../simulation/bankRequests.ts';
import { faultFreeTimes, withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { createProcessDisk } from '../../simulation/processDisk.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';
import { configOf, hosts } from '../../simulation/simulatedRegion.ts';
import { isLong } from '../../tier.ts';

type ArchiveObjects = ReadonlyMap<string, Buffer>;

const accounts = Array.from({ length: 12 }, (_, i) => `account ${i}`);
const config = configOf(faultFreeTimes, hosts);
const latestTime = { atMs: Infinity };

const addMoney = (account: string, amount: number): object => ({
  ...itemAt(account),
  UpdateExpression: 'ADD money :amount',
  ExpressionAttributeValues: { ':amount': { N: `${amount}` } },
});

/** Creates accounts whose balances sum to zero. Completeness marks are published from the start. */
async function openBank({ region, endpoints }: RegionFixture) {
  const control = region.controls[0]!;
  control.startPublishingCheckpoints(region.objects.storeOf(control.proc));
  await endpoints.askUntilDone('CreateTable', { ...createBank, StreamSpecification: undefined });
  for (const account of accounts) await endpoints.askUntilDone('UpdateItem', addMoney(account, 0));
  return { nowMs: control.proc.wallMs, archive: () => new Map(region.objects.all) };
}

/** Runs transactions that each transfer money and either create or delete a pair of items. */
async function runTransfers(
  { endpoints, seconds }: RegionFixture,
  forSeconds: number,
  heavySeconds = forSeconds,
): Promise<void> {
  let isOver = false;
  let pauseSeconds = 0.03;
  const clients = [0, 1, 2].map(async (client) => {
    const random = new SeededRandom(client);
    const ownAccounts = accounts.filter((_, i) => i % 3 === client);
    for (let n = 0; !isOver; n += 1, await seconds(pauseSeconds)) {
      const [from, amount] = [random.between(0, 3), random.between(1, 50)];
      const pairAction = n % 2 === 0 ? claim : releaseClaim;
      const TransactItems = [
        { Update: addMoney(ownAccounts[from % 4]!, -amount) },
        { Update: addMoney(ownAccounts[(from + 1) % 4]!, amount) },
        pairAction(`user ${client}`, `name ${client}`),
        pairAction(`name ${client}`, `user ${client}`),
      ];
      await endpoints.askUntilDone('TransactWriteItems', { TransactItems });
    }
  });
  await seconds(heavySeconds);
  pauseSeconds = 0.5;
  await seconds(forSeconds - heavySeconds);
  isOver = true;
  await Promise.all(clients);
}

interface RestoredRegion {
  readonly restored: RestoreResult;
  readonly table: readonly BankItem[];
  readonly index: readonly BankItem[];
}

/**
 * Restores a region, starts it, and reads its table and index once it has finished the work that
 * was in progress.
 */
function restore(objects: ArchiveObjects, request: RestoreRequest): Promise<RestoredRegion> {
  const work = async ({ region, endpoints, seconds }: RegionFixture): Promise<RestoredRegion> => {
    for (const machine of region.machines.values()) {
      region.kill(machine.id);
      machine.wipe();
      machine.hasStarted = true;
    }
    const [from, proc, random] = [
      readOnlyStore(objects),
      region.spawnProcess('control'),
      new SeededRandom(1),
    ];
    const restored = await restoreRegion(await planRestore(from, config, request), {
      region: config,
      from,
      to: region.objects.storeOf(proc),
      history: newHistoryId(),
      open: (id) => {
        const { disk, itemEngine, state } = region.machine(id);
        const openEngine = (): ReturnType<typeof itemEngine.open> =>
          itemEngine.open(proc, state, random);
        return FilledNode.openOnDisk(createProcessDisk(proc, disk, state, random), openEngine);
      },
    });
    proc.exit(true);
    region.startAll();
    await seconds(15);
    const scan = async (extra: object): Promise<readonly BankItem[]> => {
      const { Items } = await endpoints.askUntilDone('Scan', { TableName, ...extra });
      return (Items as BankItem[]).sort((a, b) => a.k.S.localeCompare(b.k.S));
    };
    const table = await scan({ ConsistentRead: true });
    return { restored, table, index: await scan({ IndexName: 'byMoney' }) };
  };
  // With the original seed, new writes would reuse the original idempotency tokens and be mistaken
  // for retries.
  return withRegionFixture(work, undefined, 2);
}

function expectConsistent({ restored, table, index }: RestoredRegion): void {
  const balances = table.filter(({ money }) => money !== undefined);
  const partners = table.flatMap(({ partner }) => partner?.S ?? []);
  expect([restored.warnings, restored.missing]).toEqual([[], []]);
  expect([balances.length, balances.reduce((sum, item) => sum + balanceOf(item), 0)]).toEqual([
    12, 0,
  ]);
  expect(table.flatMap(({ k, partner }) => (partner ? k.S : [])).sort()).toEqual(partners.sort());
  expect(index).toEqual(balances);
}

const withoutObjects = (
  objects: ArchiveObjects,
  isLost: (name: string) => boolean,
): ArchiveObjects => new Map([...objects].filter(([name]) => !isLost(name)));

const writableStore = (objects: Map<string, Buffer>): ObjectStore => ({
  ...readOnlyStore(objects),
  get: async (name) => objects.get(name),
  put: async (name, bytes) => void objects.set(name, Buffer.from(bytes)),
});

const planRestoreFrom = (
  objects: ArchiveObjects,
  request: RestoreRequest,
): ReturnType<typeof planRestore> => planRestore(readOnlyStore(objects), config, request);

const timeInError = (error: unknown): number =>
  Date.parse(/through (\S+Z)/.exec(String(error))![1]!);

describe('a region that is lost during transfers, with clock skew', () => {
  let objects: ArchiveObjects;
  let [transfersStartMs, lostMs] = [0, 0];
  const tableGroup = 1_000_002;

  beforeAll(() =>
    withRegionFixture(async (fixture) => {
      fixture.region.machine('n1').clocks.wallOffsetUs = 300_000;
      fixture.region.machine('n3').clocks.wallOffsetUs = -400_000;
      const { nowMs, archive } = await openBank(fixture);
      await fixture.seconds(12);
      transfersStartMs = nowMs();
      // The load is heavy at the offsets below, so that transactions are in progress.
      await runTransfers(fixture, 14, isLong ? 14 : 2);
      [objects, lostMs] = [archive(), nowMs()];
    }),
  );

  const offsetsMs = isLong ? Array.from({ length: 60 }, (_, i) => 53 * i) : [1_730];
  it.each(offsetsMs)(
    'restores complete transactions and a matching index at %i ms into the transfers',
    { tags: 'full' },
    async (offsetMs) => {
      const audit = await restore(objects, { atMs: transfersStartMs + offsetMs });
      expectConsistent(audit);
      expect(audit.restored.atMs).toBe(transfersStartMs + offsetMs);
    },
  );

  it(
    'falls back from the time of the loss to the latest time that all groups have archived',
    { tags: 'full' },
    async () => {
      const audit = await restore(objects, { atMs: lostMs });
      expectConsistent(audit);
      expect(audit.table.some((item) => item.money && balanceOf(item) !== 0)).toBe(true);
      expect(audit.restored.atMs).toBe((await planRestoreFrom(objects, latestTime)).atMs);
      expect(audit.restored.atMs).toBeLessThan(lostMs);
      expect(audit.restored.provenMs).toBe(audit.restored.atMs);
    },
  );

  it('guarantees the writes up to a mark shortly before the restore time, and falls back to an earlier mark if that one is lost', async () => {
    const atMs = transfersStartMs + 4_000;
    const { provenMs } = await planRestoreFrom(objects, { atMs });
    expect(atMs - provenMs).toSatisfy((ms: number) => ms > 0 && ms < 10_000);
    const remaining = withoutObjects(objects, (name) => name.includes(`${provenMs}-`));
    expect(remaining.size).toBe(objects.size - 1);
    expect((await planRestoreFrom(remaining, { atMs })).provenMs).toBeLessThan(provenMs);
  });

  it('warns about a restore time before the first write', async () => {
    const { findings } = await planRestoreFrom(objects, { atMs: transfersStartMs - 86_400_000 });
    expect(findings.warnings).toContainEqual(expect.stringContaining('the region is empty'));
  });

  it('refuses a time long after the end of the archive, and names the latest restorable time', async () => {
    const error = await planRestoreFrom(objects, { atMs: lostMs + 60_000 }).catch(
      (thrown: unknown) => thrown,
    );
    expect(timeInError(error)).toBe((await planRestoreFrom(objects, latestTime)).atMs);
  });

  it('refuses to restore if any one group is missing, unless a partial restore is allowed', async () => {
    for (const { number } of (await planRestoreFrom(objects, latestTime)).groups) {
      const remaining = withoutObjects(objects, (name) => name.startsWith(groupName(number)));
      const expectedError = new RegExp(`slots 1 to \\d+ of group ${number}\\b`);
      await expect(planRestoreFrom(remaining, latestTime)).rejects.toThrow(expectedError);
      expect(
        (await planRestoreFrom(remaining, { ...latestTime, allowPartial: true })).findings
          .missing[0],
      ).toMatch(expectedError);
    }
  });

  it("refuses an older copy of one group's archive, and names a time that the copy covers", async () => {
    const olderArchive = new Map(
      withoutObjects(objects, (name) => name.startsWith(groupName(tableGroup))),
    );
    const store = writableStore(olderArchive);
    const fullArchive = new Archive(readOnlyStore(objects));
    // These `marks` are the timestamps of slots, not completeness marks.
    for await (const { entries, marks } of fullArchive.batches(
      tableGroup,
      1,
      (await fullArchive.slotAt(tableGroup, transfersStartMs))!,
    ))
      await new Archive(store).add(tableGroup, entries, { marks });
    const error = await planRestoreFrom(olderArchive, latestTime).catch(
      (thrown: unknown) => thrown,
    );
    expect(String(error)).toContain(`of group ${tableGroup}`);
    expect(
      (await planRestoreFrom(olderArchive, { atMs: timeInError(error) })).findings.missing,
    ).toEqual([]);
  });

  it('refuses to restore if a segment is missing, and restores the other groups if a partial restore is allowed', async () => {
    const segment = [...objects.keys()]
      .filter((name) => name.startsWith(`${groupName(tableGroup)}-`))
      .sort()[1]!;
    const remaining = withoutObjects(objects, (name) => name === segment);
    await expect(restore(remaining, latestTime)).rejects.toThrow(segment);
    const { restored, table } = await restore(remaining, { ...latestTime, allowPartial: true });
    expect(restored.missing).toEqual([expect.stringContaining(segment)]);
    expect(table.length).toBeGreaterThan(6);
  });

  it('refuses an archive that has lost its completeness marks, or all its objects', async () => {
    const remaining = withoutObjects(objects, (name) => name.includes('complete'));
    await expect(planRestoreFrom(remaining, latestTime)).rejects.toThrow('its completeness marks');
    await expect(planRestoreFrom(new Map(), { ...latestTime, allowPartial: true })).rejects.toThrow(
      'is empty or absent',
    );
  });

  it('refuses an archive that has lost its marks and its owner record, but still has its head object', async () => {
    const remaining = withoutObjects(
      objects,
      (name) => !name.startsWith('group-') && name !== headName,
    );
    await expect(planRestoreFrom(remaining, latestTime)).rejects.toThrow('its completeness marks');
  });

  it(
    'accepts an archive from a version without marks with a warning, unless its table records are missing',
    { tags: 'full' },
    async () => {
      const legacyArchive = withoutObjects(objects, (name) => !name.startsWith('group-'));
      const audit = await restore(legacyArchive, { atMs: transfersStartMs + 1_000 });
      expect(audit.restored.warnings).toEqual([expect.stringContaining('cannot prove')]);
      expectConsistent({ ...audit, restored: { ...audit.restored, warnings: [] } });
      const remaining = withoutObjects(legacyArchive, (name) => name.startsWith(groupName(1)));
      await expect(planRestoreFrom(remaining, latestTime)).rejects.toThrow('all of group 1,');
    },
  );
});

it.each(['new', 'lost during a restart'])(
  'refuses an archive that is %s until its first mark, which a graceful stop publishes',
  { tags: 'full' },
  (kind) =>
    withRegionFixture(async ({ region, endpoints, seconds }) => {
      await endpoints.askUntilDone('CreateTable', createBank);
      for (const account of accounts)
        await endpoints.askUntilDone('UpdateItem', addMoney(account, 0));
      const { all } = region.objects;
      if (kind !== 'new') {
        await seconds(8);
        for (const id of region.hosts) region.kill(id);
        all.clear();
        region.startAll();
      }
      await seconds(15);
      await expect(planRestoreFrom(all, latestTime)).rejects.toThrow('a first completeness mark');
      const { findings } = await planRestoreFrom(all, { ...latestTime, allowPartial: true });
      expect(findings.missing).toEqual([expect.stringContaining('a first completeness mark')]);

      const control = region.controls[0]!;
      await control.startPublishingCheckpoints(region.objects.storeOf(control.proc)).close();
      expect((await planRestoreFrom(all, latestTime)).provenMs).toBeGreaterThan(0);
    }),
);

it(
  'rewrites only one object while the region is idle, and can restore to any time in that period',
  { tags: 'full' },
  () =>
    withRegionFixture(async (fixture) => {
      const { nowMs, archive } = await openBank(fixture);
      await fixture.seconds(20);
      const before = archive();
      await fixture.seconds(30);
      const changed = [...archive()].filter(([name, bytes]) => before.get(name) !== bytes);
      expect(changed.map(([name]) => name)).toEqual(['archive-complete']);
      const atMs = nowMs() - 10_000;
      expect(await planRestoreFrom(archive(), { atMs })).toMatchObject({
        atMs,
        findings: { warnings: [] },
      });
    }),
);

it(
  'warns that an outage may have delayed the timestamps of acknowledged writes',
  { tags: 'full' },
  () =>
    withRegionFixture(async (fixture) => {
      const { region, endpoints, seconds } = fixture;
      const { nowMs, archive } = await openBank(fixture);
      await seconds(12);
      const sentMs = nowMs();
      await endpoints.askUntilDone('UpdateItem', itemAt('last'));
      for (const id of region.hosts) region.kill(id);
      await seconds(10);
      region.startAll();
      await seconds(15);
      const { provenMs, findings } = await planRestoreFrom(archive(), { atMs: sentMs + 2_000 });
      expect(provenMs).toSatisfy((ms: number) => ms > sentMs - 10_000 && ms <= sentMs);
      expect(findings.warnings).toEqual([expect.stringContaining('may mean an outage')]);
    }),
);

it('publishes no marks from a control plane that cannot list the tables, and warns about newer writes', () =>
  withRegionFixture(async (fixture) => {
    const { region, endpoints, seconds } = fixture;
    const { nowMs, archive } = await openBank(fixture);
    await seconds(12);
    const stoppedMs = nowMs();
    region.controls[0]!.proc.exit(true);
    const find = vi.spyOn(Metadata.prototype, 'find');
    find.mockRejectedValue(new Unavailable('no quorum'));
    onTestFinished(() => find.mockRestore());
    region.startControlPlanes();
    const control = region.controls.at(-1)!;
    control.startPlacement();
    const marker = control.startPublishingCheckpoints(region.objects.storeOf(control.proc));
    await seconds(30);
    find.mockRestore();
    await endpoints.askUntilDone('UpdateItem', itemAt('last'));
    expect(marker.throughMs).toBeUndefined();
    control.proc.exit(true);
    await seconds(6);
    const { atMs, findings } = await planRestoreFrom(archive(), latestTime);
    expect(atMs).toBeLessThan(stoppedMs);
    expect(findings.warnings).toEqual([expect.stringContaining('some groups have writes up to')]);
  }));

it('restores a table with the writes made just before its deletion', { tags: 'full' }, async () => {
  const { objects, atMs } = await withRegionFixture(async (fixture) => {
    const { nowMs, archive } = await openBank(fixture);
    await fixture.seconds(12);
    await runTransfers(fixture, 1);
    await fixture.endpoints.askUntilDone('UpdateItem', { ...itemAt('last') });
    await fixture.seconds(0.6);
    const beforeMs = nowMs();
    await fixture.endpoints.askUntilDone('DeleteTable', { TableName });
    await fixture.seconds(20);
    return { objects: archive(), atMs: beforeMs };
  });
  const audit = await restore(objects, { atMs });
  expectConsistent(audit);
  expect(audit.table).toContainEqual({ k: { S: 'last' } });

  // Simulate a region that was upgraded after the deletion, so that its first mark does not list
  // the table.
  const { value: newest } = await new CompleteMarks(readOnlyStore(objects))
    .newestFirstUpTo(Infinity)
    .next();
  const upgradedArchive = new Map(withoutObjects(objects, (name) => name.startsWith(marksPrefix)));
  await new CompleteMarks(writableStore(upgradedArchive)).add(newest);
  const { slots, findings } = await planRestoreFrom(upgradedArchive, { atMs });
  expect([...slots.keys()]).toEqual(audit.restored.groups.map(({ group }) => group));
  expect(findings.warnings).toContainEqual(expect.stringContaining('before its first'));
});

it(
  'publishes no false completeness mark when the archive loses every object except its head',
  { tags: 'full' },
  () =>
    withRegionFixture(async (fixture) => {
      const { nowMs, archive } = await openBank(fixture);
      await fixture.seconds(15);
      const { all } = fixture.region.objects;
      const owner = await new Archive(readOnlyStore(all)).owner();
      for (const name of all.keys()) if (name !== headName) all.delete(name);
      const lostMs = nowMs();
      // Write a new owner record, as the first leader to notice the loss would.
      await new Archive(writableStore(all)).setOwner({ ...owner!, sinceMs: lostMs, marked: false });
      const throughMs = async () => (await new CompleteMarks(readOnlyStore(all)).head())!.throughMs;
      for (let i = 0; i < 60 && (await throughMs()) <= lostMs; i += 1) await fixture.seconds(1);
      expect((await planRestoreFrom(archive(), latestTime)).provenMs).toBeGreaterThan(lostMs);
    }),
);

it.each(['empty', 'older'])(
  'refills an archive that was replaced by an %s one, and refuses to restore to the times that were lost',
  { tags: 'full' },
  async (kind) => {
    const times = { ...faultFreeTimes, limits: { ...defaultLimits, truncateAfterSlots: 2 } };
    const work = async (fixture: RegionFixture) => {
      const { nowMs, archive } = await openBank(fixture);
      await fixture.seconds(15);
      const [olderArchive, retainedMs] = [archive(), nowMs() - 10_000];
      await runTransfers(fixture, 1);
      const lostMs = nowMs();
      await fixture.seconds(20);
      const { all } = fixture.region.objects;
      all.clear();
      for (const [name, bytes] of kind === 'older' ? olderArchive : []) all.set(name, bytes);
      await fixture.seconds(30);
      await fixture.endpoints.askUntilDone('UpdateItem', itemAt('last'));
      await fixture.seconds(15);
      const { Items } = await fixture.endpoints.askUntilDone('Scan', { TableName });
      return {
        objects: archive(),
        groups: fixture.region.groups,
        Items: Items as BankItem[],
        retainedMs,
        lostMs,
      };
    };
    const { objects, groups, Items, retainedMs, lostMs } = await withRegionFixture(
      work,
      undefined,
      1,
      times,
    );
    const archive = new Archive(readOnlyStore(objects));
    // A `.born-` object records that a group's archive starts from a snapshot.
    expect([...objects.keys()].filter((name) => name.includes('.born-'))).not.toEqual([]);
    for (const group of groups) expect(await archive.verify(group)).toEqual([]);
    const audit = await restore(objects, latestTime);
    expectConsistent(audit);
    expect(new Set(audit.table)).toEqual(new Set(Items));
    await expect(restore(objects, { atMs: lostMs })).rejects.toThrow('the archive lacks');
    const outcome = await planRestoreFrom(objects, { atMs: retainedMs }).then(
      () => 'restored',
      () => 'refused',
    );
    expect(outcome).toBe(kind === 'older' ? 'restored' : 'refused');
  },
);
