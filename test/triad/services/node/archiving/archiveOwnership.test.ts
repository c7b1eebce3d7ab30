/**
 * An archive records which region owns it. Other regions cannot add to it, and none of their slots
 * count as archived in it.
 *
 * The owner record has a `history` ID, which tells apart two regions with the same name. Its
 * `needsMarks` is set if a restore from this archive requires a region-wide checkpoint.
 */
import { describe, expect, it } from 'vitest';
import { CommandLog, noop } from '../../../../../src/protocol/paxos/replication/commandLog.ts';
import type { Command } from '../../../../../src/protocol/paxos/replication/commandLog.ts';
import {
  ArchiveOwnership,
  ForeignArchive,
} from '../../../../../src/services/node/archiving/archiveOwnership.ts';
import { Archiver, segmentAgeMs } from '../../../../../src/services/node/archiving/archiver.ts';
import type { ArchivedReplica } from '../../../../../src/services/node/archiving/archivedReplica.ts';
import {
  DeduplicationTable,
  markGap,
} from '../../../../../src/services/replica/deduplicationTable.ts';
import { Archive } from '../../../../../src/storage/archive/archive.ts';
import { diskStore } from '../../../../../src/storage/archive/objectStore.ts';
import { ownerName } from '../../../../../src/storage/archive/archiveOwner.ts';
import type { Clock } from '../../../../../src/platform/clock.ts';
import { memoryDisk } from '../../../../../src/platform/memoryDisk.ts';

/**
 * A manual clock. Its timers run, in the order of their creation, only while the test advances it.
 */
function steppedClock() {
  let nowMs = 0;
  const timers = new Set<{ dueMs: number; readonly everyMs: number; readonly run: () => void }>();
  const addTimer = (delayMs: number, everyMs: number, run: () => void) => {
    const timer = { dueMs: nowMs + delayMs, everyMs, run };
    timers.add(timer);
    return { cancel: () => void timers.delete(timer) };
  };
  const clock: Clock = {
    nowMs: () => nowMs,
    every: (periodMs, run) => addTimer(periodMs, periodMs, run),
    after: (delayMs, run) => addTimer(delayMs, 0, run),
    soon: (run) => queueMicrotask(run),
  };
  const advance = async (ms: number): Promise<void> => {
    for (const endMs = nowMs + ms; nowMs < endMs;) {
      nowMs += 100;
      for (const timer of timers) {
        if (timer.dueMs > nowMs) continue;
        if (timer.everyMs === 0) timers.delete(timer);
        timer.dueMs = nowMs + timer.everyMs;
        timer.run();
      }
      for (let turn = 0; turn < 8; turn += 1) await new Promise((resolve) => setImmediate(resolve));
    }
  };
  return { clock, advance };
}

const logOf = (prefix: string, length: number): CommandLog =>
  CommandLog.of(
    Array.from({ length }, (_, i): Command => {
      if (i % 3 === 2) return noop;
      return { kind: 'write', call: `${prefix}${i}`, key: `k${i}`, value: 'v' };
    }),
  );

interface Leader extends ArchivedReplica {
  state: { phase: string; commit: number; log: CommandLog };
}

const leaderWith = (log: CommandLog, commit = log.length): Leader => ({
  serving: true,
  state: { phase: 'leader', commit, log },
});

const newArchive = (): { store: ReturnType<typeof diskStore>; archive: Archive } => {
  const store = diskStore(memoryDisk());
  return { store, archive: new Archive(store) };
};

/**
 * Runs an archiver for `ms` on a node that leads these groups, in the region whose history ID is
 * `history`. Returns the last archived slot of each group, the archiver's error, and the health
 * changes that it reported.
 */
async function runArchiver(
  archive: Archive,
  history: string,
  groups: Readonly<Record<number, ArchivedReplica>>,
  ms = 2 * segmentAgeMs,
) {
  const { clock, advance } = steppedClock();
  const replicas = new Map(
    Object.entries(groups).map(([group, replica]) => [Number(group), replica]),
  );
  const healthReports: string[] = [];
  const onHealthChange = (error: Error | undefined): void =>
    void healthReports.push(error?.message ?? 'works');
  const common = { archive: archive, clock, replicas };
  const owner = () => ({ region: 'shop', history });
  const ownership = new ArchiveOwnership({
    ...common,
    location: '/archive',
    owner,
    onForeign: onHealthChange,
  });
  const archiver = new Archiver({ ...common, wallMs: clock.nowMs, ownership, onHealthChange });
  for (const group of replicas.keys()) archiver.onGroupChanged(group);
  await advance(ms);
  const archivedSlots = [...replicas.keys()].map((group) => archiver.lastArchivedSlotOf(group));
  const failure = archiver.failing;
  const closed = archiver.close();
  await advance(2_000);
  await closed;
  return { archivedSlots, failure, healthReports };
}

describe('an archive', () => {
  it('accepts the chosen entries of its region from successive leaders', async () => {
    const { archive } = newArchive();
    const log = logOf('a', 40);
    expect((await runArchiver(archive, 'one', { 1: leaderWith(log, 20) })).archivedSlots).toEqual([
      20,
    ]);
    expect(await archive.owner()).toEqual({ region: 'shop', history: 'one', needsMarks: true });
    expect(await runArchiver(archive, 'one', { 1: leaderWith(log) })).toEqual({
      archivedSlots: [40],
      failure: undefined,
      healthReports: [],
    });
  });

  it.each([10, 20, 60])('rejects a new region of the same name with %i slots', async (length) => {
    const { archive } = newArchive();
    await runArchiver(archive, 'one', { 1: leaderWith(logOf('a', 20)) });
    const { archivedSlots, failure } = await runArchiver(archive, 'two', {
      1: leaderWith(logOf('b', length)),
    });
    expect([archivedSlots, failure]).toEqual([[0], expect.any(ForeignArchive)]);
    expect(failure?.message).toContain(
      "belongs to the region 'shop' (history ID one), but this is ",
    );
    expect(await archive.lastSegmentSlot(1)).toBe(20);
  });

  it.each([
    ['accepts a leader that skipped its last write', 20, undefined],
    [
      'rejects a leader that lacks its last write, but skipped only earlier ones',
      19,
      'ForeignArchive',
    ],
  ])('%s', async (_, skippedThrough, errorName) => {
    const { archive } = newArchive();
    const log = logOf('a', 30);
    await runArchiver(archive, 'one', { 1: leaderWith(log, 20) });
    const tokens = new DeduplicationTable(markGap([], skippedThrough));
    const leader = { ...leaderWith(log.truncate(20)), calls: { tokens } };
    const { failure } = await runArchiver(archive, 'one', { 1: leader });
    expect(failure?.name).toBe(errorName);
  });

  it('reports that it belongs to another region before there is anything to archive', async () => {
    const { archive } = newArchive();
    await runArchiver(archive, 'one', { 1: leaderWith(logOf('a', 20)) });
    const { failure, healthReports } = await runArchiver(archive, 'two', {});
    expect([failure?.name, healthReports.length]).toEqual(['ForeignArchive', 1]);
  });

  it.each([10, 20, 60])(
    'rejects nodes that were restored from an older backup and have reached slot %i',
    async (length) => {
      const { archive } = newArchive();
      const log = logOf('a', 20);
      await runArchiver(archive, 'one', { 1: leaderWith(log) });
      const laterCommands = logOf('b', length).slice(8);
      const restoredLeader = leaderWith(CommandLog.of([...log.slice(1, 7), ...laterCommands]));
      const { archivedSlots, failure } = await runArchiver(archive, 'one', { 1: restoredLeader });
      expect([archivedSlots, failure?.name]).toEqual([[0], 'ForeignArchive']);
      expect(failure?.message).toMatch(/diverged from the nodes' data.*older backup/);
      expect(await archive.lastSegmentSlot(1)).toBe(20);
    },
  );
});

describe('an archive without an owner record', () => {
  const unownedArchive = async (log: CommandLog) => {
    const storeAndArchive = newArchive();
    await runArchiver(storeAndArchive.archive, 'one', { 1: leaderWith(log) });
    await storeAndArchive.store.delete(ownerName);
    return storeAndArchive.archive;
  };
  const log = logOf('a', 20);
  const longerLog = logOf('a', 30);

  it('is claimed by the region whose logs agree with it', async () => {
    const archive = await unownedArchive(log);
    expect((await runArchiver(archive, 'two', { 1: leaderWith(longerLog) })).archivedSlots).toEqual(
      [30],
    );
    expect(await archive.owner()).toEqual({ region: 'shop', history: 'two' });
  });

  it('is claimed by a region with matching idempotency tokens if its logs have truncated all archived slots', async () => {
    for (const [token, isSameRegion] of [
      ['a19', true],
      ['b19', false],
    ] as const) {
      const archive = await unownedArchive(log);
      const tokens = new DeduplicationTable([{ token, slot: 20 }]);
      const truncated = CommandLog.of(longerLog.slice(21), 20);
      const leader = { ...leaderWith(truncated), calls: { tokens } };
      const { archivedSlots } = await runArchiver(archive, 'two', { 1: leader });
      expect([archivedSlots, (await archive.owner())?.history]).toEqual(
        isSameRegion ? [[30], 'two'] : [[0], undefined],
      );
    }
  });

  it('stays unchanged for an unrelated region, even for groups that it does not hold', async () => {
    const archive = await unownedArchive(log);
    for (const length of [5, 40]) {
      const groups = { 1: leaderWith(logOf('b', length)), 2: leaderWith(logOf('c', 9)) };
      const { archivedSlots, failure } = await runArchiver(archive, 'two', groups);
      expect([archivedSlots, failure?.name]).toEqual([[0, 0], 'ForeignArchive']);
    }
    expect([await archive.owner(), await archive.lastSegmentSlot(2)]).toEqual([undefined, 0]);
  });

  it('is still used by a region that has no history ID yet', async () => {
    const archive = await unownedArchive(log);
    const { archivedSlots, failure } = await runArchiver(archive, '', {
      1: leaderWith(longerLog),
      2: leaderWith(log),
    });
    expect([archivedSlots, failure?.message]).toEqual([
      [30, 0],
      expect.stringContaining('is not known yet'),
    ]);
    expect(await archive.owner()).toBeUndefined();
  });
});

describe('an archive that was emptied under a leader that then crashed', () => {
  const log = logOf('a', 30);
  async function emptiedArchive(survivingNames: RegExp) {
    const { store, archive } = newArchive();
    for (const commit of [10, 20, 25])
      await runArchiver(archive, 'one', { 1: leaderWith(log, commit) });
    for (const name of await store.list(''))
      if (!survivingNames.test(name)) await store.delete(name);
    return archive;
  }

  it.each([
    ['a manifest', /manifest/],
    ['a manifest with its last segment', /manifest|25\.segment/],
  ])(
    'is filled again from slot 1 by a restarted node although %s is left',
    async (_, survivingNames) => {
      const archive = await emptiedArchive(survivingNames);
      expect((await runArchiver(archive, 'one', { 1: leaderWith(log) })).archivedSlots).toEqual([
        30,
      ]);
      expect(await archive.verify(1)).toEqual([]);
      expect(await archive.owner()).toMatchObject({ needsMarks: true });
    },
  );

  it('is not cleared by another region', async () => {
    const archive = await emptiedArchive(/manifest|25\.segment/);
    const { failure } = await runArchiver(archive, 'two', { 1: leaderWith(logOf('b', 30)) });
    expect([failure?.name, await archive.lastSegmentSlot(1)]).toEqual(['ForeignArchive', 25]);
  });

  it.each([
    ['its last segment', /manifest|25\.segment/, true, true],
    ['a segment of unknown origin', /manifest|25\.segment/, false, false],
    ['a first segment', /10\.segment/, true, false],
    ['two segments', /2[05]\.segment/, true, false],
  ])(
    'is cleared only of writes that were in flight: %s',
    async (_, survivingNames, isFromThisRegion, isCleared) => {
      const archive = await emptiedArchive(survivingNames);
      await archive.removeLeftovers(async () => isFromThisRegion);
      expect(await archive.isEmpty()).toBe(isCleared);
    },
  );
});

it('two regions that find one archive empty at the same time do not both archive there', async () => {
  const { archive } = newArchive();
  const results = await Promise.all(
    ['one', 'two'].map((history) => {
      return runArchiver(archive, history, { 1: leaderWith(logOf(history, 20)) });
    }),
  );
  expect(
    results.map(({ archivedSlots }) => archivedSlots[0]).sort((a, b) => Number(a) - Number(b)),
  ).toEqual([0, 20]);
  const loser = results.find(({ archivedSlots }) => archivedSlots[0] === 0);
  expect(loser?.failure?.name).toBe('ForeignArchive');
});
