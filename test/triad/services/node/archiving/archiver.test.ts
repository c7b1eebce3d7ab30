/**
 * Tests that leaders archive their chosen entries, even if the object store is slow or failing.
 * `lastArchivedSlotOf` returns a group's last archived slot. The archiver's `slots` counts the slots that
 * it has archived, and `lag` those that are still waiting.
 */
import { describe, expect, it } from 'vitest';
import { CommandLog, noop } from '../../../../../src/protocol/paxos/replication/commandLog.ts';
import type { Command } from '../../../../../src/protocol/paxos/replication/commandLog.ts';
import { backlogClearMs } from '../../../../../src/services/node/archiving/archivePacer.ts';
import {
  Archiver,
  noopAgeMs,
  segmentAgeMs,
  segmentBytesTarget,
} from '../../../../../src/services/node/archiving/archiver.ts';
import type { ArchivedReplica } from '../../../../../src/services/node/archiving/archivedReplica.ts';
import { readCommand } from '../../../../../src/services/replica/commandCodec.ts';
import { EvictedLog } from '../../../../../src/services/replica/eviction/evictedLog.ts';
import { ScratchFiles } from '../../../../../src/storage/scratchFiles.ts';
import { Archive } from '../../../../../src/storage/archive/archive.ts';
import { diskStore } from '../../../../../src/storage/archive/objectStore.ts';
import type { ObjectStore } from '../../../../../src/storage/archive/objectStore.ts';
import { ByteReader } from '../../../../../src/platform/bytes.ts';
import type { Clock } from '../../../../../src/platform/clock.ts';
import { memoryDisk } from '../../../../../src/platform/memoryDisk.ts';

/** A manual clock, whose timers run when the test advances past them. */
function steppedClock() {
  let nowMs = 0;
  const timers = new Set<{ readonly periodMs: number; readonly run: () => void; dueMs: number }>();
  const clock: Clock = {
    nowMs: () => nowMs,
    every(periodMs, run) {
      const timer = { periodMs, run, dueMs: nowMs + periodMs };
      timers.add(timer);
      return { cancel: () => void timers.delete(timer) };
    },
    after(delayMs, run) {
      const timer = clock.every(delayMs, () => {
        timer.cancel();
        run();
      });
      return timer;
    },
    soon: (run) => queueMicrotask(run),
  };
  const advance = (ms: number): void => {
    nowMs += ms;
    for (const timer of timers) {
      if (timer.dueMs > nowMs) continue;
      timer.dueMs = nowMs + timer.periodMs;
      timer.run();
    }
  };
  return { clock, advance };
}

const write = (slot: number, bytes = 10): Command => ({
  kind: 'write',
  call: `c${slot}`,
  key: `k${slot % 5}`,
  value: 'v'.repeat(bytes),
});
const logOf = (length: number, bytes = 10): CommandLog =>
  CommandLog.of(Array.from({ length }, (_, i) => write(i + 1, bytes)));

interface TestReplica extends ArchivedReplica {
  serving: boolean;
  state: { phase: string; commit: number; log: CommandLog };
}

const leaderWith = (log: CommandLog, commit = log.length): TestReplica => ({
  serving: true,
  state: { phase: 'leader', commit, log },
});

function setUpArchiver(replicas: ReadonlyMap<number, ArchivedReplica>, store: ObjectStore) {
  const { clock, advance } = steppedClock();
  const archive = new Archive(store);
  const healthReports: string[] = [];
  const onHealthChange = (error: Error | undefined): void =>
    void healthReports.push(error?.message ?? 'works');
  const archiver = new Archiver({ archive, clock, wallMs: clock.nowMs, replicas, onHealthChange });
  for (const group of replicas.keys()) archiver.onGroupChanged(group);
  /** Advances the clock, and waits until the archiver is idle. */
  const advanceAndSettle = async (ms: number): Promise<void> => {
    for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += 500) advance(500);
    let isIdle = false;
    void archiver.idle().then(() => (isIdle = true));
    while (!isIdle) {
      await new Promise((resolve) => setImmediate(resolve));
      if (!isIdle) advance(1);
    }
  };
  return { archive, archiver, advanceAndSettle, healthReports, clock };
}

/** Wraps a store so that each put takes `putMs`, and tracks the peak number of concurrent puts. */
function withSlowPuts(inner: ObjectStore, putMs: number) {
  let [inFlight, peak] = [0, 0];
  const slowPuts = { clock: steppedClock().clock, peak: () => peak };
  const store: ObjectStore = {
    ...inner,
    async put(name, bytes) {
      peak = Math.max(peak, (inFlight += 1));
      await new Promise<void>((resolve) => slowPuts.clock.after(putMs, resolve));
      await inner.put(name, bytes);
      inFlight -= 1;
    },
  };
  return { store, slowPuts };
}

async function commandsOf(archive: Archive, group: number, last: number): Promise<Command[]> {
  const commands: Command[] = [];
  for await (const { body } of archive.entries(group, 1, last)) {
    commands.push(readCommand(new ByteReader(body)));
  }
  return commands;
}

describe('the archiver', () => {
  it('archives chosen entries in one segment once they are old enough, and nothing else', async () => {
    const replica = leaderWith(logOf(12), 9);
    const disk = memoryDisk();
    const { archive, archiver, advanceAndSettle } = setUpArchiver(
      new Map([[7, replica]]),
      diskStore(disk),
    );
    await advanceAndSettle(segmentAgeMs - 500);
    expect([archiver.lastArchivedSlotOf(7), archiver.lag]).toEqual([0, 9]);
    await advanceAndSettle(1_000);
    expect([archiver.lastArchivedSlotOf(7), archiver.slots, archiver.lag]).toEqual([9, 9, 0]);
    expect(await commandsOf(archive, 7, 9)).toEqual(replica.state.log.slice(1, 9));
    expect(await disk.list()).toHaveLength(2);
    await advanceAndSettle(10 * segmentAgeMs);
    expect(await disk.list()).toHaveLength(2);
  });

  it('does not archive a new leader’s no-op entries until a write, an explicit request or a timeout', async () => {
    const replica = leaderWith(CommandLog.of([noop, noop]));
    const disk = memoryDisk();
    const { archiver, advanceAndSettle } = setUpArchiver(new Map([[1, replica]]), diskStore(disk));
    await advanceAndSettle(2 * segmentAgeMs);
    expect([await disk.list(), archiver.lag]).toEqual([[], 0]);
    replica.state = { phase: 'leader', commit: 3, log: replica.state.log.append(write(3)) };
    archiver.onGroupChanged(1);
    await advanceAndSettle(2 * segmentAgeMs);
    expect(archiver.lastArchivedSlotOf(1)).toBe(3);
    replica.state = { phase: 'leader', commit: 4, log: replica.state.log.append(noop) };
    archiver.onGroupChanged(1);
    await advanceAndSettle(2 * segmentAgeMs);
    expect([archiver.lastArchivedSlotOf(1), await archiver.archiveNow(1)]).toEqual([3, 4]);
    replica.state = { phase: 'leader', commit: 5, log: replica.state.log.append(noop) };
    archiver.onGroupChanged(1);
    await advanceAndSettle(noopAgeMs + segmentAgeMs);
    expect(archiver.lastArchivedSlotOf(1)).toBe(5);
  });

  it(
    'archives a large backlog at once, in several segments if it is very large',
    { tags: 'slow' },
    async () => {
      const replica = leaderWith(logOf(100, segmentBytesTarget / 20));
      const disk = memoryDisk();
      const { archive, advanceAndSettle } = setUpArchiver(new Map([[1, replica]]), diskStore(disk));
      await advanceAndSettle(500);
      expect(await archive.lastSegmentSlot(1)).toBe(100);
      expect((await disk.list()).length).toBe(1 + 3);
    },
  );

  it('continues where another replica left off, and skips groups that it does not serve', async () => {
    const store = diskStore(memoryDisk());
    const log = logOf(30);
    const first = setUpArchiver(new Map([[1, leaderWith(log, 20)]]), store);
    await first.advanceAndSettle(2 * segmentAgeMs);
    const follower: TestReplica = { serving: false, state: { phase: 'follower', commit: 30, log } };
    const notServing = leaderWith(log);
    notServing.serving = false;
    const second = setUpArchiver(
      new Map([
        [1, leaderWith(log.truncate(20))],
        [2, follower],
        [3, notServing],
      ]),
      store,
    );
    await second.advanceAndSettle(2 * segmentAgeMs);
    expect(second.archiver.lastArchivedSlotOf(1)).toBe(30);
    expect(second.archiver.slots).toBe(10);
    expect(await commandsOf(second.archive, 1, 30)).toEqual(log.slice(1, 30));
    expect([
      await second.archive.lastSegmentSlot(2),
      await second.archive.lastSegmentSlot(3),
    ]).toEqual([0, 0]);
  });

  it('continues after the slots that another leader archived and truncated in the meantime', async () => {
    const store = diskStore(memoryDisk());
    const log = logOf(30);
    const [firstLeader, secondLeader] = [leaderWith(log, 10), leaderWith(log, 20)];
    const first = setUpArchiver(new Map([[1, firstLeader]]), store);
    await first.archiver.archiveNow(1);
    await setUpArchiver(new Map([[1, secondLeader]]), store).archiver.archiveNow(1);
    firstLeader.state = { phase: 'leader', commit: 30, log: log.truncate(20) };
    expect(await first.archiver.archiveNow(1)).toBe(30);
    expect([await commandsOf(first.archive, 1, 30), first.healthReports]).toEqual([
      log.slice(1),
      [],
    ]);
  });

  // The manifest that is written last may end before slots that the other leader already considers
  // archived.
  it('loses nothing if two leaders archive one group concurrently', async () => {
    const store = diskStore(memoryDisk());
    const log = logOf(60);
    const leaders = [leaderWith(log, 5), leaderWith(log, 8)];
    const archivers = leaders.map((replica) => setUpArchiver(new Map([[1, replica]]), store));
    for (let slot = 10; slot <= 60; slot += 1) {
      leaders[slot % 2]!.state.commit = slot;
      const reportedSlots = await Promise.all(
        archivers.map(({ archiver }) => archiver.archiveNow(1)),
      );
      const lastArchivedSlot = await new Archive(store).lastSegmentSlot(1);
      expect(lastArchivedSlot).toBeGreaterThanOrEqual(Math.max(...reportedSlots));
    }
    expect(await commandsOf(new Archive(store), 1, 60)).toEqual(log.slice(1));
    expect(await new Archive(store).verify(1)).toEqual([]);
  });

  it('does not poll a fully archived replica until it is notified of a change', async () => {
    const replica = leaderWith(logOf(20), 10);
    let stateReads = 0;
    const countingReplica: ArchivedReplica = {
      get serving() {
        return replica.serving;
      },
      get state() {
        stateReads += 1;
        return replica.state;
      },
    };
    const { archiver, advanceAndSettle } = setUpArchiver(
      new Map([[1, countingReplica]]),
      diskStore(memoryDisk()),
    );
    await advanceAndSettle(2 * segmentAgeMs);
    await advanceAndSettle(1_000);
    const stateReadsBefore = stateReads;
    await advanceAndSettle(10 * segmentAgeMs);
    expect([archiver.lastArchivedSlotOf(1), stateReads]).toEqual([10, stateReadsBefore]);
    replica.state.commit = 20;
    archiver.onGroupChanged(1);
    await advanceAndSettle(2 * segmentAgeMs);
    expect(archiver.lastArchivedSlotOf(1)).toBe(20);
    replica.state = { ...replica.state, phase: 'follower' };
    archiver.onGroupChanged(1);
    await advanceAndSettle(1_000);
    expect(archiver.lastArchivedSlotOf(1)).toBe(0);
  });

  it('backs off from a failing store, reports the failure once, and catches up when it recovers', async () => {
    const inner = diskStore(memoryDisk());
    let isBroken = true;
    let puts = 0;
    const store: ObjectStore = {
      ...inner,
      put: (name, bytes) => {
        puts += 1;
        return isBroken ? Promise.reject(new Error('no such host')) : inner.put(name, bytes);
      },
    };
    const replicas = new Map([[1, leaderWith(logOf(5))]]);
    const { archiver, advanceAndSettle, healthReports } = setUpArchiver(replicas, store);
    for (let second = 0; second < 600; second += 5) await advanceAndSettle(5_000);
    expect(archiver.lastArchivedSlotOf(1)).toBe(0);
    // After a few quicker attempts, there are four in a minute.
    expect(puts).toBeGreaterThan(38);
    expect(puts).toBeLessThan(45);
    expect(healthReports).toEqual(['no such host']);
    expect([archiver.failing?.message, archiver.failures]).toEqual(['no such host', puts]);
    expect(archiver.msSinceLastSuccess).toBe(600_000);
    // Once another node leads the group, that node reports its failures.
    replicas.clear();
    await advanceAndSettle(1_000);
    expect(archiver.failing).toBe(undefined);
    replicas.set(1, leaderWith(logOf(5)));
    archiver.onGroupChanged(1);
    isBroken = false;
    await advanceAndSettle(60_000);
    expect([archiver.lastArchivedSlotOf(1), healthReports]).toEqual([5, ['no such host', 'works']]);
    expect(archiver.failing).toBe(undefined);
    expect(archiver.msSinceLastSuccess).toBeLessThan(60_000);
  });

  it('stops reporting a failure of a group that another node now leads', async () => {
    const put = (): Promise<never> => Promise.reject(new Error('no such host'));
    const store: ObjectStore = { ...diskStore(memoryDisk()), put };
    const replicas = new Map([1, 2, 3, 4, 5, 6].map((group) => [group, leaderWith(logOf(5))]));
    const { archiver, advanceAndSettle } = setUpArchiver(replicas, store);
    const advancing = advanceAndSettle(2 * segmentAgeMs);
    // Some groups are being archived, and the others are queued.
    for (const [group, replica] of replicas) {
      replica.state = { ...replica.state, phase: 'follower' };
      archiver.onGroupChanged(group);
    }
    await Promise.all([advancing, advanceAndSettle(1_000)]);
    expect(archiver.failures).toBe(6);
    await advanceAndSettle(1_000);
    expect(archiver.failing).toBe(undefined);
  });

  it('explains the remedy if the archive has lost slots that the log has truncated', async () => {
    const replica = leaderWith(logOf(10).truncate(6));
    const { archive, archiver, advanceAndSettle, healthReports } = setUpArchiver(
      new Map([[1, replica]]),
      diskStore(memoryDisk()),
    );
    await advanceAndSettle(2 * segmentAgeMs);
    expect(healthReports[0]).toMatch(
      /group 1 has lost slots: it ends at slot 0, .* begin after slot 6.*seeded again/,
    );
    expect([archiver.lastArchivedSlotOf(1), await archive.lastSegmentSlot(1)]).toEqual([0, 0]);
  });

  it('writes a bounded number of segments at once, and eventually archives all groups', async () => {
    const { store, slowPuts } = withSlowPuts(diskStore(memoryDisk()), 100);
    const groups = Array.from({ length: 100 }, (_, i) => [i + 1, leaderWith(logOf(3))] as const);
    const { archiver, clock, advanceAndSettle } = setUpArchiver(new Map(groups), store);
    slowPuts.clock = clock;
    await advanceAndSettle(2 * segmentAgeMs);
    expect(groups.every(([group]) => archiver.lastArchivedSlotOf(group) === 3)).toBe(true);
    expect(slowPuts.peak()).toBe(4);
  });

  it('writes large segments one at a time, and pauses between their chunks', async () => {
    const { store, slowPuts } = withSlowPuts(diskStore(memoryDisk()), 100);
    const largeLeader = (): TestReplica => leaderWith(logOf(600, 1_024));
    const groups = [1, 2, 3].map((group) => [group, largeLeader()] as const);
    const { archiver, clock, advanceAndSettle } = setUpArchiver(new Map(groups), store);
    slowPuts.clock = clock;
    await advanceAndSettle(segmentAgeMs);
    const dueMs = clock.nowMs();
    expect(archiver.slots).toBe(0);
    await advanceAndSettle(500);
    expect(archiver.slots).toBe(3 * 600);
    expect(slowPuts.peak()).toBe(1);
    // The backlog is spread over this time, and the store's latency adds to it.
    expect(clock.nowMs() - dueMs).toBeGreaterThan(0.75 * backlogClearMs);
  });

  it(
    'keeps its pace for the remaining backlog after some segments have been written',
    { tags: 'slow' },
    async () => {
      const replica = leaderWith(logOf(700, 64 << 10));
      const { archiver, clock, advanceAndSettle } = setUpArchiver(
        new Map([[1, replica]]),
        diskStore(memoryDisk()),
      );
      await advanceAndSettle(segmentAgeMs);
      expect([archiver.lastArchivedSlotOf(1), archiver.lag]).toEqual([700, 0]);
      expect(clock.nowMs()).toBeLessThan(segmentAgeMs + 4 * backlogClearMs);
    },
  );

  it('counts evicted entries in the size of the backlog, and in its pace', async () => {
    const log = logOf(200, 64 << 10);
    const evictedLog = new EvictedLog(
      new ScratchFiles({ disk: memoryDisk(), hasSpace: () => true, onUnreadable: () => undefined }),
    );
    await evictedLog.write(log, 199);
    const { archiver, clock, advanceAndSettle } = setUpArchiver(
      new Map([[1, { ...leaderWith(log.evict(199)), evictedLog }]]),
      diskStore(memoryDisk()),
    );
    await advanceAndSettle(500);
    expect(archiver.lastArchivedSlotOf(1)).toBe(200);
    expect(clock.nowMs()).toBeLessThan(2 * backlogClearMs);
  });

  it('skips its pauses while a caller waits for a group to be archived', async () => {
    const { store, slowPuts } = withSlowPuts(diskStore(memoryDisk()), 1);
    const { archiver, clock, advanceAndSettle } = setUpArchiver(
      new Map([[1, leaderWith(logOf(900, 1_024))]]),
      store,
    );
    slowPuts.clock = clock;
    const pendingArchive = archiver.archiveNow(1);
    await advanceAndSettle(1);
    expect(await pendingArchive).toBe(900);
    expect(clock.nowMs()).toBeLessThan(600);
  });
});
