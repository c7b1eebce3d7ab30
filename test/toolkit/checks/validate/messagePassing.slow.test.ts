// Tests the validation of recorded runs against a typical message-passing spec: with Bisim's own
// evaluator (the engine), with TLC, and incrementally.
//
// A `partial` event may omit variables that it changed. A recorded value may be a pattern:
// `#partial` gives only some fields, `#has` some elements, and `#size` only the size. In a result,
// `judgedBy` names the evaluator, and `fits` lists other steps that would have had the recorded
// effect.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import { rejectionLines } from '../../../../conformance/report/text/rejectionText.ts';
import { coverageLines } from '../../../../conformance/report/text/rejectionText.ts';
import {
  type ValidationTarget,
  type ValidateOutcome,
} from '../../../../conformance/checks/validate/validateTraces.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';
import { validateIncrementally } from './voting.ts';
import { validateTraces } from '../../withoutConfig.ts';

const { folder, writeModule } = createSpecFolder();

const chiefModuleBody = String.raw`EXTENDS Naturals, Sequences, FiniteSets, Bags, TLC
VARIABLES net, votes, chief, log, done
Nodes == {"a", "b", "c"}
Init == /\ net = EmptyBag /\ votes = {} /\ chief = "none" /\ done \in 0..1
        /\ log = [n \in Nodes |-> <<>>]
Swap(old, new) == net' = (net (-) SetToBag(old)) (+) SetToBag(new)
Vote(n) == Swap({}, {[type |-> "vote", from |-> n]}) /\ UNCHANGED <<votes, chief, log, done>>
IsMajority(S) == 2 * Cardinality(S) > Cardinality(Nodes)
Lead(n) == IsMajority(votes) /\ chief' = n /\ UNCHANGED <<net, votes, log, done>>
Write(n) == chief = n /\ log' = [log EXCEPT ![n] = Append(@, 7)] /\ UNCHANGED <<net, votes, chief, done>>
Ship(n, to, span) ==
  /\ chief = n
  /\ Swap({}, {[type |-> "copy", to |-> to, items |-> SubSeq(log[n], span[1], span[2])]})
  /\ UNCHANGED <<votes, chief, log, done>>
Ping(n, to) == Ship(n, to, <<1, 0>>)
Count(who, m) == votes' = votes \cup {who} /\ Swap({m}, {}) /\ UNCHANGED <<chief, log, done>>
Store(m) == /\ log' = [log EXCEPT ![m.to] = m.items] /\ UNCHANGED <<votes, chief, done>>
            /\ Swap({m}, {[type |-> "ack", from |-> m.to, upTo |-> Len(m.items)]})
Finish(m) == done' = m.upTo /\ Swap({m}, {}) /\ UNCHANGED <<votes, chief, log>>
Receive(m) == LET sender == m.from IN
  CASE m.type = "vote" -> Count(sender, m)
    [] OTHER -> IF m.type = "copy" THEN Store(m) ELSE Finish(m)
Lose == \E lost \in DOMAIN net : Swap({lost}, {}) /\ UNCHANGED <<votes, chief, log, done>>
Trim(first) == /\ \A n \in Nodes : Len(log[n]) > 0
               /\ log' = [n \in Nodes |-> Tail(log[n])] /\ UNCHANGED <<net, votes, chief, done>>
Broken == done = 9 /\ done' = log.z /\ UNCHANGED <<net, votes, chief, log>>
Normal == \/ \E n \in Nodes : Vote(n) \/ Lead(n) \/ Write(n)
          \/ \E n, to \in Nodes : Ping(n, to) \/ \E k \in 1..Len(log[n]) : Ship(n, to, <<1, k>>)
          \/ \E m \in DOMAIN net : Receive(m)
Next == Normal \/ Lose \/ Trim(Head(log["a"])) \/ Broken
Short == done # 5
`;

type Line = Readonly<Record<string, unknown>>;
const step = (action: string | string[], args = {}, changed?: Line): Line => ({
  action,
  args,
  changed,
  partial: true,
});
const partialValue = (entries: unknown): Line => ({ '#partial': entries });
const votes = [step('Vote', { n: 'a' }), step('Vote', { n: 'b' })];
const afterOneVoteCounted = [...votes, step('Receive', { m: { type: 'vote', from: 'a' } })];
const afterElection = [
  ...afterOneVoteCounted,
  step('Count', { who: 'b' }),
  step('Lead', { n: 'a' }),
];
const afterStore = [
  ...afterElection,
  step(
    ['Write', 'Ship'],
    { n: 'a', to: 'b', span: [1, 1] },
    { net: { '#has': [partialValue({ to: 'b' })] } },
  ),
  step('Store', { m: { items: { '#size': 1 } } }, { log: partialValue({ b: [7] }) }),
];
const state = { net: [], votes: { '#set': [] }, chief: 'c', log: { a: [], b: [], c: [] }, done: 3 };

/** Every run whose name does not start with "good" has an invalid last event. */
const runs = {
  droppedVote: [...afterOneVoteCounted, step('Lead', { n: 'a' })],
  inventedAck: [...afterStore, step('Receive', { m: { type: 'ack', from: 'b', upTo: 2 } })],
  tooHigh: [...afterStore, step('Finish', {}, { done: 2 })],
  followerPing: [...afterElection, step('Ping', { n: 'b', to: 'c' })],
  wrongPart: [
    ...afterElection,
    step('Write', { n: 'a' }, { log: partialValue({ a: { '#size': 2 } }) }),
  ],
  wrongHandler: [...afterStore, step('Store')],
  wrongElse: [...afterElection, step('Ping'), step('Finish')],
  wrongSender: [...afterOneVoteCounted, step('Count', { who: 'a' })],
  wrongSpan: [...afterStore, step('Ship', { span: [1, 2] })],
  wrongField: [...votes, step('Receive', { m: { sender: 'a' } })],
  wrongMember: [step('Vote', { n: 'a' }, { net: { '#has': [partialValue({ from: 'b' })] } })],
  missingKey: [step('Vote', {}, { log: { a: { '#size': 0 } } })],
  wrongLoss: [...votes, step('Lose', { lost: { from: 'c' } })],
  emptyHead: [step('Trim', { first: 7 })],
  good: [...afterStore, step('Receive', { m: { type: 'ack' } }, { done: 1 }), step('Normal')],
  goodLoss: [...votes, step('Lose', { lost: { from: 'a' } }), step('Count', { who: 'b' })],
  goodSnapshot: [{ state, snapshot: true }, step('Write', { n: 'c' }, { done: 3 })],
};
type Runs = Readonly<Record<string, readonly Line[]>>;

async function writeRuns(runsByName: Runs, extraSpecLine = ''): Promise<ValidationTarget> {
  await writeModule('Chief', chiefModuleBody + extraSpecLine);
  await writeFile(join(folder, 'Chief.cfg'), 'INIT Init NEXT Next INVARIANT Short');
  for (const [name, lines] of Object.entries(runsByName)) {
    const header = {
      bisim: 'trace',
      version: 1,
      process: 'p',
      ...lines.find((each) => each['state']),
    };
    const events = lines.filter((each) => !each['state']);
    await writeFile(
      join(folder, name),
      [header, ...events].map((each) => `${JSON.stringify(each)}\n`),
    );
  }
  return { files: await specFiles({ spec: 'Chief.tla', from: folder }) };
}

const validateRuns = async (runsByName: Runs, extraSpecLine = ''): Promise<ValidateOutcome> =>
  validateTraces(await writeRuns(runsByName, extraSpecLine), Object.keys(runsByName), {
    from: folder,
  });

function expectVerdicts({ traces }: ValidateOutcome, evaluator: string): void {
  expect(
    traces.map(({ name, verdict, events, matched, judgedBy }) => [
      name,
      verdict,
      events - matched,
      judgedBy,
    ]),
  ).toEqual(
    Object.keys(runs).map((name) =>
      name.startsWith('good') ? [name, 'accepted', 0, evaluator] : [name, 'rejected', 1, evaluator],
    ),
  );
}

/** The engine does not support this assumption, so TLC validates every run. */
const tlcOnlyAssumption = 'ASSUME TLCSet(999, 0)';

describe.skipIf(!hasJava)('a message-passing spec', () => {
  it('gets verdicts and reasons from the engine alone', async () => {
    const outcome = await validateRuns(runs);
    expectVerdicts(outcome, 'engine');
    const reasons = Object.fromEntries(
      outcome.traces.map(({ name, rejection }) => [name, rejection]),
    );
    expect(reasons).toMatchObject({
      droppedVote: {
        falseGuard: {
          text: 'IsMajority(votes)',
          line: 10,
          values: { votes: '{"a"}' },
          cause: { line: 9, values: { 'Cardinality(S)': '1' } },
        },
      },
      inventedAck: {
        falseGuard: { text: 'm \\in DOMAIN net', nearest: { parts: ['m["upTo"]: 2, expected 1'] } },
      },
      tooHigh: {
        differences: [
          { recorded: '2', expected: '1', assignedBy: { text: "done' = m.upTo", line: 20 } },
        ],
      },
      followerPing: {
        falseGuard: { text: 'chief = n', line: 13, values: { chief: '"a"', n: '"b"' } },
        fits: [{ action: 'Ping', args: { n: '"a"', to: '"c"' } }],
      },
      wrongPart: { differences: [{ parts: ['size of log["a"]: 2, expected 1'] }] },
      wrongHandler: { falseGuard: { text: 'm.type = "copy"', values: { 'm.type': '"ack"' } } },
      wrongElse: { falseGuard: { text: '~(m.type = "copy")' } },
      wrongSender: { falseGuard: { text: 'who = sender', values: { sender: '"b"' } } },
      wrongLoss: { falseGuard: { text: 'lost \\in DOMAIN net' } },
      emptyHead: { falseGuard: { cause: { text: 'Len(log[n]) > 0' } } },
    });
    expect(rejectionLines(reasons['droppedVote']!).join('\n')).toMatch(
      /Chief.tla:10:12\n {2}votes = \{"a"\}\n {2}because this is false: 2 \*/,
    );
  });

  it('gets the same verdicts from TLC in one JVM, and a reason', { tags: 'full' }, async () => {
    let batchCount = 0;
    const options = {
      from: folder,
      explain: false,
      onProgress: () => (batchCount += 1),
    };
    expectVerdicts(
      await validateTraces(await writeRuns(runs, tlcOnlyAssumption), Object.keys(runs), options),
      'tlc',
    );
    // The run that starts from a snapshot replaces Init, so it needs a separate module and batch.
    expect(batchCount).toBe(2);
    const { traces } = await validateRuns({ run: runs.droppedVote }, tlcOnlyAssumption);
    expect(traces[0]?.rejection?.falseGuard).toMatchObject({ text: 'IsMajority(votes)', line: 10 });
  });

  it.each([
    [
      'a wrong value',
      runs.tooHigh,
      { differences: [{ variable: 'done', recorded: '2', expected: '1' }] },
    ],
    [
      'a wrong part of a value',
      runs.wrongPart,
      { differences: [{ parts: ['size of log["a"]: 2, expected 1'] }] },
    ],
    [
      'an argument outside its set',
      [step('Vote', { n: 'z' })],
      { falseGuard: { action: 'Vote', text: 'n \\in Nodes' } },
    ],
    [
      'a wrong initial state',
      [{ state: { chief: 'c' } }, ...votes],
      { differences: [{ variable: 'chief', recorded: '"c"', expected: '"none"' }] },
    ],
  ])('gets an explanation from TLC for the rejection of %s', async (_, run, rejection) => {
    const { traces } = await validateRuns({ run }, tlcOnlyAssumption);
    expect(traces).toMatchObject([{ verdict: 'rejected', judgedBy: 'tlc', rejection }]);
  });

  it.each([
    ['good', runs.good, [], 'ok'],
    ['invented', runs.inventedAck, [], 'violation'],
    ['silent', [...votes, step('Lead')], ['Receive'], 'ok'],
    ['all-silent', [step('Lead')], ['Vote', 'Receive'], 'ok'],
    ['too-silent', [...votes.slice(1), step('Lead')], ['Receive'], 'violation'],
    [
      'named-late',
      [{ action: 'Vote', changed: { done: 0 } }, step('Vote', {}, { net: { '#size': 2 } })],
      [],
      'violation',
    ],
    ['vacuous', [step('stutter', {}, { log: partialValue({}) })], [], 'unknown'],
  ])('has the same result with incremental validation: %s', async (name, run, silent, verdict) => {
    const target = { ...(await writeRuns({ [name]: run })), silent };
    const options = { from: folder, stepsMax: 1000 };
    const batch = await validateTraces(target, [name], options);
    const { matched, rejection } = batch.traces[0]!;
    const incremental = await validateIncrementally(target, name, options);
    expect(batch.verdict).toBe(verdict);
    expect(incremental).toMatchObject({ verdict, traces: [{ matched }] });
    expect(incremental.traces[0]?.rejection?.falseGuard).toEqual(rejection?.falseGuard);
    expect(incremental.traces[0]?.rejection?.differences).toEqual(rejection?.differences);
  });

  it('starts outside Init only from a snapshot, which must satisfy the invariants', async () => {
    const { traces } = await validateRuns({
      partial: [{ state: { chief: 'c' }, snapshot: true }, step('Write')],
      initial: [{ state: { chief: 'c' } }, step('Write')],
      mistyped: [{ state: { done: 'c' } }, step('Vote')],
      unsafe: [{ state: { done: 5 }, snapshot: true }, step('Vote')],
    });
    expect(traces).toMatchObject([
      {
        verdict: 'accepted',
        notes: expect.arrayContaining([expect.stringContaining('snapshot')]) as unknown,
      },
      { rejection: { differences: [{ variable: 'chief' }] } },
      { rejection: { differences: [{ variable: 'done' }] } },
      { rejection: { property: { name: 'Short' } } },
    ]);
  });

  it('reports an evaluation error in the spec without hiding the rejection of another run', async () => {
    const brokenRun = [{ state: { done: 9 }, snapshot: true }, step('Broken')];
    const message = /error in the spec.*Chief.tla:27:31/;
    await expect(validateRuns({ broken: brokenRun })).rejects.toThrow(message);
    const fullSnapshotRun = [{ state: { ...state, done: 9 }, snapshot: true }, step('Broken')];
    await expect(validateRuns({ whole: fullSnapshotRun }, tlcOnlyAssumption)).rejects.toThrow(
      /whole:2: Chief.tla:27:/,
    );
    expect(await validateRuns({ broken: brokenRun, other: runs.tooHigh })).toMatchObject({
      verdict: 'violation',
      traces: [{ verdict: 'unknown' }, { verdict: 'rejected' }],
      problems: [expect.stringMatching(message)],
    });
  });

  it('reports the actions, variables and arguments that a run covered', async () => {
    const { coverage } = await validateRuns({
      run: [votes[0]!, step('Receive', {}, { net: { '#size': 0 } })],
    });
    expect(coverageLines(coverage)).toEqual([
      'covered: the events show 2 of 9 actions, 1 of 5 variables (1 only in part) (more is better); they omit 1 of their 2 arguments',
    ]);
  });

  it.each([
    [{ votes: { '#set': [partialValue({})] } }, 'use #has'],
    [{ votes: { '#size': -1 } }, 'takes a count'],
    [{ log: partialValue(3) }, 'takes a record'],
    [{ log: { '#change': [{ at: ['a'], put: { '#size': 1 } }] } }, 'cannot be a pattern'],
  ])('refuses the misplaced pattern %j', async (changed, message) => {
    await expect(validateRuns({ run: [step('Vote', {}, changed)] })).rejects.toThrow(message);
  });

  it('does not match an action where it is only called as a helper, and handles an infinite Init', async () => {
    await writeRuns({
      own: [{ state: { x: 4 } }, step('Bump', {}, { x: 5, y: 0 })],
      helper: [{ state: { x: 4 } }, step('Bump', {}, { x: 6 })],
    });
    await writeModule(
      'Helper',
      String.raw`EXTENDS Naturals
VARIABLES x, y
Init == x \in Nat /\ y = 0
Bump(by) == x' = x + by
Both == Bump(2) /\ y' = 1
Group == Both \/ \E k \in {y + 1} : Bump(k) /\ UNCHANGED y
Next == Group`,
    );
    await writeFile(join(folder, 'Helper.cfg'), 'INIT Init NEXT Next');
    const files = await specFiles({ spec: 'Helper.tla', from: folder });
    const { traces } = await validateTraces({ files }, ['own', 'helper'], { from: folder });
    expect(traces.map(({ verdict }) => verdict)).toEqual(['accepted', 'rejected']);
  });
});

const workerModuleBody = String.raw`EXTENDS Naturals, Sequences, TLC
CONSTANT Nodes
VARIABLES queue, load
Init == queue = <<>> /\ load = [n \in Nodes |-> 0]
Idle == UNCHANGED <<queue, load>>
Work == queue' = Tail(queue) /\ UNCHANGED load
Poll == IF queue = <<>> \/ Head(queue) = 0 THEN Idle ELSE Work
Add(n) == Assert(load[n] < 1, "full") /\ load' = [load EXCEPT ![n] = 1] /\ UNCHANGED queue
Next == Poll \/ \E n \in Nodes : Add(n)
`;

async function writeWorkerRuns(runsByName: Runs, extraSpecLine = ''): Promise<ValidationTarget> {
  await writeRuns(runsByName);
  await writeModule('Worker', workerModuleBody + extraSpecLine);
  await writeFile(join(folder, 'Worker.cfg'), 'INIT Init NEXT Next CONSTANT Nodes = {n1, n2}');
  return { files: await specFiles({ spec: 'Worker.tla', from: folder }) };
}

describe.skipIf(!hasJava)('a spec with model values, conditions and assertions', () => {
  const add = (changed?: Line): Line => step('Add', { n: 'n1' }, changed);

  it.each([
    ['engine', ''],
    ['tlc', tlcOnlyAssumption],
  ])(
    'short-circuits conditions and matches keys by model value: %s',
    { tags: 'full' },
    async (judgedBy, line) => {
      const runsByName = {
        idle: [step('Idle'), step('Idle')],
        right: [add({ load: partialValue({ n1: 1 }) })],
        wrong: [add({ load: partialValue({ n2: 1 }) })],
      };
      const options = { from: folder, explain: false };
      const { traces } = await validateTraces(
        await writeWorkerRuns(runsByName, line),
        Object.keys(runsByName),
        options,
      );
      expect(traces).toMatchObject(
        ['accepted', 'accepted', 'rejected'].map((verdict) => ({ verdict, judgedBy })),
      );
    },
  );

  it('refuses unknown arguments in ITF, but only notes unknown Quint picks', async () => {
    const target = await writeWorkerRuns({});
    const validate = async (call: Line): Promise<ValidateOutcome> => {
      const states = [{ queue: [] }, { queue: [], ...call }];
      await writeFile(join(folder, 'itf'), JSON.stringify({ vars: ['queue'], states }));
      return validateTraces(target, ['itf'], { from: folder });
    };
    await expect(validate({ '#meta': { action: 'Add', args: { node: 'n9' } } })).rejects.toThrow(
      'Add has no parameter node',
    );
    const picks = { n: { tag: 'Some', value: 'n1' }, node: { tag: 'Some', value: 'n9' } };
    expect(await validate({ 'mbt::actionTaken': 'Add', 'mbt::nondetPicks': picks })).toMatchObject({
      verdict: 'ok',
      traces: [
        {
          notes: [
            'itf: fields that seem unrelated to the spec were not read: `node` (pick of Add)',
          ],
        },
      ],
    });
  });

  it.each([
    ['named', [add(), add()]],
    ['unnamed', [add(), { changed: { queue: [] } }]],
    ['snapshot', [{ state: { queue: [1] }, snapshot: true }, add(), add()]],
  ])('rejects a failed Assert in both batch and incremental validation: %s', async (name, run) => {
    const target = await writeWorkerRuns({ [name]: run });
    const rejection = {
      event: { line: 3 },
      falseGuard: { text: 'Assert(load[n] < 1, "full")', line: 9 },
    };
    const expected = {
      verdict: 'violation',
      traces: [{ matched: 1, judgedBy: 'engine', rejection }],
    };
    expect(await validateTraces(target, [name], { from: folder })).toMatchObject(expected);
    expect(await validateIncrementally(target, name, { from: folder })).toMatchObject(expected);
  });
});
