/** Tests what the engine does in place of TLC for specs that use `\cdot`, IOEnv or POSTCONDITION. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { reportedCheck, type ReportedCheck } from '../../reportedCheck.ts';
import type { ModelCheckOptions } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import { loadExplorerModel } from '../../../../conformance/ui/explore/model/loadModel.ts';
import { stateText } from '../../../../conformance/tla/graph/graph.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';

const { folder, writeModule } = createSpecFolder();
const hasStableTlc = hasJava && !(await testJar()).rolling;
const filesOf = (name: string) => ({
  module: join(folder, `${name}.tla`),
  cfg: join(folder, `${name}.cfg`),
  libraryPaths: [],
});

const countersSpec = String.raw`EXTENDS Naturals, TLC
CONSTANT Nodes
VARIABLES count, last
Init == count = [n \in Nodes |-> 0] /\ last = 0
Add(n) == count[n] < 4 /\ count' = [count EXCEPT ![n] = @ + 1] /\ last' = 1
Twice(n) == Add(n) \cdot Add(n)
Single == \E n \in Nodes : Add(n) \/ (count[n] > 0 /\ last' = 2 /\ UNCHANGED count)
Double == \E n \in Nodes : Twice(n)
Broken == Double /\ 1 \div (count'[CHOOSE n \in Nodes : TRUE] - 4) < 9
Alike == Permutations(Nodes)
Counts == count
All == <<count, last>>
Below == \A n \in Nodes : count[n] < 4
Unmoved == last = 0
Simulating == TLCGet("config").mode = "simulate"
Done == <>(last = 1)
RECURSIVE Sum(_)
Sum(k) == IF k = 0 THEN 0 ELSE 1 + Sum(k - 1)
Deep == Sum(20000) > last
Wide == {SUBSET (1..30), {}} # {{{last}}}
Patched == [[k \in Nat |-> k] EXCEPT ![last] = 1][9] = 9
Roll(S) == RandomElement(S)
Drawn == Roll(1..1000)
Reroll == LET r == Roll(1..9) IN last' = r /\ count' = [n \in Nodes |-> r]
Dice == \E k \in 1..200 : Reroll
Filtered == LET S == {q \in SUBSET {Roll(last..99)} : q # {}} IN \A q \in S : q \in S
Redrawn == ENABLED (last' = 9 /\ LET r == Roll(1..last') IN r = r)
Consistent == (\A n \in Nodes : count[n] = last) /\ Drawn + last = last + Drawn
Put(k) == [<<0>> EXCEPT ![k] = 1][1] < 2
Climb == last < 1500 /\ last' = last + 1 /\ UNCHANGED count
NeverPut == Climb /\ (last > 1400 => Put(last))
LatePut == Climb /\ Put(last - 1400)
True == TRUE`;

function check(cfg: string, options: Partial<ModelCheckOptions> = {}) {
  const files = filesOf('Counters');
  writeFileSync(files.cfg, `INIT Init CONSTANT Nodes = {a, b}\n${cfg}\n`);
  const limits = { timeoutMs: 60_000, memoryMb: 256, tlcDefaults: { tiny: true } };
  return reportedCheck(files, { ...limits, ...options });
}

describe.skipIf(!hasStableTlc)('the engine', { timeout: 120_000 }, () => {
  beforeAll(() => writeModule('Counters', countersSpec));
  afterAll(() => vi.unstubAllEnvs());

  // The counts are TLC's, without the POSTCONDITION.
  it.each([
    ['VIEW Counts POSTCONDITION True', 15],
    ['VIEW All POSTCONDITION True', 29],
    ['VIEW All', 29],
  ])('searches under a SYMMETRY with %s', async (cfg, distinct) => {
    const result = await check(`NEXT Single SYMMETRY Alike ${cfg}`, { checker: 'engine' });
    expect([result.verdict, result.distinct]).toEqual(['ok', distinct]);
  });

  it.each(['Deep', 'Wide', 'Patched', 'Redrawn'])(
    'does not blame the spec for its own limit in %s',
    async (name) => {
      const result = await check(`NEXT Single INVARIANT ${name}`, { checker: 'engine' });
      expect([result.verdict, result.kind]).toEqual(['unknown', 'unsupported']);
      expect(result.search.message).toMatch(/Counters\.tla:\d+/);
    },
  );

  const gapsOf = ({ findings }: ReportedCheck): string[] => findings.gaps.map(({ id }) => id);

  it('draws a RandomElement at each use, but once for a definition, and reports a gap', async () => {
    const result = await check('NEXT Dice INVARIANT Consistent Filtered', { checker: 'engine' });
    expect([result.verdict, result.distinct]).toEqual(['ok', 10]);
    expect(gapsOf(result)).toContain('random-choice');
  });

  it.each([
    ['NeverPut', 'engine', true],
    ['NeverPut POSTCONDITION True', 'engine', true],
    ['NeverPut', 'tlc', true],
    ['LatePut', 'engine', false],
  ] as const)(
    'tells whether the EXCEPT of %s ever takes effect, after a pass of %s',
    { tags: 'full' },
    async (next, checker, isGap) => {
      const result = await check(`CHECK_DEADLOCK FALSE NEXT ${next}`, { checker });
      expect([result.verdict, gapsOf(result).includes('ineffective-formula')]).toEqual([
        'ok',
        isGap,
      ]);
    },
  );

  const mode = { simulate: { num: 3, depth: 9, seed: 1 } };
  const simulate = (cfg: string) => check(cfg, { mode, output: 'traces' });

  it('simulates a composition of actions, within the constraints', { tags: 'full' }, async () => {
    const result = await simulate('NEXT Double CONSTRAINT Below INVARIANT Simulating');
    expect([result.verdict, result.decidedBy]).toEqual(['ok', 'engine']);
    expect(result.parameterNames).toEqual({ Twice: ['n'] });
    expect(result.traces.map(({ length }) => length)).toEqual([3, 3, 3]);
    for (const trace of result.traces) {
      expect(stateText(trace, 2)['count']).toBe('(a :> 2 @@ b :> 2)');
      expect(trace.labels.map((label) => label?.action)).toEqual(['Twice', 'Twice']);
      expect(trace.labels[0]!.args).not.toEqual(trace.labels[1]!.args);
    }
  });

  it.each([
    ['NEXT Double INVARIANT Below', 'violation', 'invariant'],
    ['NEXT Double', 'violation', 'deadlock'],
    ['NEXT Broken', 'error', 'evaluation'],
    ['NEXT Double CONSTRAINT Unmoved', 'unknown', 'empty'],
  ])('does not pass a simulation of %s', { tags: 'full' }, async (cfg, verdict, kind) => {
    expect(await check(cfg, { mode })).toMatchObject({ verdict, kind, decidedBy: 'engine' });
  });

  it('does not pass a simulation whose temporal property it cannot check', async () => {
    const { verdict } = await check('NEXT Double PROPERTY Done CHECK_DEADLOCK FALSE', { mode });
    expect(verdict).not.toBe('ok');
  });

  it('does not simulate one of two next-state relations', async () => {
    await writeModule(
      'Boxes',
      String.raw`EXTENDS Naturals, TLC
VARIABLE n
Composes == TLCGet("-Dtlc2.tool.impl.Tool.cdot")
Spec == n = 0 /\ [][n' = 1 - n]_n /\ [][n' = n + 2]_n`,
    );
    const files = filesOf('Boxes');
    writeFileSync(files.cfg, 'SPECIFICATION Spec');
    const result = await reportedCheck(files, { timeoutMs: 60_000, memoryMb: 256, mode });
    expect([result.verdict, result.kind]).toEqual(['unknown', 'unsupported']);
  });

  it('gives the explorer only the environment variables that the spec names', async () => {
    await writeModule('IOUtils', 'IOEnv == CHOOSE r : TRUE\natoi(text) == CHOOSE i : TRUE');
    await writeModule(
      'Sized',
      String.raw`EXTENDS IOUtils
CONSTANT Size
VARIABLE n
FromEnvironment == IF "BISIM_TEST_SIZE" \in DOMAIN IOEnv THEN atoi(IOEnv.BISIM_TEST_SIZE) ELSE 1
Init == n = Size
Next == UNCHANGED n`,
    );
    vi.stubEnv('BISIM_TEST_SIZE', '7');
    const cfgText = 'INIT Init NEXT Next CONSTANT Size <- FromEnvironment';
    const { model, signature } = await loadExplorerModel({ ...filesOf('Sized'), cfgText });
    expect(signature.constants).toEqual({ Size: '7' });
    expect(model.data.environment).toEqual([['BISIM_TEST_SIZE', '7']]);
  });
});
