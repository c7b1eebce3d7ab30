// Tests `check` on hand-written trace specs, which read a log and constrain the model to follow it.
// The engine (Bisim's own TLA+ evaluator) checks those that need features which TLC 1.7 lacks;
// `rolling` marks a pre-release build of TLC 1.8. Most tests share one module, so that the parser
// SANY runs once. The transcripts of `traceSpecs` have the output, and the declarations.
import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runCheck } from '../../../../conformance/ui/commands/check/runCheck.ts';
import type { CheckFlags } from '../../../../conformance/ui/commands/check.ts';
import { stateGraph } from '../../../../conformance/checks/modelCheck/library.ts';
import { withTlcInputs } from '../../../../conformance/checks/modelCheck/tlcInputs.ts';
import { checkReportSchema } from '../../../../conformance/results/schemas/checkReport.ts';
import { checkSideEffects } from '../../../../conformance/tla/tlc/run.ts';
import { hasIoCode } from '../../../../conformance/tla/tlc/sideEffects.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { zipOf } from '../../tla/tlc/zipOf.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';

const { folder, writeModule } = createSpecFolder();
const hasStableTlc = hasJava && !(await testJar()).rolling;
const limits = { timeoutMs: 60_000, memoryMb: 256 };

const followSpec = String.raw`EXTENDS Integers, Sequences, TLC, TLCExt, Json, IOUtils, CSV, VectorClocks, Statistics
VARIABLES n, turns
Log == ndJsonDeserialize(IOEnv.LOG)
Init == n = 0 /\ turns = 0
Add(k) == n' = n + k /\ UNCHANGED turns
Reset == n > 1 /\ n' = 0 /\ turns' = turns + 1
Next == (\E k \in 0..1 : Add(k)) \/ Reset
Level == TLCGet("level")
Logged == Level <= Len(Log) /\ n' = Log[Level].n
View == <<n, turns, Level>>
Accepted == TLCGet("stats").diameter = Len(Log) + 1
True == TRUE
Early == Level < 3
Small == n < 2
Refines == [][Add(1) \/ Reset]_<<n, turns>>
NeverResets == [][Add(1) \/ Add(2)]_<<n, turns>>
Matched == [](n = 0 => [](TLCGet("queue") = 1 \/ n = 2))
StaysUp == [](n = 1 => [](n > 0))
Live == <>(n = 9)
Go(a, b) == n = a /\ n' = b /\ UNCHANGED turns
Ring == Init /\ [][Go(0, 1) \/ Go(1, 0) \/ Go(1, 9) \/ Go(9, 9)]_<<n, turns>>
Weak == Ring /\ \A k \in {<<0, 1>>, <<1, 9>>} : WF_n(Go(k[1], k[2]))
Strong == Weak /\ SF_n(Go(1, 9))
Reaches(v, k) == LET now == v IN now = 0 ~> now = k
Leads == Reaches(n, 1)
Below(k) == [](n < k) /\ <>(n = 1)
AllBelow == \A k \in {9, 10} : Below(k)
AllWithin == \A k \in {10, 11} : Below(k) /\ [][n' < k]_n
NoJump == LET k == 1 IN [][n' <= n + k]_n
Assuming == Strong /\ []Small
Queued == n = 0 => TLCGet("queue") = 1
Own == ChiSquare(n)
Twice(k) == Add(k) \cdot Add(k)
Composed == Init /\ [][Twice(n + 1)]_<<n, turns>>
Quadruples == [][n' = 4 * n + 3 /\ Twice(n + 1) /\ ~Twice(n)]_n
Stop == TLCSet("exit", n = 1)
Count == TLCGetAndSet(1, +, 1, 0) >= 0
Counted == TLCGet(1) = 3
Shown == [double |-> 2 * n, level |-> Level]
Export == n < 1 \/ (JsonSerialize("out/trace.json", Trace) /\ CSVWrite("%2$s;%1$s", <<n, "a">>, "out/n.csv"))
Runs == IOExec(<<"true">>).exitValue = 0
Numbers == Log = <<<<1, -1, 1, 1500, "2.5">>>>
Rows == CSVRead(<<"a", "b">>, "\\|", IOEnv.LOG) = <<[a |-> "1", b |-> "x"]>> /\ CSVRecords(IOEnv.LOG) = 1
Texts == ToJson([k |-> {<<1, TRUE>>}]) = "{\"k\":[[1,true]]}" /\ zeroPadN(atoi("7"), 3) = "007"
Causal == CausalOrder(Log, LAMBDA e : e.c, LAMBDA e : e.p, LAMBDA c : DOMAIN c) = <<Log[3], Log[2], Log[1]>>
Events == SelectSeq(JsonDeserialize(IOEnv.LOG), LAMBDA e : e.tag = "step")
Is(op) == turns < Len(Events) /\ Events[turns + 1].op = op
Fits(k) == \A limit \in {5, 9} : n + k < limit
Put == Is("put") /\ Fits(Events[turns + 1].k) /\ n' = n + Events[turns + 1].k /\ turns' = turns + 1
Drain == Is("check") /\ n > 0 /\ n' = n - 1 /\ UNCHANGED turns
Check == Is("check") /\ n = Events[turns + 1].k /\ turns' = turns + 1 /\ UNCHANGED n
Roomy == Fits(1)
Indexed == Init /\ [][Put \/ Drain \/ Check]_<<n, turns>>
Ends == [](turns < Len(Events) => [](TLCGet("queue") > 0 \/ turns = Len(Events)))
Lookup == Init /\ [][\E i \in DOMAIN Log : Log[i].n = n + 1 /\ Add(1)]_<<n, turns>>
Lenient == Level <= Len(Log) /\ CASE Log[Level].op = "set" -> n' = Log[Level].n [] OTHER -> n' = n
Forgetful == Level <= Len(Log) /\ IF Log[Level].op = "set" THEN n' = Log[Level].n ELSE Log[Level].op = "inc" /\ n' = n + 1
NotDone == Level <= Len(Log)
LoggedSmall == Level = 1 \/ Log[Level - 1].n < 2
Nested == NotDone /\ n' = Log[Level].s.n
Line == CHOOSE e \in {Log[turns + 1]} : TRUE
Advance == turns < Len(Log) /\ turns' = turns + 1
Guess == Init /\ [][Advance /\ Line.n = 1 /\ n' \in {2 * n, 2 * n + 1}]_<<n, turns>>
Consume == n = 0 /\ turns = Log /\ [][turns # <<>> /\ n' = n + 1 /\ Head(turns).n = n' /\ turns' = Tail(turns)]_<<n, turns>>
Jobs == Init /\ [][(Advance /\ n + Line.n < 4 /\ n' = n + Line.n) \/ (n > 0 /\ Add(-1))]_<<n, turns>>
Cycle == Init /\ [][n' = Line.n /\ turns' = (turns + 1) % Len(Log)]_<<n, turns>>
Large == {i \in DOMAIN Log : Log[i].n > 1}
NoLarge == \A i \in Large : Level <= i
Size == Len(Log)
Unfinished == Level <= Size
Leaky == Init /\ [][(Advance /\ Line.n = 1 /\ n < 2 /\ n' \in {n, n + 1}) \/ (turns = Size /\ Add(0))]_<<n, turns>>
Of(p) == SelectSeq(Log, LAMBDA e : e.n % 2 = p)
Nodes == n = 0 /\ turns = [p \in 0..1 |-> 1] /\ [][\E p \in 0..1 : turns[p] <= Len(Of(p)) /\ Of(p)[turns[p]].n = p /\ turns' = [turns EXCEPT ![p] = @ + 1] /\ n' = n]_<<n, turns>>
Run == Advance /\ Line.n = 1 /\ n' \in {n, n + 1}
Asserting == Init /\ [][Run /\ Assert(n < 2, "full")]_<<n, turns>>
Dividing == Init /\ [][Run /\ 2 \div (2 - n) > 0]_<<n, turns>>
Blocking == Init /\ [][n < 2 /\ Run]_<<n, turns>> /\ WF_turns(n < 2 /\ Run)
Holding == Init /\ [][Run \/ (turns = Size /\ n = 0 /\ Add(0))]_<<n, turns>>
Fair == Init /\ [][Run]_<<n, turns>> /\ WF_turns(Run)
Grows == <>(n > 0)
Finishes == <>(turns = Size)
Pending == turns < Size
Copies == [i \in DOMAIN Log |-> [n |-> Log[i].n]]
Copying == Init /\ [][Advance /\ Copies[turns + 1].n = 1 /\ n' = n]_<<n, turns>>
LateAssert == Assert(turns < 2 \/ n < 2^turns - 1, "last branch")
Appends == CSVWrite("%1$s", <<turns>>, "turns.csv")
Limits == ndJsonDeserialize("limits")
Limited == n <= Limits[1].max
Short == Level < Len(Log)
Bounded == n < atoi(IOEnv.MAX) /\ TLCGet("config").mode = "bfs"`;

const logOf = (...values: number[]): string => values.map((n) => `{"n": ${n}}\n`).join('');
const withGap = (id: string) => ({
  gaps: expect.arrayContaining([expect.objectContaining({ id })]),
});
const followLogCfg = 'ACTION_CONSTRAINT Logged VIEW View';

async function check(cfg: string, log: string, flags: Partial<CheckFlags> = {}) {
  writeFileSync(
    join(folder, 'Follow.cfg'),
    cfg.startsWith('SPEC') ? cfg : `INIT Init NEXT Next ${cfg}`,
  );
  writeFileSync(join(folder, 'log'), log);
  const environment = { MAX: '1', LOG: 'log' };
  const { signal } = new AbortController();
  const outcome = await runCheck(
    'Follow.tla',
    { continue: false, allowOverrides: false, cache: true, ...flags },
    { signal, cwd: folder, environment, progress: { write: () => true } },
  );
  return checkReportSchema.parse(outcome.report);
}

describe.skipIf(!hasStableTlc)('a trace spec', () => {
  beforeAll(async () => {
    await writeModule('VectorClocks', 'CausalOrder(events, c(_), p(_), d(_)) == TRUE');
    await writeModule('Statistics', 'ChiSquare(k) == k = 0');
    await writeModule('Follow', followSpec);
  });

  it(
    'accepts a log that repeats a state, and reports which evaluator decided',
    { tags: 'full' },
    async () => {
      const report = await check(
        `${followLogCfg} PROPERTY Refines POSTCONDITION Accepted`,
        logOf(1, 1, 2, 0),
      );
      expect(report).toMatchObject({ exitCode: 0, decidedBy: 'engine', distinct: 5, depth: 5 });
    },
  );

  it('shows the part of a log that matched, through the ALIAS', async () => {
    expect(
      await check(`${followLogCfg} POSTCONDITIONS True Accepted ALIAS Shown`, logOf(1, 3)),
    ).toMatchObject({
      exitCode: 1,
      kind: 'postcondition',
      property: 'Accepted',
      trace: [
        { state: { double: '0' } },
        { action: 'Add', args: ['1'], state: { double: '2', level: '2' } },
      ],
    });
  });

  const eventsOf = (...events: [op: string, k: number][]): string =>
    JSON.stringify([{ tag: 'noise' }, ...events.map(([op, k]) => ({ tag: 'step', op, k }))]);

  it.each([
    ['PROPERTY Ends', 'liveness'],
    ['CHECK_DEADLOCK TRUE', 'deadlock'],
  ])('finds the rejected element of a filtered log under %s', async (cfg, kind) => {
    const deadlock = kind === 'deadlock' ? '' : 'CHECK_DEADLOCK FALSE';
    const log = eventsOf(['put', 3], ['put', 4], ['put', 0]);
    expect(await check(`SPECIFICATION Indexed ${cfg} ${deadlock}`, log)).toMatchObject({
      kind,
      rejection: {
        event: { number: 3 },
        lastMatched: { number: 2 },
        falseGuards: [
          {
            text: 'n + k < limit',
            definitions: ['Put', 'Fits'],
            values: { n: '3', k: '4', limit: '5' },
          },
        ],
      },
    });
  });

  it('reports the furthest event, although silent steps lead deeper from an earlier one', async () => {
    const log = eventsOf(['put', 4], ['check', 4], ['jump', 0]);
    const { rejection } = await check(
      'SPECIFICATION Indexed PROPERTY Ends CHECK_DEADLOCK FALSE',
      log,
    );
    expect(rejection).toMatchObject({ event: { number: 4 }, lastMatched: { number: 3 } });
  });

  it('names the constraint that excludes the next state', async () => {
    const cfg = 'SPECIFICATION Indexed PROPERTY Ends CONSTRAINT Roomy CHECK_DEADLOCK FALSE';
    const { rejection } = await check(cfg, eventsOf(['put', 4], ['put', 0]));
    expect(rejection).toMatchObject({
      event: { number: 2 },
      falseGuards: [{ cause: { text: 'n + k < limit' } }],
    });
  });

  it('does not blame a log that matches for another violation', async () => {
    const report = await check(`${followLogCfg} PROPERTY Live POSTCONDITION True`, logOf(1, 2));
    expect(report.kind).toBe('liveness');
    expect(report.rejection).toBeUndefined();
  });

  it('does not take a table of data for a log', { tags: 'full' }, async () => {
    const report = await check('SPECIFICATION Lookup', logOf(2, 7, 1));
    expect([report.kind, report.trace?.length, report.rejection]).toEqual([
      'deadlock',
      3,
      undefined,
    ]);
  });

  it.each([
    ['INVARIANT Stop', [1, 2, 9], 4, 1],
    ['INVARIANT Stop', [1, 9], 1, 1],
    ['INVARIANT Stop', [1, 2], 0, 2],
    ['INVARIANT Stop', [1], 0, 1],
    ['CHECK_DEADLOCK FALSE', [9, 0], 1, 0],
    ['CHECK_DEADLOCK FALSE', [9], 1, 0],
    ['CHECK_DEADLOCK FALSE', [1, 2, 0], 0, 3],
    // Only a declaration makes a false invariant the end of the log.
    ['INVARIANT NotDone', [1, 2, 0], 4, 3],
    ['INVARIANT NotDone', [1, 2, 9], 1, 2],
    ['INVARIANT Unfinished', [1, 2], 4, 2],
    ['INVARIANT NoLarge', [1, 2], 1, 1],
    ['INVARIANT LoggedSmall', [1, 2], 1, 1],
    ['INVARIANT NotDone Small', [1, 2], 1, 2],
    ['POSTCONDITION True', [1, 9], 1, 1],
    ['ACTION_CONSTRAINT Short', [1, 2, 0], 1, 2],
  ])(
    'passes with %s only if all of %j matches',
    { tags: 'full' },
    async (cfg, log, exitCode, matched) => {
      expect(await check(`${followLogCfg} ${cfg}`, logOf(...log))).toMatchObject({
        exitCode,
        log: { matched, lines: log.length },
        warnings: [],
      });
    },
  );

  it('searches depth-first, and takes the deadlock after the last line for a match', async () => {
    const report = await check('SPECIFICATION Guess', logOf(...Array<number>(25).fill(1)), {
      specKind: 'trace',
    });
    expect(report).toMatchObject({ exitCode: 0, log: { matched: 25 } });
    expect(report.distinct).toBeLessThan(2 ** 15);
  });

  it.each([
    ['Asserting CHECK_DEADLOCK FALSE', 3, 'assert'],
    ['Dividing CHECK_DEADLOCK FALSE', 3, 'evaluation'],
    ['Blocking', 3, 'deadlock'],
    ['Holding', 3, 'deadlock'],
    ['Blocking PROPERTY Finishes CHECK_DEADLOCK FALSE', 3, 'liveness'],
    ['Guess INVARIANT Pending Small', 3, 'invariant'],
    ['Guess INVARIANT Pending Small PROPERTY Finishes', 3, 'invariant'],
    ['Fair INVARIANT Pending PROPERTY Grows', 3, 'liveness'],
    ['Guess CONSTRAINT LateAssert CHECK_DEADLOCK FALSE', 15, 'assert'],
  ])('fails %s, although one behaviour gets through its jobs', async (cfg, jobs, kind) => {
    const report = await check(`SPECIFICATION ${cfg}`, logOf(...Array<number>(jobs).fill(1)));
    expect([report.kind, report.rejection]).toEqual([kind, undefined]);
  });

  it(
    'is taken for a design if it copies the entries, but cannot pass a wrong log as one',
    { tags: 'full' },
    async () => {
      const report = await check('SPECIFICATION Copying CHECK_DEADLOCK FALSE', logOf(1, 9));
      expect([report.exitCode, report.log, report.warnings]).toEqual([4, undefined, []]);
      expect(report.specKind).toEqual({ kind: 'design', isDeclared: false });
    },
  );

  it.each([
    ['Copying CHECK_DEADLOCK FALSE', [1, 9], 1, 1],
    ['Copying', [1, 1], 0, 2],
    ['Consume', [1, 2, 4], 1, 2],
    ['Nodes', [0, 3, 0], 1, 2],
    ['Nodes', [0, 1, 0], 0, 3],
    ['Jobs CHECK_DEADLOCK FALSE', [1, 9], 1, 1],
  ])('follows %s through %j once it is declared', async (cfg, log, exitCode, matched) => {
    expect(await check(`SPECIFICATION ${cfg}`, logOf(...log), { specKind: 'trace' })).toMatchObject(
      {
        exitCode,
        log: { matched, lines: log.length },
        specKind: { kind: 'trace', isDeclared: true },
      },
    );
  });

  it.each([
    ['{"max": 5}\n{"min": 0}', []],
    ['{"max": 5}\n{"max": 0}', ['log-not-matched']],
  ])('has a gap only if the further file %j may be a log', async (text, expected) => {
    writeFileSync(join(folder, 'limits'), text);
    const { gaps = [] } = await check(`${followLogCfg} INVARIANT Limited`, logOf(1, 2));
    expect(gaps.map(({ id }) => id)).toEqual(expected);
  });

  it('takes a declaration from the library', async () => {
    writeFileSync(join(folder, 'log'), logOf(1, 9));
    vi.stubEnv('LOG', join(folder, 'log'));
    onTestFinished(() => void vi.unstubAllEnvs());
    const module = join(folder, 'Follow.tla');
    const cfg = 'SPECIFICATION Copying CHECK_DEADLOCK FALSE';
    const { verdict, tlc } = await stateGraph({ module, cfg, specKind: 'trace', ...limits });
    expect([verdict, tlc.rejection?.event.line]).toEqual(['violation', 2]);
  });

  it.each([
    [[1, 2, 3], 0, undefined],
    [[1, 2, 4], 1, 3],
  ])('follows the log %j that a variable holds', async (log, exitCode, line) => {
    const report = await check('SPECIFICATION Consume CHECK_DEADLOCK FALSE', logOf(...log));
    expect([report.exitCode, report.rejection?.event.line]).toEqual([exitCode, line]);
  });

  it.each([
    ['Leaky', [1, 1, 1], { kind: 'deadlock' }],
    ['Nodes', [0, 3, 0], { exitCode: 1, log: { matched: 2, lines: 3 } }],
  ])('does not pass %s silently on %j', async (cfg, log, expected) => {
    expect(await check(`SPECIFICATION ${cfg}`, logOf(...log))).toMatchObject(expected);
  });

  it('appends each line once if it is searched again as a design', async () => {
    writeFileSync(join(folder, 'turns.csv'), 'kept\n');
    const cfg = 'SPECIFICATION Cycle INVARIANT Appends POSTCONDITION True';
    await check(cfg, logOf(1, 2, 0), { allowWrites: true });
    expect(readFileSync(join(folder, 'turns.csv'), 'utf8')).toBe('kept\n0\n1\n2\n');
  });

  it('lists the fields that it never reads, and no gap of a design', async () => {
    const line = '{"at": 5, "s": {"n": 1, "m": 2}}\n';
    const { gaps = [] } = await check('ACTION_CONSTRAINT Nested VIEW View', line.repeat(3));
    const names = gaps.map(({ id, name }) => `${id}:${name}`).toSorted();
    expect(names).toEqual(['unread-field:at', 'unread-field:s.m']);
  });

  it.each([
    ['Jobs', 'deadlock'],
    ['Cycle', 'gap'],
  ])('checks %s, which only takes data from a file, as a design', async (name, kind) => {
    const report = await check(`SPECIFICATION ${name} POSTCONDITION True`, logOf(1, 2, 1));
    expect([report.kind, report.log]).toEqual([kind, undefined]);
  });

  it.each([
    ['set', []],
    ['Set', ['unrecorded-value']],
  ])('has a gap only if an OTHER arm skips the event %s', async (op, expected) => {
    const { exitCode, gaps = [] } = await check(
      'ACTION_CONSTRAINT Lenient VIEW View POSTCONDITION Accepted',
      `{"op": "set", "n": 1}\n{"op": "${op}", "n": 1}\n{"op": "set", "n": 2}\n`,
    );
    const ids = gaps.map(({ id }) => id).filter((id) => id === 'unrecorded-value');
    expect([exitCode, ids]).toEqual([0, expected]);
  });

  it.each([
    [3, false],
    [7, true],
  ])('has a gap only if the field %d that an action ignores is wrong', async (n, expected) => {
    const { exitCode, gaps = [] } = await check(
      'ACTION_CONSTRAINT Forgetful VIEW View POSTCONDITION Accepted',
      `{"op": "set", "n": 1}\n{"op": "set", "n": 2}\n{"op": "inc", "n": ${n}}\n`,
    );
    expect(gaps.some(({ id }) => id === 'ignored-field')).toBe(expected);
    expect(exitCode).toBe(expected ? 4 : 0);
  });

  it('converts numbers as TLC does, but does not pass with them', async () => {
    const log = '[1.9, -1.9, 18446744073709551617, 1.5e3, "2.5"]\r\n\r\n';
    const report = await check('INVARIANT Stop POSTCONDITION Numbers', log);
    expect(report).toMatchObject({ exitCode: 4, kind: 'unsupported' });
  });

  it.each([
    ['INVARIANT Early', [0, 0], 1, 'invariant'],
    ['INVARIANT Small', [1, 2], 1, 'invariant'],
    ['PROPERTY NeverResets', [1, 2, 0], 1, 'action-property'],
    ['PROPERTY Matched', [1, 2], 0, null],
    ['PROPERTY Matched', [1, 5], 1, 'liveness'],
    ['PROPERTY StaysUp', [0, 1, 2], 0, null],
    ['PROPERTY StaysUp', [1, 2, 0], 1, 'liveness'],
    ['PROPERTY Live', [1], 1, 'liveness'],
    ['INVARIANT Stop Small', [1, 2], 1, 'invariant'],
    ['INVARIANT Stop Small', [1, 2, 0], 4, 'rejected'],
    ['INVARIANT Runs', [1], 4, 'unsupported'],
    ['POSTCONDITION Small', [1], 2, 'config'],
    ['POSTCONDITION Misspelt', [1], 2, 'config'],
  ])('checks %s on the logged values %j', { tags: 'full' }, async (cfg, log, exitCode, kind) => {
    expect(await check(`${followLogCfg} ${cfg} POSTCONDITION True`, logOf(...log))).toMatchObject({
      exitCode,
      kind,
    });
  });

  it.each([
    ['Rows', '1|x\n'],
    ['Texts', ''],
    ['Counted CONSTRAINT Count', ''],
    ['Causal', '{"p":"b","c":{"a":2,"b":1}}\n{"p":"a","c":{"a":2}}\n{"p":"a","c":{"a":1}}'],
  ])('evaluates %s', async (cfg, log) => {
    const report = await check(`INVARIANT Stop POSTCONDITION ${cfg}`, log);
    // The postcondition holds, but the exit leaves states unexplored.
    expect(report).toMatchObject({ kind: 'gap', exhaustive: false, ...withGap('unfinished') });
  });

  it.each([
    ['', 'empty'],
    ['{"n": 4294967297}', 'unsupported'],
  ])('is inconclusive about the log %j', async (log, kind) => {
    const report = await check(`${followLogCfg} POSTCONDITION Accepted`, log);
    expect(report).toMatchObject({ exitCode: 4, kind });
  });

  it.each([
    ['Ring PROPERTY Leads', { kind: 'liveness', lasso: 'stuttering' }],
    ['Weak PROPERTY Leads', { exitCode: 0 }],
    ['Weak PROPERTY Leads Live', { property: 'Live', lasso: expect.any(Number) }],
    ['Weak PROPERTY Strong', { kind: 'liveness' }],
    ['Strong PROPERTY Live Weak', { exitCode: 0 }],
    ['Strong PROPERTY Live VIEW Small', { kind: 'doubtful' }],
    ['Strong PROPERTY AllBelow CONSTRAINT Small', { exitCode: 1, property: 'AllBelow' }],
    ['Strong PROPERTY NoJump CONSTRAINT Small', { exitCode: 1, property: 'NoJump' }],
    ['Strong PROPERTY AllWithin', { exitCode: 0, warnings: [] }],
    ['Strong PROPERTY Live CONSTRAINT Small', withGap('vacuous-liveness')],
    ['Weak PROPERTY Live INVARIANT Stop', withGap('unfinished')],
    ['Assuming PROPERTY Live', { kind: 'unsupported' }],
    ['Ring INVARIANT Queued', { exitCode: 0 }],
    ['Ring INVARIANT Own', { kind: 'invariant' }],
    ['Ring NEXT Next', { kind: 'config' }],
    ['Ring INVARIANT Add', { kind: 'config' }],
    ['Ring CONSTANT Misspelt <- Small', { kind: 'config' }],
    ['Ring CONSTANT Small <- Add', { kind: 'config' }],
    ['Ring CONSTANT Early <- Small Small <- True', { kind: 'unsupported' }],
    ['Composed PROPERTY Quadruples CONSTRAINT Early', { exitCode: 0, distinct: 2 }],
  ])('checks the specification %s', async (cfg, expected) => {
    expect(await check(`SPECIFICATION ${cfg} POSTCONDITION True`, '')).toMatchObject(expected);
  });

  it('writes files only with --allow-writes', async () => {
    // Without a postcondition, TLC is tried first.
    const denied = await check('INVARIANT Export Stop', '');
    expect(denied).toMatchObject({ exitCode: 4, kind: 'unsupported' });
    expect(existsSync(join(folder, 'out'))).toBe(false);
    await check('INVARIANT Export Stop POSTCONDITION True', '', { allowWrites: true });
    expect(JSON.parse(readFileSync(join(folder, 'out/trace.json'), 'utf8'))).toEqual([
      { n: 0, turns: 0 },
      { n: 1, turns: 0 },
    ]);
    expect(readFileSync(join(folder, 'out/n.csv'), 'utf8')).toBe('"a";1\n');
  });

  it('does not pass a simulation in which a constraint ends every behaviour immediately', async () => {
    const simulate = { num: 50, depth: 20, seed: 1 };
    expect(await check('ACTION_CONSTRAINT Reset', '', { simulate })).toMatchObject({
      exitCode: 4,
      decidedBy: 'engine',
      kind: 'empty',
    });
  });

  it(
    'is checked by TLC if it needs only the environment, the configuration and ALIAS',
    { tags: 'full' },
    async () => {
      expect(await check('INVARIANT Bounded ALIAS Shown', '')).toMatchObject({
        decidedBy: 'tlc',
        kind: 'invariant',
        trace: [{ state: { double: '0' } }, { state: { double: '2' } }],
      });
    },
  );
});

it('finds the CommunityModules on the class path of a TLC 1.7 jar', () => {
  const jar = { path: join(folder, 'stable.jar'), rolling: false };
  const text = 'Class-Path: absent.jar Community\r\n Modules.jar\r\n';
  writeFileSync(jar.path, zipOf([{ name: 'META-INF/MANIFEST.MF', text }]));
  expect(hasIoCode(jar)).toBe(false);
  writeFileSync(join(folder, 'CommunityModules.jar'), '');
  expect(hasIoCode(jar)).toBe(true);
});

describe.skipIf(!hasJava)('TLC 1.8', () => {
  const rollingJar = async () => ({ ...(await testJar()), rolling: true });

  it.each([
    ['EXTENDS Json\nA == JsonSerialize("f", <<>>)', '', true],
    ['A == LET I == INSTANCE IOUtils IN I!IOExec(<<"true">>)', '', true],
    ['EXTENDS CSV\nCONSTANT Op(_, _, _)', 'CONSTANT Op <- CSVWrite', true],
    ['EXTENDS OnTheClassPath\nA == Apply(IOExec)', '', true],
    ['EXTENDS Json, IOUtils, CSV\nA == "an IOExec call" \\* JsonSerialize(f, v)', '', false],
    ['Serialize(x) == x\nA == Serialize(1)', '', false],
    ['EXTENDS Json \\* comment\rA == JsonSerialize("f", <<>>)', '', true],
    [
      'EXTENDS Tail\n====\n---- MODULE Tail ----\nEXTENDS Json\nA == JsonSerialize("f", <<>>)',
      '',
      true,
    ],
    ['IO == INSTANCE IOUtils\nSerialize(x) == x\nA == Serialize(IO!IOEnv)', '', false],
    ['EXTENDS Bitwise\nSerialize == TRUE\nA == Serialize', 'INVARIANT Serialize', false],
    ['EXTENDS IOUtils\nA == [Serialize |-> 1].Serialize', '', false],
  ])(
    'given the module %j and the cfg %s, needs permission for side effects: %s',
    async (body, cfg, isRefused) => {
      const options = { module: await writeModule('Effects', body), cfg, ...limits };
      const jar = await rollingJar();
      expect(checkSideEffects(options, cfg, jar) !== undefined).toBe(isRefused);
      expect(checkSideEffects({ ...options, allowOverrides: true }, cfg, jar)).toBeUndefined();
    },
  );

  it.runIf(hasStableTlc)(
    'is not confused with a copy of the TLC 1.7 jar, which cannot write files',
    async () => {
      const original = await testJar();
      const jar = { ...original, path: join(folder, 'copy.jar') };
      copyFileSync(original.path, jar.path);
      const module = await writeModule('Effects', 'EXTENDS Json\nA == JsonSerialize("f", <<>>)');
      expect(checkSideEffects({ module, cfg: '', ...limits }, '', jar)).toBeUndefined();
    },
  );

  it('is not run if it would read a log as empty', async () => {
    writeFileSync(join(folder, 'a.csv'), '1\n');
    const module = await writeModule('Parent', 'EXTENDS CSV\nASSUME CSVRecords("../a.csv") = 0');
    const files = { module, cfg: '', name: 'Parent', libraryPaths: [], root: folder };
    const options = { files, cwd: join(folder, 'sub'), allowOverrides: true, ...limits };
    await expect(
      withTlcInputs(options, { cfgText: '', jar: await rollingJar() }, () => Promise.resolve()),
    ).rejects.toThrow('../a.csv');
  });

  it('receives data files but no code, and no environment variables whose names are computed', async () => {
    for (const name of ['a.json', 'A.class']) writeFileSync(join(folder, name), '');
    const module = await writeModule(
      'Reads',
      String.raw`EXTENDS Json, IOUtils
Names == {"a.json", "A.class", "x/../a.json"}
IsSet == "A" \o "B" \in DOMAIN IOEnv`,
    );
    const files = { module, cfg: '', name: 'Reads', libraryPaths: [], root: folder };
    const supplied = await withTlcInputs(
      { files, ...limits },
      { cfgText: '', jar: await rollingJar() },
      (tlcOptions) => Promise.resolve(tlcOptions),
    );
    expect(supplied.dataFiles).toEqual(new Map([['a.json', join(folder, 'a.json')]]));
    expect(supplied.files).toBe(files);
  });
});
