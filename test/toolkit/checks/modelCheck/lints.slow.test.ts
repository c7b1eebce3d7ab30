/** The warnings about specs that check less than they seem to, and the test of a SYMMETRY. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { reportedCheck, type ReportedCheck } from '../../reportedCheck.ts';
import type { ModelCheckOptions } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import { githubAnnotations } from '../../../../conformance/ui/reporters/github.ts';
import { gapsOfAllModels } from '../../../../conformance/checks/modelCheck/sharedGaps.ts';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import { hasJava } from '../../tlcPresent.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-lints-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const options = { checker: 'engine', timeoutMs: 120_000, memoryMb: 512, cwd: folder } as const;

type Check = (cfg: string, overrides?: Partial<ModelCheckOptions>) => Promise<ReportedCheck>;

function spec(name: string, body: string): Check {
  const module = join(folder, `${name}.tla`);
  writeFileSync(module, `---- MODULE ${name} ----\n${body}\n====\n`);
  return (cfg, overrides) =>
    reportedCheck(
      { module, cfg: `${cfg}\nCHECK_DEADLOCK FALSE\n`, libraryPaths: [] },
      { ...options, ...overrides },
    );
}

/** The marked text of each lint whose message matches. */
const marked = ({ lints }: ReportedCheck, message: RegExp): string[] =>
  lints
    .filter((lint) => message.test(lint.message))
    .map(({ source, column, endColumn }) => source!.slice(column! - 1, endColumn));

/** A line that ends in a comment must get a warning that contains the comment. No other line may. */
const layouts = String.raw`
Right == /\ n < 9
         /\ n > 9 => n = 10
          /\ n < 3 \* 1 column right of the bullet on line 7, so it is not an item of that list but part of the implication on line 8
         /\ n < 9
IntoPremise == /\ n < 3
                 /\ n > 9 => n = 10 \* 2 columns right
Left == /\ n < 3
       /\ n > 9 => n = 10 \* 1 column left
FirstTooFarLeft == /\ n > 9 => n = 10
                    /\ n < 3 \* part of the implication
                    /\ n < 4
IntoQuantifier == /\ \A i \in 1..n : i > 0
                   /\ n < 3 \* part of the \A
IntoElse == /\ IF n = 0 THEN TRUE ELSE n > 0
             /\ n < 3 \* part of the ELSE
IntoCase == /\ CASE n = 0 -> TRUE [] OTHER -> n > 0
             /\ n < 3 \* part of the last arm
Disjunct == \/ \E i \in 1..n : i > 3
             \/ n < 3 \* part of the \E
Tabbed ==${'\t'}/\ n > 9 => n = 10
 (* text *)${'\t'} /\ n < 3 \* 1 column right
UnderTheItem == /\ n > 9 => n = 10
                   /\ n < 3 \* although it is not indented under it
NoList == n > 9 => n = 10
          /\ n < 3 \* although it is not indented under it
NoListElse == IF n = 0 THEN TRUE
              ELSE n > 0
              /\ n < 3 \* part of the ELSE
Resumed == /\ n < 3
           /\ n > 9
           => n = 10
           /\ n < 4 \* part of the implication
Arrow == /\ n < 3
         /\ n > 9
          => n = 10 \* only the last item
Harmless == /\ n < 9
             /\ n < 8
           /\ n < 7
Parenthesized == /\ (n > 9 => n = 10)
                  /\ n < 9
Nested == /\ (n > 9 => n = 10
           /\ n < 3)
UsesBoundName == /\ \A i \in 1..n : i > 0
                  /\ i < 9
UnderExists == /\ \E i \in 0..n : i = 0
                /\ n < 9
UnderLet == /\ LET m == n IN m < 9
             /\ n < 9
Continued == /\ n > 9 => n = 10
                      /\ n < 3
Hanging == /\ n > 9 =>
                 n = 10
              /\ n < 3
WholeList == /\ n < 3
             /\ n > 9
             => /\ n = 10
                /\ n < 4
Indented == /\ n < 9
            /\ n > 9
              => n = 10
InThen == /\ IF n = 0 THEN TRUE
           /\ n < 9 ELSE TRUE`;

describe.skipIf(!hasJava)('a bullet', () => {
  it('gets a warning exactly if its column changes the meaning', async () => {
    const head = `EXTENDS Naturals\nVARIABLE n\nInit == n = 0\nNext == n' = n`;
    const names = layouts.match(/^\w+/gm)!.join(' ');
    const { lints } = await spec(
      'Layout',
      `${head}\n${layouts}`,
    )(`INIT Init NEXT Next INVARIANTS ${names}`);
    const expected = layouts.split('\n').flatMap((text, i) => {
      const [, comment] = text.split('\\* ');
      return comment === undefined ? [] : [[i + 6, expect.stringContaining(comment)]];
    });
    const found = lints.filter(({ message }) => !message.includes('this premise'));
    expect(found.map(({ line, message }) => [line, message])).toEqual(expected);
  });
});

it.skipIf(!hasJava)(
  'a premise that holds in one of many states is not reported',
  { tags: 'full' },
  async () => {
    const check = spec(
      'Grid',
      String.raw`EXTENDS Naturals
VARIABLES at, lap
Init == at = [i \in 1..2 |-> 0] /\ lap = 0
Next == \/ \E i \in 1..2 : at' = [at EXCEPT ![i] = (@ + 1) % 40] /\ UNCHANGED lap
        \/ lap' = (lap + 1) % 50 /\ UNCHANGED at
Rare == \A k \in {17} : at[1] = k /\ at[2] = 23 /\ lap = 31 => k > 0
Partial == at = <<39, 38>> => lap < 50
Never == at[1] = 40 => lap = 0
Step == [][lap' = 50 => lap = 0]_lap`,
    );
    const result = await check('INIT Init NEXT Next INVARIANTS Rare Partial Never PROPERTY Step');
    expect(result).toMatchObject({ verdict: 'ok', distinct: 80_000 });
    expect(marked(result, /this premise/)).toEqual(['at[1] = 40']);
  },
);

describe.skipIf(!hasJava)('in a model of jobs', () => {
  const check = spec(
    'Jobs',
    String.raw`EXTENDS Naturals
CONSTANTS Ids, Strict, Boss
VARIABLES phase, last
vars == <<phase, last>>
Init == phase = [i \in Ids |-> "new"] /\ last = [op |-> "a", by |-> Boss]
Move(i, from, to) == phase[i] = from /\ phase' = [phase EXCEPT ![i] = to]
Start(i) == Move(i, "new", "run") /\ last' = [last EXCEPT !.by = i]
Finish(i) == Move(i, "run", "done") /\ UNCHANGED last
Next == \E i \in Ids : Start(i) \/ Finish(i)
Spec == Init /\ [][Next]_vars
HalfFair == Spec /\ \A i \in Ids : WF_vars(Start(i))
Fair == Spec /\ WF_vars(Next)
Ends == <>(\A i \in Ids : phase[i] = "done")
Impossible == <>(last.op = "z")
Is(i, p) == phase[i] = p => last.by \in Ids
Typo == \A i \in Ids : phase[i] = "dnoe" => (last.op = "z" => FALSE) /\ (last.op = "y" => i = i)
Inner == \A i \in Ids : LET p == phase[i] IN p = "done" => (p = "run" => p = "x")
OneCall == \A i \in Ids : Is(i, "lost") /\ Is(i, "done")
NoCall == \A i \in Ids : Is(i, "lost")
Option == \A i \in Ids : (Strict /\ phase[i] = "run" => i = Boss) /\ (Strict => Is(i, "lost"))
Steps == [][\A i \in Ids : /\ phase[i] = "new" /\ phase'[i] = "done" => i = Boss
                           /\ phase[i] = "run" /\ phase'[i] = "done" => i \in Ids]_vars
Leads == \A i \in Ids : (phase[i] = "run" ~> phase[i] = "done") /\ (phase[i] = "lost" ~> i = Boss)
AtEnd == ~ENABLED Next => last.by \in Ids
Running == \A i \in Ids : phase[i] # "done"
Beyond == \A i \in Ids : phase[i] = "done" => i \in Ids
Is2(who) == last.by = who
Quoted == ~Is2("b") /\ last.op = "a"
OnlyStart == \E i \in Ids : Start(i)
Stuck == \E i \in Ids : /\ IF phase[i] = "new" THEN last' = [last EXCEPT !.by = i] ELSE TRUE
                        /\ UNCHANGED vars
Either == \/ Next /\ UNCHANGED last
          \/ phase' = phase /\ UNCHANGED vars
          \/ /\ last' = last
             /\ IF Strict THEN phase' = <<>> ELSE UNCHANGED phase`,
  );
  const constants = 'CONSTANTS Ids = {a, b} Strict = FALSE Boss = a';

  it.each([
    ['INVARIANT Typo', ['phase[i] = "dnoe"']],
    ['INVARIANT Inner', ['p = "run"']],
    ['INVARIANT OneCall', []],
    ['INVARIANT NoCall', ['phase[i] = p']],
    ['INVARIANT Option', []],
    ['INVARIANT AtEnd', []],
    ['PROPERTY Steps', [String.raw`phase[i] = "new" /\ phase'[i] = "done"`]],
    ['PROPERTY Leads', ['phase[i] = "lost"']],
    ['INVARIANT Beyond CONSTRAINT Running', []],
    ['INVARIANTS Typo Running', []],
  ])('%s has the false premises %j', async (cfg, premises) => {
    const result = await check(`${constants} SPECIFICATION Fair ${cfg}`);
    expect(marked(result, /^(?!the spec never produces)/)).toEqual(premises);
  });

  it.each([
    ['SPECIFICATION Spec', String.raw`add /\ (\A i \in Ids : WF_vars(Start(i))) to Spec.`],
    ['SPECIFICATION HalfFair', String.raw`add /\ (\A i \in Ids : WF_vars(Finish(i))) to HalfFair.`],
    ['INIT Init NEXT Next', 'with SPECIFICATION HalfFair or Fair.'],
    ['INIT Init NEXT OnlyStart', String.raw`define Spec == Init /\ [][OnlyStart]_vars /\ (\A i`],
  ])('a counterexample of %s that stutters gets a fairness condition', async (cfg, fix) => {
    const { lints } = await check(`${constants} ${cfg} PROPERTY Ends`);
    expect(lints.map((lint) => lint.fix)).toEqual([expect.stringContaining(fix)]);
  });

  it('a counterexample that stutters where nothing is enabled gets none', async () => {
    const { kind, lints } = await check(`${constants} SPECIFICATION Fair PROPERTY Impossible`);
    expect([kind, lints]).toEqual(['liveness', []]);
  });

  it('a string that a property has in place of a model value is reported', async () => {
    const inSpec = await check(`${constants} SPECIFICATION Spec INVARIANT Quoted`);
    expect(marked(inSpec, /never produces the string "b"/)).toEqual(['"b"']);
    expect(inSpec.lints).toHaveLength(1);
    const inCfg = await check(`${constants.replace('= a', '= "a"')} SPECIFICATION Spec`);
    expect(marked(inCfg, /"a" never equals/)).toEqual(['Boss']);
  });

  it('a variable that is both assigned and UNCHANGED is reported', async () => {
    const stuck = await check(`${constants} INIT Init NEXT Stuck`);
    expect(marked(stuck, /^last is UNCHANGED/)).toEqual(['UNCHANGED vars']);
    expect((await check(`${constants} INIT Init NEXT Either`)).lints).toEqual([]);
  });

  it('a premise that other models of a models.json may exercise is left to them', async () => {
    const models = ['One', 'Two'].map((model) => ({ model, cfg: `${model}.cfg`, mode: 'check' }));
    const text = `${constants} SPECIFICATION Spec INVARIANT NoCall CHECK_DEADLOCK FALSE`;
    for (const { cfg } of models) writeFileSync(join(folder, cfg), text);
    writeFileSync(join(folder, 'models.json'), JSON.stringify({ models }));
    const { lints, findings, sharedGaps } = await reportedCheck(
      { module: join(folder, 'Jobs.tla'), cfg: join(folder, 'One.cfg'), libraryPaths: [] },
      options,
    );
    expect([lints, sharedGaps]).toMatchObject([
      [],
      [{ premise: { place: 'Jobs.tla:16:13' }, models: 2 }],
    ]);
    const premise = { id: 'false-premise', name: 'NoCall' };
    expect(findings.gaps).toMatchObject([{ ...premise, accepted: expect.any(String) as string }]);
    expect(gapsOfAllModels(sharedGaps)).toEqual([]);
    expect(gapsOfAllModels([...sharedGaps, ...structuredClone(sharedGaps)])).toMatchObject([
      premise,
    ]);
  });

  it('a cached result has the same warnings, which GitHub shows at their line', async () => {
    const cache = new Cache({ folder: join(folder, 'cache'), warn: () => undefined });
    const cfg = `${constants} SPECIFICATION Spec INVARIANT NoCall`;
    const [first, second] = [await check(cfg, { cache }), await check(cfg, { cache })];
    expect([second.cached, second.lints]).toEqual([true, first.lints]);
    const problems = second.caveats.flatMap(({ problem }) => problem ?? []);
    const annotations = githubAnnotations({
      exitCode: 0,
      report: { schema: 'bisim.verify.1', verdict: 'ok' },
      text: '',
      cases: [{ group: 'Jobs', name: 'Jobs', verdict: 'passed', problems }],
    });
    expect(annotations).toMatch(/^::warning file=Jobs.tla,line=16,col=13,.*16 \| Is\(i, p\).*next/);
  });
});

describe.skipIf(!hasJava)('in a model of a door', () => {
  const check = spec(
    'Door',
    String.raw`VARIABLE door
Init == door = [state |-> "shut", isUsed |-> FALSE]
Open == door' = [door EXCEPT !.state = "open", !.isUsd = TRUE]
Shut == door' = [door EXCEPT !.state = "shut"]
Jam == door' = [door EXCEPT !.state = "jammed"]
Next == Open \/ Shut
TypeOK == door.state \in {"shut", "open", "locked"}
Is(state) == door.state = state
Direct == door.state # "opn"
Passed == ~Is("ajar")
Listed == ~(door.state \in {"wide"})
Declared == door.state # "locked"`,
  );

  it('finds the strings, fields and actions that lead nowhere', async () => {
    const result = await check(
      'INIT Init NEXT Next INVARIANTS TypeOK Direct Passed Listed Declared',
    );
    expect(marked(result, /never produces/)).toEqual(['"opn"', '"ajar"', '"wide"']);
    expect(marked(result, /EXCEPT ignores/)).toEqual(['isUsd']);
    expect(result.findings.gaps.filter(({ id }) => id === 'omitted-action')).toMatchObject([
      { name: 'Jam' },
    ]);
  });
});

describe.skipIf(!hasJava)('a SYMMETRY', () => {
  const check = spec(
    'Ring',
    String.raw`EXTENDS Naturals, FiniteSets, TLC
CONSTANTS Nodes, Top, Boss
VARIABLE load
Same == Permutations(Nodes)
Zero == [n \in Nodes |-> 0]
Init == load = Zero
Add(n) == load[n] < Top /\ load' = [load EXCEPT ![n] = @ + 1]
Next == \E n \in Nodes : Add(n)
Fair == Init /\ [][Next]_load /\ WF_load(Next)
Fills == <>(load # Zero)
Busy == {n \in Nodes : load[n] > 0}
Max == CHOOSE m \in 0..Top : (\E n \in Nodes : load[n] = m) /\ \A n \in Nodes : load[n] <= m
Harmless == /\ \A a, b \in Nodes : load[a] <= Max
            /\ Cardinality(Busy) = 1 => load[CHOOSE n \in Busy : TRUE] = Max
First == CHOOSE n \in Nodes : TRUE
FirstStarts == Busy = {} \/ First \in Busy
FirstLeads == Busy = {} \/ load[CHOOSE n \in Busy : TRUE] = Max
BossOnly == Next \/ (load[Boss] = 0 /\ Max = Top /\ load' = [load EXCEPT ![Boss] = 99])
Small == \A n \in Nodes : load[n] < 99
BossIdle == load[Boss] = 0
BossNeverFirst == [][Busy # {} \/ load'[Boss] = 0]_load
Head1 == load = [Zero EXCEPT ![First] = 1]
AnyHead == \E n \in Nodes : load = [Zero EXCEPT ![n] = 1]
Rare == load[Boss] # 7 \/ Small
Needle == ~(load[Boss] = 11 /\ {load[n] : n \in Nodes \ {Boss}} = {7, 23})
OthersIdle == \A n \in Nodes \ {Boss} : load[n] < 2
BossLow == load[Boss] < 2`,
  );
  const cfg = (rest: string, top = 2): string =>
    `CONSTANTS Nodes = {a, b, c} Boss = c Top = ${top} SYMMETRY Same ${rest}`;
  const usual = 'INIT Init NEXT Next';

  it('holds although the spec has a harmless CHOOSE and bound names of its values', async () => {
    const result = await check(cfg(`${usual} INVARIANT Harmless`));
    expect([result.verdict, result.distinct, result.lints]).toEqual(['ok', 10, []]);
    expect(result.warnings).toContain(
      'SYMMETRY Same holds: tested on all 10 states, each with all 6 permutations',
    );
  });

  it.each([
    [`${usual} INVARIANT FirstStarts`, 'violation', 'First'],
    [`${usual} INVARIANT FirstLeads`, 'violation', String.raw`CHOOSE n \in Busy : TRUE`],
    ['INIT Init NEXT BossOnly', 'ok', 'Boss'],
    [`${usual} CONSTRAINT BossIdle`, 'ok', 'Boss'],
    [`${usual} ACTION_CONSTRAINT BossIdle`, 'ok', 'Boss'],
    ['INIT AnyHead NEXT Next PROPERTY BossIdle', 'violation', 'Boss'],
  ])('is false with %s, and the search without it gives %s', async (rest, verdict, cause) => {
    const result = await check(cfg(rest));
    expect([result.verdict, result.symmetry?.status]).toEqual([verdict, 'false']);
    expect(marked(result, /^SYMMETRY Same is false/)).toEqual([cause]);
  });

  it('is not used for liveness', { tags: 'full' }, async () => {
    const { symmetry } = await check(cfg('SPECIFICATION Fair PROPERTY Fills'), { checker: 'both' });
    expect(symmetry).toMatchObject({
      status: 'dropped',
      detail: expect.stringMatching(/temporal property/),
    });
  });

  it('needs no symmetric initial states, but says so', async () => {
    const { symmetry } = await check(cfg('INIT Head1 NEXT Next INVARIANT Small'));
    expect(symmetry?.detail).toMatch(/all 9 states.*the initial states are not symmetric/);
  });

  it('holds if the constraints are symmetric only together', async () => {
    const { symmetry } = await check(cfg(`${usual} CONSTRAINT OthersIdle BossLow`));
    expect(symmetry?.status).toBe('holds');
  });

  it('holds if the VIEW hides the only difference', async () => {
    const checkHidden = spec(
      'Hidden',
      String.raw`EXTENDS Naturals, TLC
CONSTANT Nodes
VARIABLES load, last
Same == Permutations(Nodes)
Init == load = [n \in Nodes |-> 0] /\ last = {}
Next == \E n \in Nodes : /\ load' = [load EXCEPT ![n] = (@ + 1) % 3]
                         /\ last' = {CHOOSE m \in Nodes : TRUE}
Loads == load
Doubled == [n \in Nodes |-> 2 * load[n]]`,
    );
    const statuses: unknown[] = [];
    for (const view of ['VIEW Loads', 'VIEW Doubled', '']) {
      const result = await checkHidden(`${usual} CONSTANT Nodes = {a, b} SYMMETRY Same ${view}`);
      statuses.push(result.symmetry?.status);
      expect(result.notes.join()).not.toContain('TLC explored');
    }
    expect(statuses).toEqual(['holds', 'holds', 'false']);
  });

  it('of a large model is tested on a sample', async () => {
    const sampled = await check(cfg(`${usual} INVARIANT Small`, 30));
    expect(sampled.notes.join()).toMatch(/not fully confirmed: tested on [\d,]+ of 5,456 states/);
  });

  it('keeps its gap, and still finds a false one, if time limits the sample', async () => {
    const sampled = await check(cfg(`${usual} INVARIANT Small`, 75));
    expect(sampled.symmetry?.detail).toMatch(/of 76,076 states, each with 3 of 6 permutations/);
    expect(sampled.findings.gaps.map(({ id }) => id)).toContain('symmetry-assumed');
    const refuted = await check(cfg(`${usual} INVARIANT FirstLeads`, 75));
    expect([refuted.verdict, refuted.symmetry?.status]).toEqual(['violation', 'false']);
  });

  it(
    'of a large model is tested completely if a constant names one of its values',
    { tags: 'full' },
    async () => {
      const harmless = await check(cfg(`${usual} INVARIANT Rare`, 30));
      expect([harmless.symmetry?.status, harmless.distinct]).toEqual(['holds', 5_456]);
      const rare = await check(cfg(`${usual} INVARIANT Needle`, 30));
      expect([rare.verdict, rare.symmetry?.status]).toEqual(['violation', 'false']);
      expect(marked(rare, /^SYMMETRY Same is false/)).toEqual(['Boss']);
    },
  );

  it('is dropped, but not called false, if such a model cannot be tested completely', async () => {
    const limited = { checker: undefined, statesMax: 50 };
    const { symmetry } = await check(cfg(`${usual} INVARIANT Rare`, 30), limited);
    expect(symmetry?.status).toBe('dropped');
  });

  it(
    'is tested if both checkers ran, and named as an assumption if only TLC did',
    { tags: 'full' },
    async () => {
      const model = cfg(`${usual} INVARIANT FirstStarts`);
      expect((await check(model, { checker: 'both' })).verdict).toBe('violation');
      const { verdict, notes } = await check(model, { checker: 'tlc' });
      expect(verdict).toBe('ok');
      expect(notes.join()).toContain('SYMMETRY Same was assumed and not tested');
    },
  );
});
