/**
 * Tests of the scheduler of scrubs, which compare a group's replicas with the archive. Every group
 * is scrubbed within the period, and findings stay in the status until they are resolved.
 *
 * In the status, `told` holds the messages of a finding, and `lacking` counts the groups whose last
 * scrub was incomplete. A copy is `alike` if it equals the other live replicas but was not compared
 * with the archive.
 */
import { expect, it } from 'vitest';
import { dayMs, ScrubScheduler } from '../../../../src/services/scrub/scrubScheduler.ts';
import type { ReplicaScrubResult, GroupScrub } from '../../../../src/services/scrub/scrubGroup.ts';
import type { Clock } from '../../../../src/platform/clock.ts';

const minuteMs = 60_000;
const groups = [1, 2, 3, 4, 5, 6];

const copy = (state: ReplicaScrubResult['state']): ReplicaScrubResult => ({
  node: 'n1',
  replica: 'n1-1',
  state,
});
const result = (
  group: number,
  verdict: GroupScrub['verdict'],
  state: ReplicaScrubResult['state'],
) => {
  return { group, verdict, copies: [copy(state)], rebuilt: {}, archive: [] };
};

/** Creates a scheduler on a clock that the test advances one minute at a time. */
function createScheduler(
  scrubResultOf: (group: number) => GroupScrub,
  hasArchive = true,
  startedMs = 0,
) {
  let [nowMs, onTick] = [0, (): void => undefined];
  const clock: Clock = {
    nowMs: () => nowMs,
    every: (_, callback) => {
      onTick = callback;
      return { cancel: () => undefined };
    },
    after: () => ({ cancel: () => undefined }),
    soon: (callback) => queueMicrotask(callback),
  };
  const currentGroups = [...groups];
  const scrubTimes = new Map<number, number[]>(groups.map((group) => [group, [0]]));
  const reportedFindings: [number, readonly string[]][] = [];
  const failedGroups: number[] = [];
  const scheduler = new ScrubScheduler({
    groups: () => currentGroups,
    everyMs: dayMs,
    clock,
    wallMs: () => startedMs + nowMs,
    hasArchive,
    scrubGroup: (group) => {
      scrubTimes.set(group, [...(scrubTimes.get(group) ?? []), nowMs]);
      return Promise.resolve().then(() => scrubResultOf(group));
    },
    onFinding: (...finding) => void reportedFindings.push(finding),
    onFailure: (group) => void failedGroups.push(group),
  });
  const advance = async (ms: number): Promise<void> => {
    for (const endMs = nowMs + ms; nowMs < endMs;) {
      nowMs += minuteMs;
      onTick();
      for (let turn = 0; turn < 8; turn += 1) await Promise.resolve();
    }
  };
  return { scheduler, currentGroups, scrubTimes, reportedFindings, failedGroups, advance };
}

it('the scheduler compares each group within a day, and spreads the scrubs over the day', async () => {
  const { scheduler, scrubTimes, advance } = createScheduler((group) =>
    result(group, 'equal', 'equal'),
  );
  await advance(5 * dayMs);
  for (const times of scrubTimes.values()) {
    const intervals = times.slice(1).map((ms, i) => ms - times[i]!);
    expect(times.length).toBeGreaterThan(5);
    expect(Math.max(...intervals)).toBeLessThan(dayMs);
  }
  const allScrubTimes = [...scrubTimes.values()]
    .flatMap((times) => times.slice(1))
    .sort((a, b) => a - b);
  const gaps = allScrubTimes.slice(1).map((ms, i) => ms - allScrubTimes[i]!);
  expect(Math.min(...gaps)).toBeGreaterThan(dayMs / groups.length / 2);
  expect(scheduler.status).toMatchObject({ compared: groups.length, findings: [] });
  expect(scheduler.status.oldestSeconds).toBeLessThan(dayMs / 1_000);
});

it('the scheduler reports a difference once, and shows it in the status until the group is equal again', async () => {
  let isDifferent = true;
  const { scheduler, reportedFindings, advance } = createScheduler((group) => {
    return isDifferent && group === 3
      ? result(group, 'differs', 'differs')
      : result(group, 'equal', 'equal');
  });
  await advance(3 * dayMs);
  const findings = ['n1 n1-1: DIFFERS'];
  expect(reportedFindings).toEqual([[3, findings]]);
  expect(scheduler.status.findings).toEqual([
    { group: 3, seconds: expect.any(Number), told: findings },
  ]);
  isDifferent = false;
  await advance(dayMs / 20);
  expect(scheduler.status.findings).toEqual([]);
});

it('the scheduler soon retries a group that could not be compared, and reports how stale its result is', async () => {
  const { scheduler, scrubTimes, failedGroups, advance } = createScheduler((group) => {
    if (group === 2) throw new Error('no archive answers');
    return group === 5 ? result(group, 'partial', 'unread') : result(group, 'equal', 'equal');
  });
  await advance(2 * dayMs);
  expect(scrubTimes.get(2)!.length).toBeGreaterThan(100);
  expect(scrubTimes.get(5)!.length).toBeGreaterThan(100);
  expect(scheduler.status).toMatchObject({ compared: 4, oldestSeconds: (2 * dayMs) / 1_000 });
  expect([scheduler.status.lacking, failedGroups.sort((a, b) => a - b)]).toEqual([2, [2, 5]]);
});

it('the scheduler counts matching live replicas as a full comparison if the region has no archive', async () => {
  const { scheduler, advance } = createScheduler(
    (group) => result(group, 'partial', 'alike'),
    false,
  );
  await advance(dayMs);
  expect(scheduler.status.compared).toBe(groups.length);
});

const equalResult = (group: number): GroupScrub => result(group, 'equal', 'equal');

it('the scheduler reaches every group even if the control plane restarts every few hours', async () => {
  const compared = new Set<number>();
  for (let startedMs = 0; startedMs < dayMs; startedMs += dayMs / 4) {
    const { scrubTimes, advance } = createScheduler(equalResult, true, startedMs);
    await advance(dayMs / 4);
    for (const [group, times] of scrubTimes) if (times.length > 1) compared.add(group);
  }
  expect([...compared].sort((a, b) => a - b)).toEqual(groups);
});

it('the scheduler spreads newly added groups over a day, and does not count them as overdue', async () => {
  const { scheduler, currentGroups, scrubTimes, advance } = createScheduler(equalResult);
  await advance(2 * dayMs);
  const addedGroups = Array.from({ length: 30 }, (_, i) => 100 + i);
  currentGroups.push(...addedGroups);
  await advance(minuteMs);
  expect(scheduler.status.oldestSeconds).toBeLessThan(dayMs / 1_000);
  await advance(dayMs);
  const firstScrubTimes = addedGroups.map((group) => scrubTimes.get(group)![0]!);
  expect(Math.max(...firstScrubTimes) - Math.min(...firstScrubTimes)).toBeGreaterThan(dayMs / 2);
});
