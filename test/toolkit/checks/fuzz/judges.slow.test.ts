/** Each judge passes a correct cluster and finds a planted bug. */
import { describe, expect, it, vi } from 'vitest';
import { fuzzCluster, fuzzSource } from '../../../../conformance/checks/fuzz/fuzzCluster.ts';
import { gapsText } from '../../../../conformance/report/text/conclusionText.ts';
import { fuzzText } from '../../../../conformance/report/text/fuzzText.ts';
import { fuzzReportSchema } from '../../../../conformance/results/schemas/fuzzReport.ts';
import { checkCluster } from '../../../../conformance/ui/vitest/checkCluster.ts';
import { hasJava } from '../../tlcPresent.ts';
import { leases, primaryBackup, stream, type Replica } from './toyClusters.ts';

/** The empty policy replaces that of this repository. */
const small = { steps: 3_000, depth: 60, gaps: {} };

describe('the judges of clients and of progress', () => {
  it(
    'pass a correct cluster that restarts from its disk, and say what they covered',
    { tags: 'full' },
    async () => {
      const report = await fuzzCluster({ cluster: primaryBackup() }, small);
      expect(fuzzReportSchema.parse(report)).toMatchObject({
        verdict: 'ok',
        checked: ['linearizability', 'progress'],
        notChecked: [{ name: 'rules' }, { name: 'service with a minority down' }],
        gaps: [],
      });
      expect(report.events).toBeGreaterThanOrEqual(small.steps);
      for (const kind of ['restart', 'drop', 'duplicate', 'partition'])
        expect(report.eventCounts[kind], kind).toBeGreaterThan(0);
    },
  );

  it.each([
    ['staleRead', 'linearizability', 2],
    ['lostWrite', 'linearizability', 2],
    ['noHeartbeat', 'progress', 2],
    ['noDisk', expect.stringMatching(/linearizability|progress/) as string, 4],
  ] as const)('find and shrink %s', { tags: 'full' }, async (bug, name, eventsMax) => {
    const { verdict, failure } = await fuzzCluster({ cluster: primaryBackup(bug) }, small);
    expect([verdict, failure?.name]).toEqual(['violation', name]);
    expect(failure!.events).toBeLessThanOrEqual(eventsMax);
  });

  it.each([
    ['fifo', false, 'ok'],
    ['unordered', false, 'violation'],
    ['fifo', true, 'violation'],
  ] as const)(
    'judge a stream on %s links, duplication %s: %s',
    { tags: 'full' },
    async (order, duplicates, verdict) => {
      const report = await fuzzCluster({ cluster: stream(order, duplicates) }, small);
      expect(report.verdict, fuzzText(report)).toBe(verdict);
    },
  );
});

it.each([
  [undefined, '--steps 200000'],
  ['verify', "`steps: 200000` in the cluster's entry"],
  ['vitest', 'the option `steps: 200000`'],
] as const)('advises a longer search as the runner %s takes it', async (runner, setting) => {
  const cluster = { ...primaryBackup(), faults: { rare: (): boolean => false } };
  const { gaps } = await fuzzSource({ cluster }, { ...small, steps: 100, runner });
  expect(gaps!.find(({ name }) => name === 'fault rare')?.next).toContain(setting);
});

it('advises the time limit of the config in verify, which has no --timeout', async () => {
  const options = { steps: 1e9, timeoutMs: 100, runner: 'verify' } as const;
  const { gaps } = await fuzzSource({ cluster: primaryBackup() }, options);
  expect(gaps!.find(({ id }) => id === 'unfinished')?.next).toContain('bisim.config.ts');
});

describe('the list of what was checked', () => {
  it('is empty if no run was completed', async () => {
    const start = (): never => {
      throw new Error('no disk');
    };
    const report = await fuzzCluster({ cluster: { ...primaryBackup(), start } }, small);
    expect(report).toMatchObject({ verdict: 'violation', runs: 0, checked: [] });
    expect(report.notChecked).toContainEqual({ name: 'rules', reason: 'no run was completed' });
  });

  it('omits progress if a waived crash ends every run, which is inconclusive', async () => {
    const write = (): never => {
      throw new Error('disk full');
    };
    const cluster = { ...primaryBackup(), write, read: () => false };
    const report = await fuzzCluster({ cluster }, { steps: 200, waivers: { crash: 'known' } });
    expect(report).toMatchObject({ verdict: 'unknown', checked: [] });
    expect(report.notChecked.map(({ name }) => name)).toContain('progress');
  });

  it(
    'counts the runs whose final state a waiver of progress leaves unchecked',
    { tags: 'full' },
    async () => {
      const cluster = primaryBackup('noHeartbeat');
      const report = await fuzzCluster(
        { cluster },
        { ...small, gaps: {}, waivers: { progress: 'known' } },
      );
      expect(report).toMatchObject({ verdict: 'ok', checked: ['linearizability'] });
      expect(report.gaps![0]).toMatchObject({ id: 'behind-failure', name: 'progress' });
      expect(report.notChecked).toContainEqual({
        name: 'linearizability',
        reason: `the final state of ${report.waivers[0]!.runs} of ${report.runs} runs, because progress is waived`,
      });
    },
  );
});

describe('convergence', () => {
  it('rejects a field that no view has', async () => {
    const cluster = { ...primaryBackup('noHeartbeat'), converge: ['aplied'] };
    await expect(fuzzCluster({ cluster }, small)).rejects.toThrow(
      'converge names the field aplied',
    );
  });

  it("ignores the order of an object's keys", async () => {
    const view = ({ context: { name, peers } }: Replica): Record<string, unknown> => ({
      members: Object.fromEntries([name, ...peers].map((each) => [each, 'alive'])),
    });
    const cluster = { ...primaryBackup(), view, converge: ['members'] };
    const report = await fuzzCluster({ cluster }, { ...small, steps: 200 });
    expect(report.verdict, fuzzText(report)).toBe('ok');
  });

  it('names a write that is missing from equal lists', async () => {
    const cluster = { ...primaryBackup(), view: () => ({ applied: [] }) };
    const { failure } = await fuzzCluster({ cluster }, { steps: 1, depth: 1 });
    expect(failure?.summary).toContain('still lack the acknowledged write 1 in applied');
  });
});

it('shows each recurring event of a stall once', async () => {
  const cluster = { ...primaryBackup(), receive: () => undefined };
  const report = await fuzzCluster({ cluster }, { steps: 1, depth: 1 });
  expect(report.failure!.schedule.events.length).toBeGreaterThan(100);
  const text = fuzzText(report);
  expect(text.match(/is acknowledged/g)).toHaveLength(1);
  expect(text).toContain('events that recur later are omitted');
  expect(text.match(/a: heartbeat/g)).toHaveLength(1);
});

describe.skipIf(!hasJava)('the rules', () => {
  const raft = { ...small, rules: 'raft' };

  it('name those that the view cannot support', { tags: 'full' }, async () => {
    const report = await fuzzCluster({ cluster: primaryBackup() }, raft);
    expect(report.verdict, fuzzText(report)).toBe('ok');
    expect(report.checked).toContain('AppliedGrows');
    expect(report.gaps).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ id: 'unchecked-rule', name: 'OneLeader' }),
        expect.objectContaining({ id: 'unchecked-rule', name: 'GoalLeaderChange' }),
      ]),
    );
  });

  it('find a backup that takes an old list, and show which event sent it', async () => {
    const { failure } = await fuzzCluster({ cluster: primaryBackup('takesOldList') }, raft);
    expect(failure).toMatchObject({ kind: 'rule', name: 'AppliedGrows' });
    const { events } = failure!.schedule;
    expect(events[events.at(-1)!.from!]!.lane).toBe(0);
  });

  it('reject a field that appears only after the start', async () => {
    const view = ({ applied }: Replica): Record<string, unknown> =>
      applied.length > 0 ? { applied } : {};
    const running = fuzzCluster({ cluster: { ...primaryBackup('takesOldList'), view } }, raft);
    await expect(running).rejects.toThrow('the field applied appears only after the start');
  });

  it("never pass without the user's goals", async () => {
    const cluster = primaryBackup();
    await expect(fuzzCluster({ cluster }, { ...raft, reach: ['EntryReplaced'] })).rejects.toThrow(
      'the goal EntryReplaced cannot be reached, because the view lacks log',
    );
    const traces = [{ schema: 'bisim.schedule.1', seed: 1, decisions: [] }];
    const options = { traces, reach: ['GoalLeaseChange'] };
    expect(await fuzzCluster({ cluster: leases(false) }, options)).toMatchObject({
      verdict: 'unknown',
      goals: [{ name: 'GoalLeaseChange', reached: false }],
    });
  });

  it('check leases against the clock', { tags: 'full' }, async () => {
    const correct = await fuzzCluster({ cluster: leases(false) }, small);
    expect(correct.verdict, fuzzText(correct)).toBe('ok');
    expect(correct.goals).toContainEqual({ name: 'GoalLeaseChange', reached: true });
    const { failure } = await fuzzCluster({ cluster: leases(true) }, { depth: 60 });
    expect(failure?.name).toMatch(/OneLeaseHolder|TokenGrows/);
  });

  it('are inconclusive if a goal is not reached', async () => {
    const report = await fuzzCluster({ cluster: { ...leases(false), timers: {} } }, { steps: 200 });
    expect(report.verdict).toBe('unknown');
    expect(report.reason).toMatch(/no run reached .*GoalLeaseChange/);
  });

  it('advise dropping a time budget, and describe a field that the view lacks', async () => {
    const cluster = { ...leases(false), timers: {} };
    const timed = await fuzzCluster({ cluster }, { steps: 200, budgetMs: 60_000 });
    expect(gapsText(timed)).toContain('`steps: 200000` and without `budgetMs`');
    const lacking = await fuzzCluster({ cluster: primaryBackup() }, { ...raft, steps: 200 });
    expect(gapsText(lacking)).toContain('`commit` (the commit index)');
  });

  it('can be waived without hiding another failure', { tags: 'full' }, async () => {
    const options = { ...raft, waivers: { AppliedGrows: 'known' } };
    const waived = await fuzzCluster({ cluster: primaryBackup('takesOldList') }, options);
    expect(waived.verdict, fuzzText(waived)).toBe('ok');
    expect(waived.checked).not.toContain('AppliedGrows');
    expect(gapsText(waived)).toMatch(
      /AppliedGrows is waived\s+accepted: known \(failed in \d+ runs?\)/,
    );
    const next = await fuzzCluster(
      { cluster: primaryBackup('takesOldList', 'staleRead') },
      options,
    );
    expect(next.failure?.name).toBe('linearizability');
  });
});

it('refuses to waive a check that does not exist', async () => {
  const running = fuzzCluster({ cluster: primaryBackup() }, { waivers: { Progres: 'typo' } });
  await expect(running).rejects.toThrow('there is no check called Progres');
});

it('gives each shard its own part of the work, and repeats it', { tags: 'full' }, async () => {
  const run = (index: number): ReturnType<typeof fuzzCluster> =>
    fuzzCluster({ cluster: primaryBackup() }, { ...small, shard: { index, count: 3 } });
  const [first, second, again] = [await run(0), await run(1), await run(1)];
  expect([first.shard, second.shard]).toEqual(['1/3', '2/3']);
  expect(first.events).toBeLessThan(small.steps / 2);
  expect(second.eventCounts).not.toEqual(first.eventCounts);
  expect(again.eventCounts).toEqual(second.eventCounts);
});

describe('checkCluster', () => {
  it('rejects with the schedule, which then serves as a regression test', async () => {
    const cluster = primaryBackup('staleRead');
    await expect(checkCluster(cluster, small)).rejects.toThrow(/a read returns \[\]/);
    const { failure } = await fuzzCluster({ cluster }, small);
    const traces = [{ schema: 'bisim.schedule.1', ...failure!.schedule }];
    await expect(checkCluster(cluster, { traces })).rejects.toThrow('not linearizable');
    expect(await checkCluster(primaryBackup(), { traces, gaps: {} })).toMatchObject({ runs: 1 });
  });

  it.fails('fails a test that does not await it', () => {
    void checkCluster({ exec: `${process.execPath} -e 0` }, small).catch(() => undefined);
  });

  it('passes a correct cluster in a test that does not await it', () => {
    void checkCluster(primaryBackup(), { ...small, steps: 300 });
  });

  it('rejects an inconclusive result', async () => {
    const running = checkCluster(primaryBackup(), { steps: 1e9, timeoutMs: 100 });
    await expect(running).rejects.toThrow('the time limit of 0.1 s was exceeded');
  });

  it('prints waivers when it passes, and points out one that never applied', async () => {
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    await checkCluster(primaryBackup(), { ...small, steps: 300, waivers: { crash: 'old bug' } });
    const printed = write.mock.calls.join();
    write.mockRestore();
    expect(printed).toMatch(/crash is waived\s+accepted: old bug \(never applied; remove /);
  });
});
