/** Restoring a region from its archive either yields a consistent cut or is refused. */
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { FilledNode } from '../../../src/services/backup/filledNode.ts';
import { planRestore } from '../../../src/services/backup/restorePlan.ts';
import type { RestoreRequest } from '../../../src/services/backup/restorePlan.ts';
import { restoreRegion } from '../../../src/services/backup/restoreRegion.ts';
import type { Restored } from '../../../src/services/backup/restoreRegion.ts';
import { Metadata } from '../../../src/services/metadata/metadata.ts';
import { usualLimits } from '../../../src/services/replica/limits.ts';
import { Unavailable } from '../../../src/services/requests/client.ts';
import { Archive } from '../../../src/storage/archive/archive.ts';
import { groupName } from '../../../src/storage/archive/archiveManifest.ts';
import {
  CompleteMarks,
  headName,
  marksPrefix,
} from '../../../src/storage/archive/completeMarks.ts';
import type { ObjectStore } from '../../../src/storage/archive/objectStore.ts';
import { newHistory } from '../../../src/storage/identity.ts';
import { storeOf } from '../archiveWatch.ts';
import {
  bankTable as TableName,
  claim,
  createBank,
  giveUp,
  itemAt,
  moneyOf,
} from '../bankCalls.ts';
import type { BankItem } from '../bankCalls.ts';
import { calmTimes, inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';
import { diskOf } from '../processDisk.ts';
import { SeededRandom } from '../seededRandom.ts';
import { configOf, hosts } from '../simulatedRegion.ts';

type Objects = ReadonlyMap<string, Buffer>;

const accounts = Array.from({ length: 12 }, (_, i) => `account ${i}`);
const config = configOf(calmTimes, hosts);
const latest = { atMs: Infinity };

const add = (account: string, amount: number): object => ({
  ...itemAt(account),
  UpdateExpression: 'ADD money :amount',
  ExpressionAttributeValues: { ':amount': { N: `${amount}` } },
});

/** Creates accounts whose balances sum to zero. Completeness marks are published from the start. */
async function openBank({ region, endpoints }: Calm) {
  const control = region.controls[0]!;
  control.beginMarking(region.objects.storeOf(control.life));
  await endpoints.insist('CreateTable', { ...createBank, StreamSpecification: undefined });
  for (const account of accounts) await endpoints.insist('UpdateItem', add(account, 0));
  return { nowMs: control.life.wallMs, archive: () => new Map(region.objects.all) };
}

/** Runs transactions that each transfer money and either create or delete a pair of items. */
async function trade({ endpoints, seconds }: Calm, forSeconds: number): Promise<void> {
  let isOver = false;
  const clients = [0, 1, 2].map(async (client) => {
    const random = new SeededRandom(client);
    const own = accounts.filter((_, i) => i % 3 === client);
    for (let n = 0; !isOver; n += 1, await seconds(0.03)) {
      const [from, amount] = [random.between(0, 3), random.between(1, 50)];
      const pair = n % 2 === 0 ? claim : giveUp;
      const TransactItems = [
        { Update: add(own[from % 4]!, -amount) },
        { Update: add(own[(from + 1) % 4]!, amount) },
        pair(`user ${client}`, `name ${client}`),
        pair(`name ${client}`, `user ${client}`),
      ];
      await endpoints.insist('TransactWriteItems', { TransactItems });
    }
  });
  await seconds(forSeconds);
  isOver = true;
  await Promise.all(clients);
}

interface Audit {
  readonly restored: Restored;
  readonly table: readonly BankItem[];
  readonly index: readonly BankItem[];
}

/**
 * Restores a region, starts it, and reads its table and index once it has finished the work that
 * was in progress.
 */
function restore(objects: Objects, request: RestoreRequest): Promise<Audit> {
  const work = async ({ region, endpoints, seconds }: Calm): Promise<Audit> => {
    for (const machine of region.machines.values()) {
      region.kill(machine.id);
      machine.wipe();
      machine.hasBegun = true;
    }
    const [from, life, random] = [storeOf(objects), region.lifeOn('control'), new SeededRandom(1)];
    const restored = await restoreRegion(await planRestore(from, config, request), {
      region: config,
      from,
      to: region.objects.storeOf(life),
      history: newHistory(),
      open: (id) => {
        const { disk, tables, state } = region.machine(id);
        const engine = (): ReturnType<typeof tables.open> => tables.open(life, state, random);
        return FilledNode.on(diskOf(life, disk, state, random), engine);
      },
    });
    life.end(true);
    region.startAll();
    await seconds(15);
    const scan = async (more: object): Promise<readonly BankItem[]> => {
      const { Items } = await endpoints.insist('Scan', { TableName, ...more });
      return (Items as BankItem[]).sort((a, b) => a.k.S.localeCompare(b.k.S));
    };
    const table = await scan({ ConsistentRead: true });
    return { restored, table, index: await scan({ IndexName: 'byMoney' }) };
  };
  // With the original seed, new writes would reuse the original idempotency tokens and be mistaken
  // for retries.
  return inCalmRegion(work, undefined, 2);
}

function expectWhole({ restored, table, index }: Audit): void {
  const held = table.filter(({ money }) => money !== undefined);
  const partners = table.flatMap(({ partner }) => partner?.S ?? []);
  expect([restored.warnings, restored.missing]).toEqual([[], []]);
  expect([held.length, held.reduce((sum, item) => sum + moneyOf(item), 0)]).toEqual([12, 0]);
  expect(table.flatMap(({ k, partner }) => (partner ? k.S : [])).sort()).toEqual(partners.sort());
  expect(index).toEqual(held);
}

const without = (objects: Objects, isLost: (name: string) => boolean): Objects =>
  new Map([...objects].filter(([name]) => !isLost(name)));

const writable = (objects: Map<string, Buffer>): ObjectStore => ({
  ...storeOf(objects),
  get: async (name) => objects.get(name),
  put: async (name, bytes) => void objects.set(name, Buffer.from(bytes)),
});

const plan = (objects: Objects, request: RestoreRequest): ReturnType<typeof planRestore> =>
  planRestore(storeOf(objects), config, request);

const timeIn = (error: unknown): number => Date.parse(/through (\S+Z)/.exec(String(error))![1]!);

describe('a region that is lost during transfers, with clock skew', () => {
  let objects: Objects;
  let [tradeMs, lostMs] = [0, 0];
  const ofTable = 1_000_002;

  beforeAll(() =>
    inCalmRegion(async (calm) => {
      calm.region.machine('n1').clocks.setUs = 300_000;
      calm.region.machine('n3').clocks.setUs = -400_000;
      const { nowMs, archive } = await openBank(calm);
      await calm.seconds(12);
      tradeMs = nowMs();
      await trade(calm, 14);
      [objects, lostMs] = [archive(), nowMs()];
    }),
  );

  const offsets = process.env['BISIM_LONG']
    ? Array.from({ length: 60 }, (_, i) => 53 * i)
    : [1_000, 1_730];
  it.each(offsets)(
    'restores complete transactions and a matching index at %i ms into the transfers',
    async (offsetMs) => {
      const audit = await restore(objects, { atMs: tradeMs + offsetMs });
      expectWhole(audit);
      expect(audit.restored.atMs).toBe(tradeMs + offsetMs);
    },
  );

  it('falls back from the time of the loss to the latest time that all groups have archived', async () => {
    const audit = await restore(objects, { atMs: lostMs });
    expectWhole(audit);
    expect(audit.table.some((item) => item.money && moneyOf(item) !== 0)).toBe(true);
    expect(audit.restored.atMs).toBe((await plan(objects, latest)).atMs);
    expect(audit.restored.atMs).toBeLessThan(lostMs);
    expect(audit.restored.provenMs).toBe(audit.restored.atMs);
  });

  it('proves completeness up to a time before the restore time, and an earlier one if a mark is lost', async () => {
    const atMs = tradeMs + 4_000;
    const { provenMs } = await plan(objects, { atMs });
    expect(atMs - provenMs).toSatisfy((ms: number) => ms > 0 && ms < 10_000);
    const left = without(objects, (name) => name.includes(`${provenMs}-`));
    expect(left.size).toBe(objects.size - 1);
    expect((await plan(left, { atMs })).provenMs).toBeLessThan(provenMs);
  });

  it('warns about a restore time before the first write', async () => {
    const { findings } = await plan(objects, { atMs: tradeMs - 86_400_000 });
    expect(findings.warnings).toContainEqual(expect.stringContaining('the region is empty'));
  });

  it('refuses a time long after the end of the archive, and names the latest restorable time', async () => {
    const error = await plan(objects, { atMs: lostMs + 60_000 }).catch((thrown: unknown) => thrown);
    expect(timeIn(error)).toBe((await plan(objects, latest)).atMs);
  });

  it('refuses to restore if any one group is missing, unless a partial restore is allowed', async () => {
    for (const { number } of (await plan(objects, latest)).groups) {
      const left = without(objects, (name) => name.startsWith(groupName(number)));
      const lack = new RegExp(`slots 1 to \\d+ of group ${number}\\b`);
      await expect(plan(left, latest)).rejects.toThrow(lack);
      expect((await plan(left, { ...latest, allowPartial: true })).findings.missing[0]).toMatch(
        lack,
      );
    }
  });

  it("refuses an older copy of one group's archive, and names a time that the copy covers", async () => {
    const older = new Map(without(objects, (name) => name.startsWith(groupName(ofTable))));
    const store = writable(older);
    const whole = new Archive(storeOf(objects));
    for await (const { entries, marks } of whole.parts(
      ofTable,
      1,
      (await whole.slotAt(ofTable, tradeMs))!,
    ))
      await new Archive(store).add(ofTable, entries, { marks });
    const error = await plan(older, latest).catch((thrown: unknown) => thrown);
    expect(String(error)).toContain(`of group ${ofTable}`);
    expect((await plan(older, { atMs: timeIn(error) })).findings.missing).toEqual([]);
  });

  it('refuses to restore if a segment is missing, and restores the other groups if a partial restore is allowed', async () => {
    const segment = [...objects.keys()]
      .filter((name) => name.startsWith(`${groupName(ofTable)}-`))
      .sort()[1]!;
    const left = without(objects, (name) => name === segment);
    await expect(restore(left, latest)).rejects.toThrow(segment);
    const { restored, table } = await restore(left, { ...latest, allowPartial: true });
    expect(restored.missing).toEqual([expect.stringContaining(segment)]);
    expect(table.length).toBeGreaterThan(6);
  });

  it('refuses an archive that has lost its completeness marks, or all its objects', async () => {
    const left = without(objects, (name) => name.includes('complete'));
    await expect(plan(left, latest)).rejects.toThrow('its completeness marks');
    await expect(plan(new Map(), { ...latest, allowPartial: true })).rejects.toThrow(
      'is empty or absent',
    );
  });

  it('refuses an archive that has lost its marks and its owner record, but not its head', async () => {
    const left = without(objects, (name) => !name.startsWith('group-') && name !== headName);
    await expect(plan(left, latest)).rejects.toThrow('its completeness marks');
  });

  it('accepts an archive from an earlier version with a warning, unless its table records are missing', async () => {
    const earlier = without(objects, (name) => !name.startsWith('group-'));
    const audit = await restore(earlier, { atMs: tradeMs + 1_000 });
    expect(audit.restored.warnings).toEqual([expect.stringContaining('cannot prove')]);
    expectWhole({ ...audit, restored: { ...audit.restored, warnings: [] } });
    const left = without(earlier, (name) => name.startsWith(groupName(1)));
    await expect(plan(left, latest)).rejects.toThrow('all of group 1,');
  });
});

it.each(['new', 'lost during a restart'])(
  'refuses an archive that is %s until its first mark, which a graceful stop publishes',
  (kind) =>
    inCalmRegion(async ({ region, endpoints, seconds }) => {
      await endpoints.insist('CreateTable', createBank);
      for (const account of accounts) await endpoints.insist('UpdateItem', add(account, 0));
      const { all } = region.objects;
      if (kind !== 'new') {
        await seconds(8);
        for (const id of region.hosts) region.kill(id);
        all.clear();
        region.startAll();
      }
      await seconds(15);
      await expect(plan(all, latest)).rejects.toThrow('a first completeness mark');
      const { findings } = await plan(all, { ...latest, allowPartial: true });
      expect(findings.missing).toEqual([expect.stringContaining('a first completeness mark')]);

      const control = region.controls[0]!;
      await control.beginMarking(region.objects.storeOf(control.life)).close();
      expect((await plan(all, latest)).provenMs).toBeGreaterThan(0);
    }),
);

it('rewrites only one object while the region is idle, and can restore to any time in that period', () =>
  inCalmRegion(async (calm) => {
    const { nowMs, archive } = await openBank(calm);
    await calm.seconds(20);
    const before = archive();
    await calm.seconds(30);
    const changed = [...archive()].filter(([name, bytes]) => before.get(name) !== bytes);
    expect(changed.map(([name]) => name)).toEqual(['archive-complete']);
    const atMs = nowMs() - 10_000;
    expect(await plan(archive(), { atMs })).toMatchObject({ atMs, findings: { warnings: [] } });
  }));

it('warns that an outage may have delayed the timestamps of acknowledged writes', () =>
  inCalmRegion(async (calm) => {
    const { region, endpoints, seconds } = calm;
    const { nowMs, archive } = await openBank(calm);
    await seconds(12);
    const sentMs = nowMs();
    await endpoints.insist('UpdateItem', itemAt('last'));
    for (const id of region.hosts) region.kill(id);
    await seconds(10);
    region.startAll();
    await seconds(15);
    const { provenMs, findings } = await plan(archive(), { atMs: sentMs + 2_000 });
    expect(provenMs).toSatisfy((ms: number) => ms > sentMs - 10_000 && ms <= sentMs);
    expect(findings.warnings).toEqual([expect.stringContaining('may mean an outage')]);
  }));

it('publishes no marks from a control plane that cannot list the tables, and warns about newer writes', () =>
  inCalmRegion(async (calm) => {
    const { region, endpoints, seconds } = calm;
    const { nowMs, archive } = await openBank(calm);
    await seconds(12);
    const endedMs = nowMs();
    region.controls[0]!.life.end(true);
    const find = vi.spyOn(Metadata.prototype, 'find');
    find.mockRejectedValue(new Unavailable('no quorum'));
    onTestFinished(() => find.mockRestore());
    region.startHealers();
    const control = region.controls.at(-1)!;
    control.place();
    const marker = control.beginMarking(region.objects.storeOf(control.life));
    await seconds(30);
    find.mockRestore();
    await endpoints.insist('UpdateItem', itemAt('last'));
    expect(marker.throughMs).toBeUndefined();
    control.life.end(true);
    await seconds(6);
    const { atMs, findings } = await plan(archive(), latest);
    expect(atMs).toBeLessThan(endedMs);
    expect(findings.warnings).toEqual([expect.stringContaining('some groups have writes up to')]);
  }));

it('restores a table with the writes made just before its deletion', async () => {
  const { objects, atMs } = await inCalmRegion(async (calm) => {
    const { nowMs, archive } = await openBank(calm);
    await calm.seconds(12);
    await trade(calm, 1);
    await calm.endpoints.insist('UpdateItem', { ...itemAt('last') });
    await calm.seconds(0.6);
    const beforeMs = nowMs();
    await calm.endpoints.insist('DeleteTable', { TableName });
    await calm.seconds(20);
    return { objects: archive(), atMs: beforeMs };
  });
  const audit = await restore(objects, { atMs });
  expectWhole(audit);
  expect(audit.table).toContainEqual({ k: { S: 'last' } });

  // Simulate a region that was upgraded after the deletion, so that its first mark does not list
  // the table.
  const { value: newest } = await new CompleteMarks(storeOf(objects)).upTo(Infinity).next();
  const upgraded = new Map(without(objects, (name) => name.startsWith(marksPrefix)));
  await new CompleteMarks(writable(upgraded)).add(newest);
  const { slots, findings } = await plan(upgraded, { atMs });
  expect([...slots.keys()]).toEqual(audit.restored.groups.map(({ group }) => group));
  expect(findings.warnings).toContainEqual(expect.stringContaining('before its first'));
});

it('publishes no false mark after an archive loss that an in-flight write of the head survived', () =>
  inCalmRegion(async (calm) => {
    const { nowMs, archive } = await openBank(calm);
    await calm.seconds(15);
    const { all } = calm.region.objects;
    const owner = await new Archive(storeOf(all)).owner();
    for (const name of all.keys()) if (name !== headName) all.delete(name);
    const lostMs = nowMs();
    // Claim the archive, as the first leader to notice the loss would.
    await new Archive(writable(all)).own({ ...owner!, sinceMs: lostMs, marked: false });
    const throughMs = async () => (await new CompleteMarks(storeOf(all)).head())!.throughMs;
    for (let i = 0; i < 60 && (await throughMs()) <= lostMs; i += 1) await calm.seconds(1);
    expect((await plan(archive(), latest)).provenMs).toBeGreaterThan(lostMs);
  }));

it.each(['empty', 'older'])(
  'reseeds an %s archive, and refuses to restore to the times that were lost',
  async (kind) => {
    const times = { ...calmTimes, limits: { ...usualLimits, cutSlots: 2 } };
    const work = async (calm: Calm) => {
      const { nowMs, archive } = await openBank(calm);
      await calm.seconds(15);
      const [older, retainedMs] = [archive(), nowMs() - 10_000];
      await trade(calm, 1);
      const lostMs = nowMs();
      await calm.seconds(20);
      const { all } = calm.region.objects;
      all.clear();
      for (const [name, bytes] of kind === 'older' ? older : []) all.set(name, bytes);
      await calm.seconds(30);
      await calm.endpoints.insist('UpdateItem', itemAt('last'));
      await calm.seconds(15);
      const { Items } = await calm.endpoints.insist('Scan', { TableName });
      return {
        objects: archive(),
        groups: calm.region.groups,
        Items: Items as BankItem[],
        retainedMs,
        lostMs,
      };
    };
    const { objects, groups, Items, retainedMs, lostMs } = await inCalmRegion(
      work,
      undefined,
      1,
      times,
    );
    const archive = new Archive(storeOf(objects));
    expect([...objects.keys()].filter((name) => name.includes('.born-'))).not.toEqual([]);
    for (const group of groups) expect(await archive.verify(group)).toEqual([]);
    const audit = await restore(objects, latest);
    expectWhole(audit);
    expect(new Set(audit.table)).toEqual(new Set(Items));
    await expect(restore(objects, { atMs: lostMs })).rejects.toThrow('the archive lacks');
    const kept = await plan(objects, { atMs: retainedMs }).then(
      () => 'restored',
      () => 'refused',
    );
    expect(kept).toBe(kind === 'older' ? 'restored' : 'refused');
  },
);
