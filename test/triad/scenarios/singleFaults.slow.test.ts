/**
 * Injects one kind of fault repeatedly, and checks how long the region takes to recover. Random
 * simulation runs mix faults, and so cannot check such bounds.
 *
 * Each test runs one round, or BISIM_ROUNDS rounds, or hundreds to thousands with BISIM_LONG=1.
 *
 * The kinds of faults are described in test/simulation/faults.ts. For example, `stop` pauses a
 * process, and `isolate` cuts a node off from its peers but not from clients.
 */
import { describe, expect, it } from 'vitest';
import { groupOf } from '../../../src/storage/placement.ts';
import { repeatFault } from '../../simulation/faultTrial.ts';
import type { FaultTrial } from '../../simulation/faultTrial.ts';
import { ScrubRunner } from '../../simulation/scrubs.ts';
import { storageNodes } from '../../simulation/simulatedRegion.ts';
import { isLong } from '../../tier.ts';

const roundCount = (longRounds: number): number =>
  isLong ? longRounds : Number(process.env['BISIM_ROUNDS'] ?? 1);
const timeout = isLong ? 3_600_000 : 180_000;
const leaseMs = 1_000;
const leaseUs = leaseMs * 1_000;
const failoverMs = leaseMs + 1_000;
const hourUs = 3_600_000_000;

function p99(durationsMs: readonly number[]): number {
  const sorted = durationsMs.toSorted((a, b) => a - b);
  const percentile = sorted[Math.ceil(0.99 * sorted.length) - 1]!;
  if (durationsMs.length > 1) {
    const name = expect.getState().currentTestName ?? '';
    process.stdout.write(`${name}: p99 ${Math.round(percentile)} ms of ${durationsMs.length}\n`);
  }
  return percentile;
}

const followersOf = (leader: string): readonly string[] =>
  storageNodes.filter((node) => node !== leader);

/** Returns the longest pause in writes during the next `forMs`. */
async function longestPauseMs(trial: FaultTrial, forMs: number): Promise<number> {
  const durationsMs: number[] = [];
  for (const untilMs = trial.nowMs + forMs; trial.nowMs < untilMs;) {
    durationsMs.push(await trial.measureWriteOutageMs());
    await trial.context.advance(leaseUs / 5);
  }
  return Math.max(...durationsMs);
}

describe(
  'with the default lease, writes resume within the lease plus one second',
  { timeout },
  () => {
    const defaultLeaseMs = 2_000;
    const processFaults = ['powerOff', 'kill', 'close', 'stop', 'suspend', 'setClock'] as const;
    const networkFaults = [
      'isolate',
      'unplug',
      'mute',
      'deafen',
      'part',
      'unseen',
      'reset',
    ] as const;
    const diskFaults = ['slowDisk', 'fullDisk', 'failingDisk', 'failedSync'] as const;

    it.each([...processFaults, ...networkFaults, ...diskFaults])(
      'during and after the fault %s',
      { tags: 'full' },
      async (kind) => {
        const runRound = (trial: FaultTrial, round: number): Promise<number> => {
          const { leader } = trial.region;
          const node = round % 4 === 3 ? trial.random.pick(followersOf(leader)) : leader;
          const forMs = trial.random.between(100, 2.25 * defaultLeaseMs);
          trial.context.injectFault(kind, node, 1_000 * forMs);
          return longestPauseMs(trial, forMs + 1.5 * defaultLeaseMs);
        };
        const durationsMs = await repeatFault(roundCount(200), runRound, {
          leaseMs: defaultLeaseMs,
        });
        expect(p99(durationsMs)).toBeLessThanOrEqual(defaultLeaseMs + 1_000);
      },
    );
  },
);

describe('a kill', { timeout }, () => {
  it.each([
    ['of the leader', ({ region }: FaultTrial) => [region.leader]],
    ['of all nodes', ({ region }: FaultTrial) => region.hosts],
  ])(
    '%s loses nothing, and writes resume within two seconds',
    { tags: 'full' },
    async (_, victims) => {
      const durationsMs = await repeatFault(roundCount(2_500), (trial) => {
        for (const node of victims(trial))
          trial.context.injectFault('kill', node, trial.random.below(leaseUs / 2));
        return trial.measureWriteOutageMs();
      });
      expect(p99(durationsMs)).toBeLessThan(2_000);
    },
  );
});

/**
 * Sends requests to a paused leader, and resumes it while it is partitioned from the other nodes,
 * which would otherwise tell it that it has been replaced. Returns the outcomes.
 */
async function requestWhileResuming(
  trial: FaultTrial,
  leader: string,
  resume: () => void,
): Promise<unknown> {
  const heal = trial.context.injectFault('isolate', leader, hourUs);
  const pending = trial.requestOnlyFrom(leader);
  await trial.context.advance(leaseUs / 10);
  resume();
  const outcomes = await trial.context.runToCompletion(pending, 'a call');
  heal();
  return outcomes;
}

it(
  'a leader that was paused for longer than its lease serves no request under that lease',
  { timeout },
  async () => {
    await repeatFault(roundCount(500), async (trial) => {
      const { leader } = trial.region;
      const resume = trial.context.injectFault('stop', leader, hourUs);
      await trial.measureWriteOutageMs();
      expect(await requestWhileResuming(trial, leader, resume)).not.toContain('ok');
    });
  },
);

describe('a partition', { timeout }, () => {
  it.each([
    ['that isolates the leader', 'isolate', leaseMs],
    ['that drops messages from the leader', 'mute', leaseMs],
    ['that drops messages to the leader', 'deafen', leaseMs],
    // The leader's connections must stay open until it has stepped down.
    ['that drops messages to the leader, with the default lease,', 'deafen', 2_000],
    ['that drops messages to the leader, with a long lease,', 'deafen', 5_000],
  ] as const)(
    '%s makes the other nodes serve and the old leader reject requests',
    { tags: 'full' },
    async (_, kind, testLeaseMs) => {
      const runPartition = async (trial: FaultTrial): Promise<number> => {
        const { leader } = trial.region;
        const heal = trial.context.injectFault(kind, leader, hourUs);
        const pauseMs = await trial.measureWriteOutageMs();
        expect(
          await trial.context.runToCompletion(trial.requestOnlyFrom(leader), 'a call'),
        ).not.toContain('ok');
        heal();
        return pauseMs;
      };
      const durationsMs = await repeatFault(roundCount(200), runPartition, {
        leaseMs: testLeaseMs,
      });
      expect(p99(durationsMs)).toBeLessThanOrEqual(testLeaseMs + 1_000);
    },
  );

  it(
    'that is too short to close connections still makes the isolated node not ready',
    { tags: 'full' },
    async () => {
      await repeatFault(1, async ({ region, context }) => {
        // Wait until every node has responded on its connections.
        await context.advance(leaseUs);
        const { leader } = region;
        context.injectFault('isolate', leader, 1.9 * leaseUs);
        await context.advance(1.9 * leaseUs);
        const { node, ready } = region.machine(leader);
        expect([node?.connectedPeers.length, ready]).toEqual([3, false]);
      });
    },
  );

  it('between the leader and one follower, which both reach the third node, does not stop writes', async () => {
    const durationsMs = await repeatFault(roundCount(200), async (trial) => {
      const { leader, network } = trial.region;
      const follower = trial.random.pick(followersOf(leader));
      const heals = [network.cut(leader, follower), network.cut(follower, leader)];
      const waitedMs = await longestPauseMs(trial, 3 * leaseMs);
      for (const heal of heals) heal();
      return waitedMs;
    });
    expect(p99(durationsMs)).toBeLessThanOrEqual(failoverMs);
  });

  it('that flaps delays writes no longer than a permanent one', { tags: 'full' }, async () => {
    const durationsMs = await repeatFault(roundCount(200), async (trial) => {
      const { region, random } = trial;
      const { leader } = region;
      let atUs = 0;
      for (let flaps = 0; flaps < 4; flaps += 1) {
        const forUs = random.between(leaseUs / 20, 1.5 * leaseUs);
        region.events.schedule(atUs, () => trial.context.injectFault('isolate', leader, forUs));
        atUs += forUs + random.between(leaseUs / 20, leaseUs / 2);
      }
      return longestPauseMs(trial, atUs / 1_000);
    });
    expect(p99(durationsMs)).toBeLessThanOrEqual(failoverMs);
  });
});

it(
  'writes resume within the lease plus one second after all disks have stalled',
  { tags: 'full', timeout },
  async () => {
    const durationsMs = await repeatFault(roundCount(200), async (trial) => {
      const { region, context, random } = trial;
      const stallUs = random.between(4 * leaseUs, 8 * leaseUs);
      const disks = [...region.machines.values()].map(({ state }) => state);
      for (const disk of disks) disk.isStalled = true;
      await context.advance(stallUs);
      for (const disk of disks) disk.isStalled = false;
      const pauseMs = await trial.measureWriteOutageMs();
      return pauseMs;
    });
    expect(p99(durationsMs)).toBeLessThanOrEqual(failoverMs);
  },
);

describe('a partitioned leader', { timeout }, () => {
  type ClockFault = (trial: FaultTrial, leader: string, rate: number) => () => void;
  const changeRates =
    (ratesFor: (rate: number) => { rate: number; wallRate: number }): ClockFault =>
    ({ region }, leader, rate) => {
      const machine = region.machine(leader);
      machine.setClockRates(region.events.nowUs, ratesFor(rate));
      return () => machine.setClockRates(region.events.nowUs, { rate: 1, wallRate: 1 });
    };
  const shiftWallClock =
    (byUs: number): ClockFault =>
    ({ region }, leader) => {
      const { clocks } = region.machine(leader);
      clocks.wallOffsetUs += byUs;
      return () => (clocks.wallOffsetUs -= byUs);
    };

  it.each([
    ['wall clock is set an hour ahead', shiftWallClock(hourUs)],
    ['wall clock is set an hour back', shiftWallClock(-hourUs)],
    [
      'wall clock runs at 0.5 to 2 times real speed',
      changeRates((wallRate) => ({ rate: 1, wallRate })),
    ],
    [
      'monotonic clock runs at 0.5 to 2 times real speed',
      changeRates((rate) => ({ rate, wallRate: 1 })),
    ],
    [
      'clocks both run up to twice as fast',
      changeRates((sampled) => {
        const rate = Math.max(sampled, 1 / sampled);
        return { rate, wallRate: rate };
      }),
    ],
  ])('whose %s serves no stale read', { tags: 'full' }, async (_, clockFault) => {
    await repeatFault(roundCount(100), async (trial, round) => {
      const { leader } = trial.region;
      const rate = [0.5, 2][round] ?? 2 ** (2 * trial.random.fraction() - 1);
      const restoreClock = clockFault(trial, leader, rate);
      await trial.context.advance(round % 2 === 0 ? 0 : trial.random.below(leaseUs));
      const heal = trial.context.injectFault('isolate', leader, hourUs);
      await trial.measureWriteOutageMs();
      expect(
        await trial.context.runToCompletion(trial.requestOnlyFrom(leader), 'a call'),
      ).not.toContain('ok');
      heal();
      restoreClock();
    });
  });
});

it('a log replica replaces a lost disk within five seconds', { timeout }, async () => {
  const durationsMs = await repeatFault(roundCount(200), async (trial, round) => {
    const { region, context, nowMs } = trial;
    const node = round % 2 === 0 ? region.leader : trial.random.pick(storageNodes);
    const replicaIdOn = (host: string): string | undefined =>
      region.machine(host).node?.replicas.get(1)?.state.group.id;
    const lostReplicaId = replicaIdOn(node);
    const hasLogReplica = (): boolean =>
      region.machine('l1').node?.replicas.get(1)?.state.phase === 'follower';
    await context.waitFor(() => !hasLogReplica(), 'the previous log replica is not removed');
    region.powerOff(node);
    region.machine(node).wipe();
    await context.waitFor(hasLogReplica, 'no log replica replaces the node');
    const replacedMs = trial.nowMs - nowMs;
    await trial.measureWriteOutageMs();
    region.start(node);
    await context.waitFor(
      () => ![undefined, lostReplicaId].includes(replicaIdOn(node)),
      'the node has no new replica',
    );
    return replacedMs;
  });
  expect(p99(durationsMs)).toBeLessThanOrEqual(5_000);
});

/** Flips a bit in the log record that contains `value`. The node must be stopped. */
function flipBitInRecord({ region, random }: FaultTrial, node: string, value: string): void {
  const machine = region.machine(node);
  const [, content] = [...machine.disk.files].findLast(([, { cached }]) => cached.includes(value))!;
  content.cached[content.cached.lastIndexOf(value) + random.below(value.length)]! ^=
    1 << random.below(8);
  content.durable = Buffer.from(content.cached);
  machine.isDiskDamaged = machine.isLogDamaged = true;
}

it(
  'repairs logs that are all damaged at once, each in a different group',
  { tags: 'full', timeout },
  async () => {
    const groups = storageNodes.length;
    const runRound = async (trial: FaultTrial): Promise<void> => {
      const { region, context } = trial;
      const values = await context.writeKeys();
      // Write more log records, whose headers prove that the earlier records were durable.
      await trial.measureWriteOutageMs();
      await context.waitUntilQuiescent();
      for (const node of storageNodes) region.kill(node);
      for (const [i, node] of storageNodes.entries())
        flipBitInRecord(
          trial,
          node,
          values[context.keys.findIndex((key) => groupOf(key, groups) === i + 1)]!,
        );
      for (const node of storageNodes) region.start(node);
      await context.expectValues(values);
    };
    await repeatFault(roundCount(200), runRound, { groups });
  },
);

it('the next scrub finds an item that is corrupted on any node', { timeout }, async () => {
  await repeatFault(roundCount(200), async ({ region, context, random }) => {
    // No client reads these keys, since a read would detect the damage too. Wait until they are on
    // disk.
    const values = await context.writeKeys();
    await context.advance(2 * region.times.limits.commitMs * 1_000);
    const node = random.pick(storageNodes);
    const { itemEngine, damagedGroups } = region.machine(node);
    await context.waitFor(() => region.tryAllowDiskDamage(node), 'not all nodes are ready');
    damagedGroups.clear();
    const group = itemEngine.corruptValue(random, (key) =>
      context.keys.some((writtenKey) => key.includes(writtenKey)),
    );
    const scrubs = new ScrubRunner(region);
    await context.runToCompletion(scrubs.run(), 'a scrub');
    scrubs.stop();
    expect([...damagedGroups]).toEqual([group]);
    await context.expectValues(values);
  });
});
