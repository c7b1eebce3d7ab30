// Tests how `check` and `simulate` explain a violated property. All tests share one module, so that
// the parser SANY runs once.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import type { CheckFlags } from '../../../../conformance/ui/commands/check.ts';
import { runCheck } from '../../../../conformance/ui/commands/check/runCheck.ts';
import { runSimulate } from '../../../../conformance/ui/commands/check/runSimulate.ts';
import { githubAnnotations } from '../../../../conformance/ui/reporters/github.ts';
import { checkReportSchema } from '../../../../conformance/results/schemas/checkReport.ts';
import { simulateReportSchema } from '../../../../conformance/results/schemas/simulateReport.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava } from '../../tlcPresent.ts';

const { folder, writeModule } = createSpecFolder();

const gaugeSpec = String.raw`EXTENDS Naturals
CONSTANT Limit
VARIABLE reading
Safe == reading >= 0 /\ reading < Limit`;

const tanksSpec = String.raw`EXTENDS Naturals, Sequences
VARIABLES level, seen
Tank == {"a", "b"}
Init == level = [t \in Tank |-> 0] /\ seen = {}
Next == level' = [level EXCEPT !["b"] = @ + 1] /\ seen' = seen \cup {level["b"]}
Low(tank) == level[tank] < 2
Nested == seen # {9} /\ \A t \in Tank : t = "b" => Low(t)
Gauge(t) == INSTANCE Gauge WITH reading <- level[t], Limit <- 2
Instanced == \A t \in Tank : Gauge(t)!Safe
Uneven == \E s, t \in Tank : level[s] > level[t] + 1
Even == ~Uneven
Pairs == \A <<t, k>> \in Tank \X {2} : LET ok == level[t] # k IN ok
Chosen == IF seen = {} THEN TRUE ELSE CASE 1 \in seen -> level["a"] > 0 [] OTHER -> TRUE
Either == level["b"] < 2 \/ \E t \in Tank : level[t] > 5
All(P(_)) == \A t \in Tank : P(t)
Passed == All(LAMBDA x : level[x] < 2)
Typed == [tanks |-> level] \in [tanks : [Tank -> 0..1]]
Within == seen \subseteq {0}
Guarded == \A i \in 1..2 : i <= Len(<<5>>) => <<5>>[i] > level["b"] + 3
Filled == level["a"] > 0
Slow == [][\A t \in Tank : level'[t] < 2]_level
Always == []Nested
Short == level["b"] < 3`;

const context = {
  signal: new AbortController().signal,
  cwd: folder,
  environment: {},
  progress: { write: () => true },
};

async function check(cfg: string, flags: Partial<CheckFlags> = { checker: 'engine' }) {
  writeFileSync(join(folder, 'Tanks.cfg'), `INIT Init NEXT Next ${cfg}`);
  const allFlags = { continue: false, allowOverrides: false, cache: false, workers: 1, ...flags };
  const outcome = await runCheck('Tanks.tla', allFlags, context);
  return { ...checkReportSchema.parse(outcome.report), outcome };
}

const witnesses = (values: Record<string, string>) =>
  Object.entries(values).map(([name, value]) => ({ name, value }));

describe.skipIf(!hasJava)('a violated property', () => {
  beforeAll(async () => {
    await writeModule('Gauge', gaugeSpec);
    await writeModule('Tanks', tanksSpec);
  });

  it.each([
    [
      'INVARIANT Instanced',
      { text: 'reading < Limit', file: 'Gauge.tla', line: 5, values: { reading: '2', Limit: '2' } },
    ],
    [
      'INVARIANT Even',
      { text: '~(level[s] > level[t] + 1)', witnesses: witnesses({ s: '"b"', t: '"a"' }) },
    ],
    ['INVARIANT Pairs', { text: 'level[t] # k', witnesses: witnesses({ t: '"b"', k: '2' }) }],
    ['INVARIANT Chosen', { text: 'level["a"] > 0' }],
    ['INVARIANT Either', { text: expect.stringMatching(/^level\["b"\] < 2 \\\/ \\E t/) }],
    ['INVARIANT Passed', { text: 'level[x] < 2', values: { x: '"b"' } }],
    ['INVARIANT Typed', { outlier: '[tanks |-> level].tanks.b = 2' }],
    ['INVARIANT Within', { outlier: 'seen contains 1' }],
    ['INVARIANT Guarded', { witnesses: witnesses({ i: '1' }) }],
    ['INVARIANT Filled', { values: { 'level["a"]': '0' } }],
    ['PROPERTY Filled', { text: 'level["a"] > 0' }],
    ['PROPERTY Always', { text: 'level[tank] < 2' }],
    ['PROPERTY Slow', { text: "level'[t] < 2", witnesses: witnesses({ t: '"b"' }) }],
  ])('names the false conjunct under %s', async (cfg, expected) => {
    expect((await check(cfg)).falseConjunct).toMatchObject(expected);
  });

  it(
    'quotes the conjunct in the text and the annotation, also if TLC found it',
    { tags: 'full' },
    async () => {
      const { outcome } = await check('INVARIANT Nested', { checker: 'tlc' });
      expect(outcome.text).toContain(
        [
          'Tanks.tla:7:14: level[tank] < 2 is false for t = "b"',
          '  7 | Low(tank) == level[tank] < 2',
          '    |              ^^^^^^^^^^^^^^^',
          '  level[tank] = 2',
          '  tank = "b"',
          '  in Nested > Low',
        ].join('\n'),
      );
      expect(githubAnnotations(outcome)).toMatch(/^::error file=Tanks.tla,line=7,.*is false for t/);
    },
  );

  it('explains each violation of --continue', async () => {
    const cfg = 'INVARIANTS Within Filled CONSTRAINT Short';
    const report = await check(cfg, { continue: true });
    const texts = [report, ...report.further].map(({ falseConjunct }) => falseConjunct?.text);
    expect(texts).toEqual(['level["a"] > 0', 'seen \\subseteq {0}']);
  });

  it('explains the violation of a simulation', { tags: 'full' }, async () => {
    writeFileSync(join(folder, 'Tanks.cfg'), 'INIT Init NEXT Next INVARIANT Nested');
    const { report } = await runSimulate('Tanks.tla', { num: 1, depth: 5, seed: 1 }, context);
    expect(simulateReportSchema.parse(report).falseConjunct).toMatchObject({ line: 7 });
  });
});
