/**
 * Injects one kind of fault repeatedly, and checks how long the region takes to recover. Random
 * simulation runs mix faults, and so cannot check such bounds.
 *
 * Each test runs one round, or BISIM_ROUNDS rounds, or hundreds to thousands with BISIM_LONG=1.
 */
import { describe, expect, it } from 'vitest';
import { groupOf } from '../../../src/storage/placement.ts';
import { badDays } from '../badDay.ts';
import type { BadDay } from '../badDay.ts';
import { Scrubs } from '../scrubs.ts';
import { storageNodes } from '../simulatedRegion.ts';

const isLong = process.env['BISIM_LONG'] === '1';
const rounds = (all: number): number => (isLong ? all : Number(process.env['BISIM_ROUNDS'] ?? 1));
const timeout = isLong ? 3_600_000 : 180_000;
const leaseMs = 1_000;
const leaseUs = leaseMs * 1_000;
const failoverMs = leaseMs + 1_000;
const hourUs = 3_600_000_000;

function p99(times: readonly number[]): number {
  const sorted = times.toSorted((a, b) => a - b);
  const found = sorted[Math.ceil(0.99 * sorted.length) - 1]!;
  if (times.length > 1) {
    const name = expect.getState().currentTestName ?? '';
    process.stdout.write(`${name}: p99 ${Math.round(found)} ms of ${times.length}\n`);
  }
  return found;
}

const followersOf = (leader: string): readonly string[] =>
  storageNodes.filter((node) => node !== leader);

/** Returns the longest pause in writes during the next `forMs`. */
async function slowestMs(day: BadDay, forMs: number): Promise<number> {
  const times: number[] = [];
  for (const untilMs = day.nowMs + forMs; day.nowMs < untilMs;) {
    times.push(await day.pauseMs());
    await day.ground.pass(leaseUs / 5);
  }
  return Math.max(...times);
}

describe('with the default lease, writes resume within the lease plus one second', { timeout }, () => {
  const usualMs = 2_000;
  const ofProcesses = ['powerOff', 'kill', 'close', 'stop', 'suspend', 'setClock'] as const;
  const ofLinks = ['isolate', 'unplug', 'mute', 'deafen', 'part', 'unseen', 'reset'] as const;
  const ofDisks = ['slowDisk', 'fullDisk', 'failingDisk', 'failedSync'] as const;

  it.each([...ofProcesses, ...ofLinks, ...ofDisks])('during and after the fault %s', async (kind) => {
    const harm = (day: BadDay, round: number): Promise<number> => {
      const { leader } = day.region;
      const node = round % 4 === 3 ? day.random.pick(followersOf(leader)) : leader;
      const forMs = day.random.between(100, 2.25 * usualMs);
      day.ground.befall(kind, node, 1_000 * forMs);
      return slowestMs(day, forMs + 1.5 * usualMs);
    };
    const times = await badDays(rounds(200), harm, { leaseMs: usualMs });
    expect(p99(times)).toBeLessThanOrEqual(usualMs + 1_000);
  });
});

describe('a kill', { timeout }, () => {
  it.each([
    ['of the leader', ({ region }: BadDay) => [region.leader]],
    ['of all nodes', ({ region }: BadDay) => region.hosts],
  ])('%s loses nothing, and writes resume within two seconds', async (_, whom) => {
    const times = await badDays(rounds(2_500), (day) => {
      for (const node of whom(day)) day.ground.befall('kill', node, day.random.below(leaseUs / 2));
      return day.pauseMs();
    });
    expect(p99(times)).toBeLessThan(2_000);
  });
});

/**
 * Sends requests to a paused leader, and resumes it while it is partitioned from the other nodes,
 * which would otherwise tell it that it has been replaced. Returns the outcomes.
 */
async function askedAsItWakes(day: BadDay, leader: string, wake: () => void): Promise<unknown> {
  const heal = day.ground.befall('isolate', leader, hourUs);
  const asked = day.askAlone(leader);
  await day.ground.pass(leaseUs / 10);
  wake();
  const outcomes = await day.ground.done(asked, 'a call');
  heal();
  return outcomes;
}

it('a leader that was paused for longer than its lease serves no request under that lease', { timeout }, async () => {
  await badDays(rounds(500), async (day) => {
    const { leader } = day.region;
    const wake = day.ground.befall('stop', leader, hourUs);
    await day.pauseMs();
    expect(await askedAsItWakes(day, leader, wake)).not.toContain('ok');
  });
});

describe('a partition', { timeout }, () => {
  it.each([
    ['that isolates the leader', 'isolate', leaseMs],
    ['that drops messages from the leader', 'mute', leaseMs],
    ['that drops messages to the leader', 'deafen', leaseMs],
    // The leader's connections must stay open until it has stepped down.
    ['that drops messages to the leader, with the default lease,', 'deafen', 2_000],
    ['that drops messages to the leader, with a long lease,', 'deafen', 5_000],
  ] as const)('%s makes the other nodes serve and the old leader reject requests', async (_, kind, lease) => {
    const cut = async (day: BadDay): Promise<number> => {
      const { leader } = day.region;
      const heal = day.ground.befall(kind, leader, hourUs);
      const pauseMs = await day.pauseMs();
      expect(await day.ground.done(day.askAlone(leader), 'a call')).not.toContain('ok');
      heal();
      return pauseMs;
    };
    const times = await badDays(rounds(200), cut, { leaseMs: lease });
    expect(p99(times)).toBeLessThanOrEqual(lease + 1_000);
  });

  it('that is too short to close connections still makes the isolated node not ready', async () => {
    await badDays(1, async ({ region, ground }) => {
      // Wait until every node has responded on its connections.
      await ground.pass(leaseUs);
      const { leader } = region;
      ground.befall('isolate', leader, 1.9 * leaseUs);
      await ground.pass(1.9 * leaseUs);
      const { node, ready } = region.machine(leader);
      expect([node?.connectedPeers.length, ready]).toEqual([3, false]);
    });
  });

  it('between the leader and one follower, which both reach the third node, does not stop writes', async () => {
    const times = await badDays(rounds(200), async (day) => {
      const { leader, network } = day.region;
      const other = day.random.pick(followersOf(leader));
      const heals = [network.cut(leader, other), network.cut(other, leader)];
      const waitedMs = await slowestMs(day, 3 * leaseMs);
      for (const heal of heals) heal();
      return waitedMs;
    });
    expect(p99(times)).toBeLessThanOrEqual(failoverMs);
  });

  it('that flaps delays writes no longer than a permanent one', async () => {
    const times = await badDays(rounds(200), async (day) => {
      const { region, random } = day;
      const { leader } = region;
      let atUs = 0;
      for (let flaps = 0; flaps < 4; flaps += 1) {
        const forUs = random.between(leaseUs / 20, 1.5 * leaseUs);
        region.events.in(atUs, () => day.ground.befall('isolate', leader, forUs));
        atUs += forUs + random.between(leaseUs / 20, leaseUs / 2);
      }
      return slowestMs(day, atUs / 1_000);
    });
    expect(p99(times)).toBeLessThanOrEqual(failoverMs);
  });
});

it('writes resume within the lease plus one second after all disks have stalled', { timeout }, async () => {
  const times = await badDays(rounds(200), async (day) => {
    const { region, ground, random } = day;
    const stallUs = random.between(4 * leaseUs, 8 * leaseUs);
    const disks = [...region.machines.values()].map(({ state }) => state);
    for (const disk of disks) disk.isStalled = true;
    await ground.pass(stallUs);
    for (const disk of disks) disk.isStalled = false;
    const pauseMs = await day.pauseMs();
    return pauseMs;
  });
  expect(p99(times)).toBeLessThanOrEqual(failoverMs);
});

describe('a partitioned leader', { timeout }, () => {
  type Change = (day: BadDay, leader: string, rate: number) => () => void;
  const paced =
    (of: (rate: number) => { rate: number; wallRate: number }): Change =>
    ({ region }, leader, rate) => {
      const machine = region.machine(leader);
      machine.pace(region.events.nowUs, of(rate));
      return () => machine.pace(region.events.nowUs, { rate: 1, wallRate: 1 });
    };
  const set =
    (byUs: number): Change =>
    ({ region }, leader) => {
      const { clocks } = region.machine(leader);
      clocks.setUs += byUs;
      return () => (clocks.setUs -= byUs);
    };

  it.each([
    ['wall clock is set an hour ahead', set(hourUs)],
    ['wall clock is set an hour back', set(-hourUs)],
    ['wall clock runs at 0.5 to 2 times real speed', paced((wallRate) => ({ rate: 1, wallRate }))],
    ['monotonic clock runs at 0.5 to 2 times real speed', paced((rate) => ({ rate, wallRate: 1 }))],
    [
      'clocks both run up to twice as fast',
      paced((drawn) => {
        const rate = Math.max(drawn, 1 / drawn);
        return { rate, wallRate: rate };
      }),
    ],
  ])('whose %s serves no stale read', async (_, change) => {
    await badDays(rounds(100), async (day, round) => {
      const { leader } = day.region;
      const rate = [0.5, 2][round] ?? 2 ** (2 * day.random.share() - 1);
      const setRight = change(day, leader, rate);
      await day.ground.pass(round % 2 === 0 ? 0 : day.random.below(leaseUs));
      const heal = day.ground.befall('isolate', leader, hourUs);
      await day.pauseMs();
      expect(await day.ground.done(day.askAlone(leader), 'a call')).not.toContain('ok');
      heal();
      setRight();
    });
  });
});

it('a log replica replaces a lost disk within five seconds', { timeout }, async () => {
  const times = await badDays(rounds(200), async (day, round) => {
    const { region, ground, nowMs } = day;
    const node = round % 2 === 0 ? region.leader : day.random.pick(storageNodes);
    const nameOn = (host: string): string | undefined =>
      region.machine(host).node?.replicas.get(1)?.state.group.id;
    const lost = nameOn(node);
    const standsIn = (): boolean =>
      region.machine('l1').node?.replicas.get(1)?.state.phase === 'follower';
    await ground.reach(() => !standsIn(), 'the previous log replica is not removed');
    region.powerOff(node);
    region.machine(node).wipe();
    await ground.reach(standsIn, 'no log replica replaces the node');
    const replacedMs = day.nowMs - nowMs;
    await day.pauseMs();
    region.start(node);
    await ground.reach(() => ![undefined, lost].includes(nameOn(node)), 'the node has no new replica');
    return replacedMs;
  });
  expect(p99(times)).toBeLessThanOrEqual(5_000);
});

/** Flips a bit in the log record that contains `value`. The node must be stopped. */
function flipIn({ region, random }: BadDay, node: string, value: string): void {
  const machine = region.machine(node);
  const [, content] = [...machine.disk.files].findLast(([, { cached }]) => cached.includes(value))!;
  content.cached[content.cached.lastIndexOf(value) + random.below(value.length)]! ^=
    1 << random.below(8);
  content.durable = Buffer.from(content.cached);
  machine.harmed = true;
}

it(
  'repairs logs that are all damaged at once, each in a different group',
  { timeout },
  async () => {
    const groups = storageNodes.length;
    const harm = async (day: BadDay): Promise<void> => {
      const { region, ground } = day;
      const values = await ground.write();
      // Write more records, which state that the earlier ones were durable.
      await day.pauseMs();
      await ground.atRest();
      for (const node of storageNodes) region.kill(node);
      for (const [i, node] of storageNodes.entries())
        flipIn(day, node, values[ground.keys.findIndex((key) => groupOf(key, groups) === i + 1)]!);
      for (const node of storageNodes) region.start(node);
      await ground.holds(values);
    };
    await badDays(rounds(200), harm, { groups });
  },
);

it('the next scrub finds an item that is corrupted on any node', { timeout }, async () => {
  await badDays(rounds(200), async ({ region, ground, random }) => {
    // No client reads these keys, since a read would detect the damage too. Wait until they are on
    // disk.
    const values = await ground.write();
    await ground.pass(2 * region.times.limits.commitMs * 1_000);
    const node = random.pick(storageNodes);
    const { tables, damaged } = region.machine(node);
    await ground.reach(() => region.mayHarm(node), 'not all nodes are ready');
    damaged.clear();
    const group = tables.rot(random, (key) => ground.keys.some((own) => key.includes(own)));
    const scrubs = new Scrubs(region);
    await ground.done(scrubs.run(), 'a scrub');
    scrubs.end();
    expect([...damaged]).toEqual([group]);
    await ground.holds(values);
  });
});
