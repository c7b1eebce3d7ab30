// Tests the judge on hand-written runs. `verify` checks the rules themselves against protocols and
// their mutants in specs/rules.
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import type { Rules, View } from '../../../../conformance/checks/fuzz/rules.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { entries, load, restart, run, type Step } from './scriptedRuns.ts';

const { writeModule } = createSpecFolder();

describe.skipIf(!hasJava)('the raft rules', { timeout: 60_000 }, () => {
  const raftFields = 'term role vote commit base log applied next match';
  const log = entries(1, null, 7);
  const committed: Step[] = [
    ['a', { term: 1, role: 'LEADER', vote: 'a', log, next: { b: 1 }, match: { b: 0, c: null } }],
    ['b', { term: 1, role: 'PreCandidate', vote: 'a', log }],
    ['a', { commit: 2, applied: [7] }, { acknowledged: [7] }],
  ];

  it('accepts snapshots, a volatile commit index and a deposed leader, and tracks goals across runs', async () => {
    const rules = await load('raft', raftFields, { reach: ['SnapshotInstalled', 'EntryReplaced'] });
    const steps: Step[] = [
      ...committed,
      ['b', { commit: 2, applied: [7], base: 2, log: null }],
      ['b', { commit: 0, applied: [7] }, restart],
      ['b', { term: 2, role: 'leader', vote: 'b' }],
      ['c', { term: 2, base: 2, commit: 2, applied: [7] }],
    ];
    expect(run(rules, steps)).toEqual([]);
    expect(run(rules, [])).toEqual([]);
    expect(rules.skipped).toEqual([]);
    expect(Object.fromEntries(rules.goals)).toEqual({
      GoalLeaderChange: true,
      GoalAppliedEverywhere: true,
      GoalCommittedWrite: true,
      SnapshotInstalled: true,
      EntryReplaced: false,
    });
  });

  it.each<[string, Step]>([
    ['OneLeader', ['b', { role: 'leader' }]],
    ['OnQuorum', ['b', { log: [] }, restart]],
    ['LeaderCompleteness', ['c', { term: 2, role: 'leader' }]],
    ['Agreement', ['c', { term: 2, log: entries(2, 8), commit: 1 }]],
    ['AcknowledgedCommitted', ['a', {}, { acknowledged: [8] }]],
    ['AppliedAgree', ['b', { applied: [8] }]],
    ['NoRepeats', ['a', { log: entries(1, null, 7, 7) }]],
    ['TermGrows', ['b', { term: 0 }, restart]],
    ['VoteStays', ['b', { vote: null }, restart]],
    ['CommitGrows', ['a', { commit: 1 }]],
    ['NextAboveMatch', ['a', { match: { b: 1 } }]],
  ])('reports only %s, and starts the next run afresh', { tags: 'full' }, async (rule, step) => {
    const rules = await load('raft', raftFields);
    expect(run(rules, [...committed, step])).toEqual([rule]);
    expect(run(rules, committed)).toEqual([]);
  });

  it('still judges entries that are committed and compacted in one event, or follow an initial snapshot', async () => {
    const rules = await load('raft', raftFields);
    const compacted: Step[] = [
      ['a', { term: 1, role: 'leader', log: entries(1, 7) }],
      ['b', { term: 1, log: entries(1, 7) }],
      ['a', { base: 6, commit: 6, log: [] }, { acknowledged: [7] }],
      ['a', {}, { acknowledged: [8] }],
    ];
    expect(run(rules, compacted, { base: 5 })).toEqual(['AcknowledgedCommitted']);
  });

  it('lets an entry that was compacted unseen stand for one write only', async () => {
    const rules = await load('raft', raftFields);
    const unseen: Step[] = [
      ['b', { term: 1, log: entries(1, 7) }],
      ['a', { term: 1, base: 1, commit: 1, applied: [7] }, { acknowledged: [7] }],
    ];
    expect(run(rules, unseen)).toEqual([]);
    expect(rules.goals.get('GoalCommittedWrite')).toBe(false);
    const next: Step[] = [
      ...unseen,
      ['b', { log: entries(1, 7, 8, 9) }],
      ['a', { log: entries(1, 8, 9), commit: 3 }, { acknowledged: [9] }],
    ];
    expect(run(rules, [...next, ['a', { applied: [7, 8, 9] }]])).toEqual([]);
    expect(run(rules, [...next, ['a', { applied: [7, 9] }]])).toEqual(['AppliedCommitted']);
    expect(run(rules, [...next, ['a', { applied: [7, 5] }]])).toEqual(['AppliedCommitted']);
    expect(run(rules, [...next, ['a', {}, { acknowledged: [5] }]])).toEqual([
      'AcknowledgedCommitted',
    ]);
  });

  it('names what it skips with the missing fields, and ignores fields that no rule reads', async () => {
    const rules = await load('raft', 'term role log load');
    expect(rules.names).toEqual(['OneLeader', 'LogMatching', 'TermGrows']);
    expect(rules.skipped).toContainEqual({ name: 'OnQuorum', fields: ['commit'], isShipped: true });
    expect(rules.skipped).toContainEqual({
      name: 'NextAboveMatch',
      fields: ['match', 'next'],
      isShipped: true,
    });
    expect(rules.skipped).toContainEqual({
      name: 'GoalCommittedWrite',
      fields: ['commit'],
      isShipped: true,
    });
    expect([...rules.goals.keys()]).toEqual(['GoalLeaderChange']);
    expect(run(rules, [['a', { load: 0.5 }]])).toEqual([]);
  });

  it.each<[string, unknown]>([
    ['term', '1'],
    ['term', 2 ** 31],
    ['role', 2],
    ['vote', 'd'],
    ['log', [{ value: 1 }]],
    ['log', entries(1, -1)],
    ['applied', [0]],
    ['match', { d: 1 }],
  ])('names the node and the field if %s is %j', async (field, value) => {
    const rules = await load('raft', raftFields);
    expect(() => run(rules, [['b', { [field]: value }]])).toThrow(
      `in the view of node b, the field ${field} is ${JSON.stringify(value)}, but must be`,
    );
  });
});

describe.skipIf(!hasJava)('the log and lease rules', { timeout: 60_000 }, () => {
  it('allows holes and repeated decisions, but not a second value in a slot', async () => {
    const rules = await load('log', 'decided applied ballot');
    const decided: Step[] = [
      ['a', { decided: [null, 7], ballot: [1, 2] }, { acknowledged: [7] }],
      ['b', { decided: [7, 7, 0, 8], applied: [7, 8] }],
      ['a', { decided: null, ballot: [2, 1] }, restart],
    ];
    expect(run(rules, decided)).toEqual([]);
    expect(rules.goals.get('GoalBallotChange')).toBe(true);
    expect(run(rules, [...decided, ['c', { decided: [null, 9] }]])).toEqual(['Agreement']);
    expect(run(rules, [...decided, ['a', { ballot: [1, 9] }]])).toEqual(['PromiseGrows']);
  });

  it('lets a slot that was compacted unseen stand for one write only', async () => {
    const rules = await load('log', 'decided applied');
    const unseen: Step = ['a', { base: 2, decided: [8], applied: [7] }, { acknowledged: [7, 8] }];
    const then = (view: View, acknowledged: number[] = []): string[] =>
      run(rules, [unseen, ['a', view, { acknowledged }]]);
    expect(then({ applied: [7, 8] })).toEqual([]);
    expect(then({ applied: [7, 6, 8] }, [6])).toEqual([]);
    expect(then({ applied: [7, 6, 5] })).toEqual(['AppliedDecided']);
    expect(then({}, [6, 5])).toEqual(['AcknowledgedDecided']);
  });

  it('allows a second leader only after the first lease has expired', async () => {
    const rules = await load('leases', 'leader token leaseUntil');
    const takeOver = (nowMs: number, token: number): Step[] => [
      ['a', { leader: 'a', token: 2, leaseUntil: 100.5 }],
      ['c', { leader: 'a', token: 2, leaseUntil: 200 }],
      ['b', { leader: true, token, leaseUntil: 300 }, { nowMs }],
    ];
    expect(run(rules, takeOver(100.5, 3))).toEqual([]);
    expect([...rules.goals.values()]).toEqual([true, true]);
    expect(run(rules, takeOver(99, 3))).toContain('OneLeaseHolder');
    expect(run(rules, takeOver(101, 1))).toEqual(['TokenGrows']);
  });

  it.each(['raft', 'log', 'leases'])('has a mutant for every rule of %s', async (spec) => {
    const protocol = { raft: 'SmallRaft', log: 'SmallPaxos', leases: 'SmallLeases' }[spec]!;
    const read = (name: string): string => readFileSync(`specs/rules/${name}`, 'utf8');
    const mutants = JSON.parse(read('mutants.json')) as { killedBy: string; property: string }[];
    const own = mutants.filter(({ killedBy }) => killedBy.startsWith(protocol));
    const fields = 'term role vote commit log applied next match decided promised leaseUntil';
    const names = (await load(spec, fields)).names.toSorted();
    // The rules that two specs share need a mutant in only one protocol.
    const shared = parseCfg(read('AppliedRules.cfg')).properties;
    const killers = own.map(({ property }) => property).concat(spec === 'log' ? shared : []);
    expect([...new Set(killers)].sort()).toEqual(names);
    for (const { killedBy } of own) {
      const { invariants, properties } = parseCfg(read(`${killedBy}.cfg`));
      expect([...invariants, ...properties].sort()).toEqual(names);
    }
  });
});

describe.skipIf(!hasJava)("a user's spec", { timeout: 60_000 }, () => {
  const body = String.raw`EXTENDS RaftRules
CONSTANTS Limit, Busy
VARIABLE restarts
ASSUME Limit > 0
restartsInit == 0
restartsNext == IF Restarts THEN restarts + 1 ELSE restarts
Views == {node[n] : n \in Nodes}
Short(s) == s.queue = None \/ \A i \in 1..Len(s.queue) : s.queue[i].size <= Limit
\* No queued item
\* is too large.
SmallItems == \A s \in Views : Short(s)
IdleAfterRestart == [][Restarts => After["status"] # Busy]_<<node, event>>
Converges == <>SmallItems
GoalTwoRestarts == restarts = 2`;

  async function loadOwn(cfg: string, fields: string, reach: string[] = []): Promise<Rules> {
    const spec = await writeModule('Mine', body);
    const limit = cfg.includes('Limit =') ? '' : 'Limit = 3';
    await writeFile(spec.replace(/tla$/, 'cfg'), `CONSTANTS ${limit} Busy = busy\n${cfg}`);
    return load(spec, fields, { reach });
  }
  const cfg = 'INVARIANT SmallItems PROPERTY IdleAfterRestart';

  it('adds rules, goals and history variables to those that it inherits', async () => {
    const rules = await loadOwn(cfg, 'term queue status');
    expect(rules.names).toEqual(['SmallItems', 'TermGrows', 'IdleAfterRestart']);
    expect(run(rules, [['a', { queue: [{ size: 3, owner: null }] }, restart]])).toEqual([]);
    expect(run(rules, [['a', { status: 'busy' }, restart]])).toEqual(['IdleAfterRestart']);
    expect(run(rules, [['a', {}, restart]], { status: 'busy' })).toEqual(['IdleAfterRestart']);
    expect(rules.goals.get('GoalTwoRestarts')).toBe(false);
    run(rules, [
      ['a', {}, restart],
      ['b', {}, restart],
    ]);
    expect(rules.goals.get('GoalTwoRestarts')).toBe(true);
    expect(rules.start(new Map([['c', { queue: [{ size: 4 }] }]]))).toMatchObject([
      { rule: 'SmallItems', description: 'No queued item is too large.' },
    ]);
  });

  it('has its fields derived through calls and sets of views', async () => {
    const { skipped } = await loadOwn(cfg, 'term');
    expect(skipped).toContainEqual({ name: 'SmallItems', fields: ['queue'], isShipped: false });
    expect(skipped).toContainEqual({
      name: 'IdleAfterRestart',
      fields: ['status'],
      isShipped: false,
    });
  });

  it('reports a rule that cannot be evaluated as an error, not as a violation', async () => {
    const rules = await loadOwn(cfg, 'queue');
    expect(() => run(rules, [['a', { queue: [1] }]])).toThrow(
      /Mine.tla:\d+:1: SmallItems cannot be evaluated/,
    );
    expect(() => run(rules, [['a', { queue: [0.5] }]])).toThrow(
      'node a, the field queue[0] is 0.5',
    );
  });

  it.each([
    ['PROPERTY Converges', [], 'Converges is a liveness property'],
    ['CONSTRAINT SmallItems', [], 'cannot have CONSTRAINT'],
    ['INVARIANT Missing', [], 'Missing, which Mine does not define'],
    ['CONSTANT Limit = 0', [], 'the assumption at Mine.tla'],
    ['', ['Short'], 'the goal Short is not a state predicate or an action'],
  ])('rejects the cfg "%s" with the goals %j', async (text, reach, message) => {
    await expect(loadOwn(text, 'queue', reach)).rejects.toThrow(message);
  });

  it('lists the shipped specs if the name is unknown', async () => {
    await expect(load('paxos', 'term')).rejects.toMatchObject({
      next: 'Use raft, log, leases, or the path of a spec.',
    });
  });
});
