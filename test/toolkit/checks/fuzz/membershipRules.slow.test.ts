// Tests what the models in specs/rules cannot: how views are read, which rules apply, and events in
// which a node takes several steps at once.
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { beforeAll, describe, expect, it } from 'vitest';
import type { Rules, View } from '../../../../conformance/checks/fuzz/rules.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { entries, load, restart, run, type Step } from './scriptedRuns.ts';

const { writeModule } = createSpecFolder();
const fixedFields = 'term role vote commit base log applied next match';
const fields = `${fixedFields} voters outgoingVoters learners witnesses configIndex durable`;
const change = { term: 1, value: 0, change: true };
const [noOp] = entries(1, 0);
const two = { voters: ['a', 'b'] };

/** The node a leads with the vote of b, and has committed its first entry. */
const elected: Step[] = [
  ['b', { term: 1, vote: 'a' }],
  ['a', { term: 1, vote: 'a', role: 'leader', log: [noOp], match: { b: 0 } }],
  ['b', { log: [noOp] }],
  ['a', { commit: 1, match: { b: 1 } }],
];

describe.skipIf(!hasJava)('the raft rules with members', { timeout: 60_000 }, () => {
  let rules: Rules;
  beforeAll(async () => void (rules = await load('raft', fields)), 60_000);
  const after = (...steps: Step[]): string[] => run(rules, [...elected, ...steps], two);

  it('accepts a leader that becomes the only voter, commits and adds another in one event', () => {
    const step = { log: [noOp, change, change], commit: 2, voters: ['a', 'c'], configIndex: 3 };
    expect(after(['a', step])).toEqual([]);
  });

  it('rejects a leader that commits the addition of a voter alone', () => {
    const step = { log: [noOp, change], commit: 2, voters: ['a', 'b', 'c'], configIndex: 2 };
    expect(after(['a', step])).toEqual(['OnQuorum']);
  });

  it('accepts an empty entry in place of a refused change, but not a second change', () => {
    const pending: Step = ['a', { log: [noOp, change] }];
    expect(after(pending, ['a', { log: [noOp, change, noOp] }])).toEqual([]);
    expect(after(pending, ['a', { log: [noOp, change, change] }])).toEqual(['OnePendingChange']);
  });

  it('lets a change of learners overlap any other, but not two changes of voters', () => {
    const changes = (...views: View[]): Step[] =>
      views.map((view, i) => [
        'a',
        { ...view, log: [noOp, ...Array<View>(i + 1).fill(change)], configIndex: i + 2 },
      ]);
    const [learner, removal] = [{ learners: ['c'] }, { voters: ['a'] }];
    expect(after(...changes(learner, removal))).toEqual([]);
    expect(after(...changes(removal, learner))).toEqual([]);
    expect(after(...changes(removal, learner, two))).toEqual(['OnePendingChange']);
  });

  it('judges a vote however the role is spelled, or else reports a gap', async () => {
    const candidate = { term: 2, vote: 'c', role: 'StateCandidate' };
    const vote: Step = ['b', { term: 2, vote: 'c' }];
    expect(after(['c', candidate], vote)).toEqual(['VotesForLaterLog']);
    expect(rules.mistakes!(true)).toEqual([]);
    const fresh = await load('raft', fields);
    run(fresh, [['c', candidate], vote], { ...two, durable: { log: [] } });
    expect(fresh.mistakes!(true)).toMatchObject([{ id: 'unchecked-rule' }]);
  });

  it('lets a match index start again only when the membership changes', () => {
    const demoted = { log: [noOp, change], voters: ['a'], learners: ['b'], configIndex: 2 };
    expect(after(['a', { ...demoted, match: { b: 0 } }])).toEqual([]);
    expect(after(['a', { match: { b: 0 } }])).toEqual(['MatchGrows']);
  });

  it('rejects a match index beyond the durable log of a follower that is still in the term', () => {
    const log = entries(1, 0, 7);
    const confirmed: Step = ['a', { log, match: { b: 2 } }];
    expect(after(['b', { log }], confirmed)).toEqual([]);
    expect(after(['b', { log, durable: { log: [noOp] } }], confirmed)).toEqual(['MatchIsStored']);
    expect(after(['b', { term: 2, vote: null }], confirmed)).toEqual([]);
  });

  it('rejects a vote for a candidate that lacks an entry of the snapshot', () => {
    const compacted: Step = ['b', { base: 1, commit: 1, log: [] }];
    const candidate = { term: 2, vote: 'c', role: 'candidate' };
    const vote: Step = ['b', { term: 2, vote: 'c' }];
    expect(after(compacted, ['c', { ...candidate, log: [noOp] }], vote)).toEqual([]);
    expect(after(compacted, ['c', candidate], vote)).toEqual(['VotesForLaterLog']);
  });

  it('lets a removed node discard its applied writes, but not a member', () => {
    const log = [noOp, ...entries(1, 7)];
    const applied: Step[] = [
      ['b', { log }],
      ['a', { log, commit: 2 }],
      ['b', { commit: 2, applied: [7] }],
    ];
    expect(after(...applied, ['b', { applied: [] }])).toEqual(['AppliedGrows']);
    expect(after(...applied, ['b', { applied: [], voters: ['a'] }])).toEqual([]);
  });

  it('takes the value of an entry from a full replica if a witness commits it first', () => {
    const steps: Step[] = [
      ...elected,
      ['b', { log: entries(1, 0, 7) }],
      ['a', { log: entries(1, 0, 0), commit: 2 }, { acknowledged: [7] }],
    ];
    const first = { ...two, witnesses: ['a'] };
    expect(run(rules, [...steps, ['b', { commit: 2, applied: [7] }]], first)).toEqual([]);
    expect(run(rules, [...steps, ['b', { applied: [8] }]], first)).toEqual(['AppliedCommitted']);
  });

  it('takes a part that durable omits from the view, and null for none', () => {
    const volatile: Step = ['c', { term: 1, vote: 'a', durable: { vote: null } }];
    expect(after(volatile, ['c', { vote: null }, restart])).toEqual([]);
    const reset = { term: 0, vote: null };
    expect(after(volatile, ['c', reset, restart])).toEqual(['TermGrows']);
  });

  it.each<[string, unknown]>([
    ['voters', ['d']],
    ['voters', [null]],
    ['learners', 'c'],
    ['configIndex', -1],
    ['log', [{ term: 1, change: 1 }]],
    ['durable', 3],
    ['durable', { votedFor: 'a' }],
    ['durable', { term: '1' }],
  ])('names the field if %s is %j', (field, value) => {
    expect(() => after(['b', { [field]: value }])).toThrow(
      `in the view of node b, the field ${field} is ${JSON.stringify(value)}, but must be`,
    );
  });

  it('misses configIndex only once the members have changed, and likewise demands the goals', async () => {
    const plain = await load('raft', `${fixedFields} voters`);
    run(plain, elected, two);
    expect(plain.skipped).toEqual([]);
    expect(plain.names).not.toContain('OnePendingChange');
    expect(plain.goals.has('GoalCompletedChange')).toBe(false);
    const joint = { voters: ['a', 'c'], outgoingVoters: ['a', 'b'] };
    run(plain, [...elected, ['a', joint]], two);
    expect(plain.skipped).toContainEqual({
      name: 'QuorumsIntersect',
      fields: ['configIndex'],
      isShipped: true,
    });
    expect(Object.fromEntries(plain.goals)).toMatchObject({
      GoalCompletedChange: false,
      GoalCommittedChange: false,
      GoalLeftJointConfiguration: false,
    });
  });

  it('demands a completed change of a cluster that offers changes, and counts no learner', async () => {
    const offered = await load('raft', `${fixedFields} learners`, { hasChanges: true });
    expect(offered.goals.get('GoalCompletedChange')).toBe(false);
    const steps: Step[] = [['c', { term: 1, vote: 'a' }], elected[1]!];
    expect(run(offered, steps, { learners: ['c'] })).toEqual(['ElectedByQuorum']);
  });

  it('rejects voters that appear after the start', async () => {
    const fixed = await load('raft', fixedFields);
    expect(() => run(fixed, [['a', two]])).toThrow('voters appears only after the start');
  });

  it.each([
    ['RaftMembershipRules', 'SmallMembers'],
    ['LogMembershipRules', 'SmallHandover'],
  ])('has a mutant for every rule that %s adds or replaces', (module, protocol) => {
    const read = (name: string): string => readFileSync(`specs/rules/${name}`, 'utf8');
    const cfgs = ['MembershipRules', module].map((name) => parseCfg(read(`${name}.cfg`)));
    const replacements = cfgs.flatMap(({ constants }) => constants);
    const mutants = JSON.parse(read('mutants.json')) as { killedBy: string; property: string }[];
    const own = mutants.filter(({ killedBy }) => killedBy.startsWith(protocol));
    const testedAbove = /^(AppliedGrows|MatchGrows|Goal\w+|\w+Next)$/;
    const names = [
      ...cfgs.flatMap(({ properties }) => properties),
      ...replacements.map(({ name }) => name),
    ];
    expect([...new Set(own.map(({ property }) => property))].sort()).toEqual(
      names.filter((name) => !testedAbove.test(name)).sort(),
    );
    for (const { killedBy } of own)
      expect(parseCfg(read(`${killedBy}.cfg`)).constants).toEqual(
        expect.arrayContaining(replacements),
      );
  });
});

describe.skipIf(!hasJava)('the log rules with members', { timeout: 60_000 }, () => {
  it('knows a durable ballot, and takes no value from a witness', async () => {
    const rules = await load('log', 'decided applied ballot voters witnesses durable');
    const after = (...steps: Step[]): string[] => run(rules, steps, { ...two, witnesses: ['b'] });
    const promised: Step = ['a', { ballot: 2, durable: { ballot: 1 }, decided: [7] }];
    expect(
      after(['b', { decided: [0] }], promised, ['a', { ballot: 1, decided: [] }, restart]),
    ).toEqual([]);
    expect(after(promised, ['a', { ballot: 0 }, restart])).toEqual(['PromiseGrows']);
    expect(after(promised, ['c', { decided: [0] }])).toEqual(['Agreement']);
  });
});

describe.skipIf(!hasJava)("a user's spec for a cluster with members", { timeout: 60_000 }, () => {
  async function loadOwn(name: string, body: string): Promise<Rules> {
    const spec = await writeModule(name, body);
    await writeFile(spec.replace(/tla$/, 'cfg'), 'INVARIANT Few');
    return load(spec, fields);
  }
  const three: View = { log: [noOp, change], voters: ['a', 'b', 'c'], configIndex: 2 };
  const uncommitted: Step = ['a', { log: [noOp, noOp], commit: 2 }];

  it('may use the names of the membership rules, and reads voters as the list that it is', async () => {
    const rules = await loadOwn(
      'Clashing',
      String.raw`EXTENDS RaftRules
VARIABLE configurations
configurationsInit == 0
configurationsNext == configurations
AllVoters(n) == node[n].voters
Few == \A n \in Nodes : Len(AllVoters(n)) + configurations < 3`,
    );
    expect(run(rules, [...elected, ['a', three]], two)).toEqual(['Few']);
    expect(run(rules, [...elected, uncommitted], two)).toEqual(['OnQuorum']);
    expect(rules.names).toEqual(expect.arrayContaining(['Few', 'OnQuorum', 'ElectedByQuorum']));
    expect([rules.unused, rules.mistakes!(true)]).toEqual([[], []]);
  });

  it('may extend the membership rules', { tags: 'full' }, async () => {
    const rules = await loadOwn(
      'Extending',
      String.raw`EXTENDS RaftMembershipRules
Few == \A m \in memberships : Cardinality(AllVoters(m)) < 3`,
    );
    expect(run(rules, [...elected, ['a', three]], two)).toEqual(['Few']);
    expect(run(rules, [...elected, uncommitted], two)).toEqual(['OnQuorum']);
    expect([rules.unused, rules.mistakes!(true)]).toEqual([[], []]);
  });
});
