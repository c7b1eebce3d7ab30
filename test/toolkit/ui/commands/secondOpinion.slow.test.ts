// Tests how the results of the engine (Bisim's own TLA+ evaluator) and TLC are compared. Most
// disagreements here come from real bugs in TLC 1.7.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { runCheck } from '../../../../conformance/ui/commands/check/runCheck.ts';
import { outcomeText } from '../../../../conformance/report/text/outcomeText.ts';
import type { CheckFlags } from '../../../../conformance/ui/commands/check.ts';
import { reportedCheck } from '../../reportedCheck.ts';
import type { ModelCheckOptions } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import {
  asModule,
  checkWithTlc,
  seededVerdict,
} from '../../../../conformance/suites/mutate/judge/spec.ts';
import { checkReportSchema } from '../../../../conformance/results/schemas/checkReport.ts';
import { runTlc } from '../../../../conformance/tla/tlc/run.ts';
import { createSpecFolder } from '../../tla/spec/specFolder.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { oneThread, toyFiles, ToyProject } from '../../toyProject.ts';
import { verifyInProcess } from '../../runInProcess.ts';

const { folder, writeModule } = createSpecFolder();
const { signal } = new AbortController();
/** Whether the jar is the stable TLC 1.7, and not a rolling build of 1.8. */
const hasKnownBugs = hasJava && !(await testJar()).rolling;

/** Evaluates to 9, but TLC 1.7 computes 0 (tlaplus/tlaplus#1145). */
const miscomputedNine = 'SubSeq([[i \\in 1..3 |-> 0] EXCEPT ![2] = 9], 2, 3)[1]';
const modelBody = String.raw`EXTENDS Naturals, Sequences, TLC, CSV, SequencesExt
VARIABLE n
Init == n = 0
Count == n' = (n + 1) % 7
Jump == n' = ${miscomputedNine}
Stay == n' = 10 - ${miscomputedNine}
Rises == n < 10
Fair == Init /\ [][Count]_n /\ WF_n(${miscomputedNine} = 9 /\ Count)
Leaves == <>(n = 1)
Low == n < 5
Moves == n # 0 \/ ${miscomputedNine} = 9
Asserted == Assert(Low, "high")
Random == RandomElement({1}) = 1
Alike == CSVRead(<<"n">>, ",", "a.csv") = CSVRead(<<"n">>, ",", "b.csv") \/ n < 0
Sorted == SetToSeq(1..12)[n + 1] = n + 1
Spec == Init /\ [][Count]_n /\ WF_n(Count)
Leads(p, q) == LET now == n IN (now = p) ~> (now = q)
Vacuous == (FALSE ~> n = 9) /\ \A k \in 0..5 : Leads(k, k + 1)
Starved == Leads(3, 9)`;

async function writeModel() {
  await writeModule('CSV', 'CSVRead(columns, delimiter, file) ==\n  (* In Java. *)\n  TRUE');
  await writeModule(
    'SequencesExt',
    String.raw`EXTENDS Naturals, FiniteSets, Sequences
IsInjective(f) == \A i, j \in DOMAIN f : f[i] = f[j] => i = j
SetToSeq(S) == CHOOSE f \in [1..Cardinality(S) -> S] : IsInjective(f)`,
  );
  return writeModule('Model', modelBody);
}

async function check(cfg: string, flags: Partial<CheckFlags> = {}) {
  await writeModel();
  await writeFile(join(folder, 'Model.cfg'), cfg);
  const context = { signal, cwd: folder, environment: {}, progress: { write: () => true } };
  const outcome = await runCheck(
    'Model.tla',
    { continue: false, allowOverrides: false, cache: false, ...flags },
    context,
  );
  return { ...checkReportSchema.parse(outcome.report), text: outcomeText(outcome) };
}

const modelOptions = async (cfg: string) => ({
  module: await writeModel(),
  cfg,
  timeoutMs: 120_000,
  memoryMb: 512,
  signal,
});

const checkBoth = (
  { module, cfg, ...limits }: Awaited<ReturnType<typeof modelOptions>>,
  options?: Partial<ModelCheckOptions>,
) => reportedCheck({ module, cfg, libraryPaths: [] }, { ...limits, ...options });

describe.skipIf(!hasJava)('check', () => {
  it('reports that both evaluators agree', { tags: 'full' }, async () => {
    const report = await check('INIT Init NEXT Count INVARIANT Sorted');
    expect(report).toMatchObject({ exitCode: 0, secondOpinion: { status: 'agreed', distinct: 7 } });
  });

  it('agrees on an override in one module, and on a subexpression', { tags: 'full' }, async () => {
    await writeModule(
      'Bounded',
      "EXTENDS Naturals\nVARIABLE m\nMax == 9\nUp == m < Max /\\ m' = m + 1",
    );
    const module = await writeModule(
      'Scoped',
      'VARIABLE n\nB == INSTANCE Bounded WITH m <- n\nTwo == 2\nBoth == n = 0 /\\ FALSE\nInit == Both!1\nNext == B!Up',
    );
    const model = {
      ...(await modelOptions(
        'INIT Init NEXT Next CONSTANT Max <- [Bounded] Two CHECK_DEADLOCK FALSE',
      )),
      module,
    };
    const { secondOpinion: opinion } = await checkBoth(model);
    expect(opinion).toMatchObject({ status: 'agreed', distinct: 3 });
  });

  it(
    'names the unsupported operator that prevents a second opinion',
    { tags: 'full' },
    async () => {
      const { secondOpinion: opinion, findings } = await checkBoth(
        await modelOptions('INIT Init NEXT Count INVARIANT Random'),
      );
      expect(findings.gaps.find(({ id }) => id === 'tlc-only')?.next).toMatch(/^Rewrite/);
      expect(opinion).toMatchObject({
        status: 'unavailable',
        reason: expect.stringContaining('RandomElement of module TLC (Model.tla:14)'),
      });
    },
  );

  it(
    'leaves a nested ENABLED to TLC where an INSTANCE merges two variables',
    { tags: 'full' },
    async () => {
      await writeModule(
        'Pair',
        "VARIABLES a, b\nCan == (ENABLED (a' = 0 /\\ ENABLED (b' = 1))) \\in BOOLEAN",
      );
      const module = await writeModule(
        'Merged',
        "VARIABLE n\nINSTANCE Pair WITH a <- n, b <- n\nInit == n = 0\nNext == n' = n",
      );
      const { secondOpinion: opinion } = await checkBoth({
        ...(await modelOptions('INIT Init NEXT Next INVARIANT Can')),
        module,
      });
      expect(opinion).toMatchObject({
        status: 'unavailable',
        reason: expect.stringMatching(/ENABLED.*Pair.tla:3/),
      });
    },
  );

  it(
    'reports a violation that TLC first missed and then confirms, as after a fingerprint collision',
    { tags: 'full' },
    async () => {
      const disagreement = await checkBoth(
        await modelOptions('INIT Init NEXT Count INVARIANT Low'),
        {
          run: (options) => runTlc({ ...options, cfg: 'INIT Init NEXT Count' }),
        },
      );
      expect(disagreement).toMatchObject({
        verdict: 'violation',
        kind: 'invariant',
        property: 'Low',
        secondOpinion: { status: 'disagreed' },
      });
      expect(disagreement.trace).toHaveLength(6);
    },
  );

  it(
    'never evaluates the placeholder definition of an operator that is implemented in Java',
    { tags: 'full' },
    async () => {
      expect(
        await runTlc(await modelOptions('INIT Init NEXT Count INVARIANT Alike')),
      ).toMatchObject({
        verdict: 'unknown',
        kind: 'unsupported',
        message: expect.stringContaining('CSVRead of module CSV'),
      });
    },
  );

  it('keeps a real liveness violation', async () => {
    expect(await check('SPECIFICATION Spec PROPERTY Starved')).toMatchObject({
      exitCode: 1,
      kind: 'liveness',
    });
  });
});

describe.skipIf(!hasKnownBugs)('a bug in TLC', () => {
  it('makes check inconclusive, with the expression and the trace', async () => {
    const report = await check('INIT Init NEXT Jump INVARIANT Low');
    expect(report).toMatchObject({
      exitCode: 4,
      kind: 'disagreement',
      property: 'Low',
      trace: [{ state: { n: '0' } }, { state: { n: '9' } }],
    });
    expect(report.text).toContain(miscomputedNine);
  });

  it(
    'goes unnoticed with --checker tlc, and the result records that it was off',
    { tags: 'full' },
    async () => {
      const report = await check('INIT Init NEXT Jump INVARIANT Low', { checker: 'tlc' });
      expect(report).toMatchObject({ exitCode: 0, secondOpinion: { status: 'off' } });
    },
  );

  it.each(['', 'INVARIANT Asserted'])(
    'is detected through the state count or an Assert: %s',
    { tags: 'full' },
    async (line) => {
      const result = await checkBoth(await modelOptions(`INIT Init NEXT Jump ${line}`));
      expect([result.verdict, result.secondOpinion?.status]).toEqual(['unknown', 'disagreed']);
    },
  );

  it(
    'is detected when TLC applies a substitution to an operator from outside the INSTANCE',
    { tags: 'full' },
    async () => {
      await writeModule(
        'Lib',
        'EXTENDS Naturals\nCONSTANT K, Op(_)\nAdd(a) == a + K\nAt(F(_)) == F(0)\nOwn == Op(0)',
      );
      const module = await writeModule(
        'Twice',
        `EXTENDS Lib
VARIABLE n
Same(a) == a
I == INSTANCE Lib WITH K <- 5, Op <- Add
Init == n = <<I!At(Add), I!Own>>
Next == UNCHANGED n
Wrong == n[1] = 5 \\/ n[2] = 5`,
      );
      const model = {
        ...(await modelOptions('INIT Init NEXT Next CONSTANTS K = 1 Op <- Same INVARIANT Wrong')),
        module,
      };
      expect((await runTlc(model)).verdict).toBe('ok');
      expect(await checkBoth(model)).toMatchObject({ kind: 'disagreement', property: 'Wrong' });
    },
  );

  it.each([
    ['a step', 'INIT Init NEXT Stay INVARIANT Rises', 'TLC takes this step'],
    ['a false invariant', 'INIT Init NEXT Count INVARIANT Moves', 'TLC finds Moves false'],
  ])('is not a violation if TLC has invented %s', async (_, cfg, reason) => {
    expect(await check(cfg)).toMatchObject({
      exitCode: 4,
      kind: 'disagreement',
      message: expect.stringContaining(reason),
    });
  });

  it('is not a violation in a simulation either', { tags: 'full' }, async () => {
    const model = await modelOptions('INIT Init NEXT Stay INVARIANT Rises');
    const mode = { simulate: { num: 1, depth: 3, seed: 1 } };
    expect(await checkBoth(model, { mode })).toMatchObject({ kind: 'disagreement' });
  });

  it('is not a violation if TLC alone finds an assumption false', { tags: 'full' }, async () => {
    const module = await writeModule(
      'Assumed',
      'VARIABLE n\nASSUME [{1} -> {}] = [{2} -> {}]\nInit == n = 1\nNext == UNCHANGED n',
    );
    const model = { ...(await modelOptions('INIT Init NEXT Next')), module };
    expect(await checkBoth(model)).toMatchObject({ kind: 'disagreement' });
  });

  it('is not a violation if TLC takes an unfair behaviour for fair', { tags: 'full' }, async () => {
    expect(await check('SPECIFICATION Fair PROPERTY Leaves')).toMatchObject({
      exitCode: 4,
      message: expect.stringContaining('TLC finds a fair behaviour'),
    });
  });

  it('is not reported as a liveness violation', { tags: 'full' }, async () => {
    expect(await check('SPECIFICATION Spec PROPERTY Vacuous')).toMatchObject({
      exitCode: 4,
      kind: 'disagreement',
    });
  });

  it(
    'is detected in a graph that has the right number of states but wrong values',
    { tags: 'full' },
    async () => {
      const module = await writeModule(
        'Shifted',
        `EXTENDS Naturals, Sequences\nVARIABLE n\nInit == n = 1\nNext == n' = ${miscomputedNine}`,
      );
      const model = { ...(await modelOptions('INIT Init NEXT Next')), module };
      const { secondOpinion } = await checkBoth(model, { output: 'graph' });
      expect(secondOpinion).toMatchObject({
        status: 'disagreed',
        reason: 'their state graphs differ',
      });
    },
  );

  it(
    'does not count as the detection of a seeded bug if it is a false liveness violation',
    { tags: 'full' },
    async () => {
      const model = await modelOptions('SPECIFICATION Spec PROPERTY Starved');
      const text = (await readFile(model.module, 'utf8')).replace('Leads(3, 9)', 'FALSE ~> n = 9');
      const tlc = await checkWithTlc({ ...model, modules: asModule(model.module, text) });
      const verdict = seededVerdict(tlc, 'Starved');
      expect(verdict).toMatchObject({
        verdict: 'error',
        reason: expect.stringContaining('disagreement'),
      });
    },
  );

  it.each([
    ["[][n' = n]_n", 'Inner'],
    ['n = 0', '[]Inner'],
  ])(
    'is not assumed if TLC names the inner definition %s of a property',
    { tags: 'full' },
    async (inner, outer) => {
      const text = `VARIABLE n\nInit == n = 0\nNext == n' = 1\nInner == ${inner}\nOuter == ${outer}`;
      const module = await writeModule('Aliased', text);
      const model = { ...(await modelOptions('INIT Init NEXT Next PROPERTY Outer')), module };
      const modules = asModule(module, await readFile(module, 'utf8'));
      const tlc = await checkWithTlc({ ...model, modules });
      expect(tlc.property).toBe('Inner');
      expect(seededVerdict(tlc, 'Outer').verdict).toBe('killed');
    },
  );

  it.each([
    ['the invariant', "n' = 1", 'Assert(n = 0, "changed")', 'killed'],
    ['an action', 'Assert(n = 1, "unchanged") /\\ n\' = 1', 'n \\in {0, 1}', 'survived'],
  ])(
    'is not assumed if an Assert fails in %s',
    { tags: 'full' },
    async (_, next, invariant, verdict) => {
      const text = `VARIABLE n\nLOCAL INSTANCE TLC\nInit == n = 0\nNext == ${next}\nInv == ${invariant}`;
      const module = await writeModule('Asserting', text);
      const model = { ...(await modelOptions('INIT Init NEXT Next INVARIANT Inv')), module };
      const modules = asModule(module, await readFile(module, 'utf8'));
      const tlc = await checkWithTlc({ ...model, modules });
      expect(tlc.kind).toBe('assert');
      expect(seededVerdict(tlc, 'Inv').verdict).toBe(verdict);
    },
  );

  it(
    'fails verify, and stops the engine from deciding the seeded bugs (mutants) of that model',
    { tags: 'full' },
    async () => {
      const [mutant] = toyFiles['specs/mutants.json'];
      const toy = new ToyProject({
        ...oneThread,
        'specs/Register.tla': toyFiles['specs/Register.tla']
          .replace('Naturals', 'Naturals, Sequences')
          .replace('TypeOK ==', `TypeOK == ${miscomputedNine} = 0 /\\`),
        'specs/mutants.json': [{ ...mutant, replace: "value' \\in {c}", property: 'TypeOK' }],
      });
      onTestFinished(() => toy.remove());
      const { report } = await verifyInProcess(toy, [], { TLA2TOOLS_JAR: (await testJar()).path });
      expect(report.models).toMatchObject([
        { verdict: 'unknown', secondOpinion: { status: 'disagreed' } },
      ]);
      expect(report.mutants.list).toMatchObject([{ verdict: 'survived', judgedBy: 'tlc' }]);
    },
  );
});
