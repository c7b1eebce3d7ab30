// Tests the claims and gaps of a model check, on mistakes that would otherwise pass unnoticed.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { reportedCheck, type ReportedCheck } from '../../reportedCheck.ts';
import type { ModelCheckOptions } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import { boundsOf } from '../../../../conformance/checks/modelCheck/modelFindings.ts';
import { gapsOfAllModels } from '../../../../conformance/checks/modelCheck/sharedGaps.ts';
import type { CheckFlags } from '../../../../conformance/ui/commands/check.ts';
import { concludeModel } from '../../../../conformance/ui/commands/check/oneModel.ts';
import { runCheck } from '../../../../conformance/ui/commands/check/runCheck.ts';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { conclude } from '../../../../conformance/base/verdict/conclude.ts';
import { hasJava } from '../../tlcPresent.ts';

const limits = `---- MODULE Limits ----
EXTENDS Naturals
CONSTANT Max
Below(v) == v < Max
Test(P(_), v) == P(v)
====`;

const tank = String.raw`---- MODULE Tank ----
EXTENDS Limits
VARIABLE n
Wide == INSTANCE Limits WITH Max <- 100
Init == n = 0
Fill == n < Max /\ n' = n + 1
Drain == n = 3 /\ n' = 0
Next == Fill \/ Drain
Spec == Init /\ [][Next]_n /\ WF_n(Next)
InRange == n <= Max
Full == n = Max
Fills == <>Full
Low == n < 2
NeverFull == ~Full
Assuming == Init /\ [][Next]_n /\ []Low
Staying == Init /\ [][Next]_n /\ [](n = 1 => [](n = 1))
Redundant == Init /\ [][Next]_n /\ []InRange
Empty == n = 0 /\ <<n>> # <<>>
Recovers == Full => <>Empty
Positive == Max > 0
Rests == \E k \in 0..Max : n = k => k > Max
Overflow == \A k \in {j \in 0..n : j > Max} : k < 0
Jump == n' = 5
Jumping == Init /\ [][Jump]_n /\ WF_n(Jump)
Returns == []<>Wide!Test(Below, n)
Unfair == Spec /\ <>(n > Max)
Grows == [][n >= n]_n
NotBoth == n # 1 \/ n # 2
Never == [][n' > n]_Max
Once == <>(Full => Empty)
IfAlways == []Full => <>(n > Max)
Idling == Init /\ [][Next \/ UNCHANGED n]_n
Ending == Init /\ [][Next \/ (Full /\ UNCHANGED n)]_n
====`;

let folder = '';
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-findings-'));
  writeFileSync(join(folder, 'Limits.tla'), limits);
  writeFileSync(join(folder, 'Tank.tla'), tank);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const check = (cfg: string, options: Partial<ModelCheckOptions> = {}): Promise<ReportedCheck> =>
  reportedCheck(
    { module: join(folder, 'Tank.tla'), cfg, libraryPaths: [] },
    { checker: 'engine', timeoutMs: 120_000, memoryMb: 1_024, ...options },
  );

function cfgFile(name: string, text: string): string {
  writeFileSync(join(folder, `${name}.cfg`), text);
  return join(folder, `${name}.cfg`);
}

const gapsOf = ({ findings }: ReportedCheck): string[] =>
  conclude(findings).gaps.map(({ id, name }) => (name === undefined ? id : `${id}:${name}`));

const usual = 'CONSTANT Max = 3 SPECIFICATION Spec INVARIANT InRange';

it('the bounds of a claim are the constants and constraints that apply', () => {
  const cfg = 'CONSTANTS N = 2 N = 2 a = a S = {a, "b , c"} F <- G CONSTRAINT Small';
  expect(boundsOf(parseCfg(cfg))).toBe('N = 2, S = {a, "b , c"}, F <- G, CONSTRAINT Small');
});

describe.skipIf(!hasJava)('the findings of a model check', { timeout: 120_000 }, () => {
  it('name every property and goal of a pass that both checkers confirm, also from the cache', async () => {
    const cache = new Cache({ folder: join(folder, 'cache') });
    const options = { checker: 'both', reach: ['Full'], cache } as const;
    const cfg = cfgFile('Live', `${usual} PROPERTY Fills`);
    const fresh = await check(cfg, options);
    const common = { subject: 'Tank', bounds: 'Max = 3', scope: 'exhaustive' };
    expect(conclude(fresh.findings, { strict: true })).toMatchObject({
      verdict: 'ok',
      claims: ['InRange', 'Fills', 'deadlock freedom', 'Full'].map((name) => ({ ...common, name })),
      gaps: [],
    });
    expect(fresh.secondOpinion).toMatchObject({ liveness: ['Fills'], tlcOnly: [] });
    const cached = await check(cfg, options);
    expect([cached.cached, cached.findings]).toEqual([true, fresh.findings]);
  });

  it.each([
    ['CONSTANT Max = 3 SPECIFICATION Spec CHECK_DEADLOCK FALSE', ['no-property']],
    [`${usual} PROPERTY Empty CONSTANT Empty <- Fills`, ['replaced-definition:Empty']],
    [`${usual} PROPERTY Grows`, ['ineffective-formula:Grows']],
    [`${usual} NotBoth`, ['ineffective-formula:NotBoth']],
    [`${usual} PROPERTY Never`, ['ineffective-formula:Never']],
    [`${usual} PROPERTY Once`, ['ineffective-formula:Once']],
    [`${usual} PROPERTY IfAlways`, ['ineffective-formula:IfAlways']],
    [`${usual} PROPERTY Recovers`, []],
    [`${usual} Positive`, ['ineffective-formula:Positive']],
    [`${usual} Rests`, ['suspect-formula']],
    [`${usual} Overflow`, ['false-premise:Overflow']],
    [`${usual} CONSTANT Maximum = 4`, ['ignored-setting']],
    [`${usual} VIEW InRange`, ['action-never-taken:Drain', 'view-assumed:InRange']],
    [`${usual} CONSTRAINT InRange`, []],
    [`${usual} CONSTRAINT InRange PROPERTY Fills`, ['constrained-liveness']],
    [`${usual.replace('3', '2')} CHECK_DEADLOCK FALSE`, ['action-never-taken:Drain']],
    [usual.replace('Spec', 'Idling'), ['ineffective-formula:deadlock freedom']],
    [`${usual.replace('Spec', 'Idling')} CHECK_DEADLOCK FALSE`, []],
    [usual.replace('Spec', 'Ending'), []],
    [usual.replace('Spec', 'Assuming'), ['ineffective-formula']],
  ])('of %s have the gaps %j, which fail only a strict project', async (cfg, gaps) => {
    const result = await check(cfg, { coverage: false });
    expect(gapsOf(result)).toEqual(gaps);
    expect(concludeModel(result)).toMatchObject({ verdict: 'ok', exitCode: 0 });
    const hasFact = gaps.some((id) => id !== 'suspect-formula');
    expect(concludeModel(result, { strict: true }).exitCode).toBe(hasFact ? 4 : 0);
  });

  it.each([
    [`${usual} PROPERTY Empty`, 'initial-states-only:Empty'],
    [`${usual.replace('Spec', 'Unfair')} PROPERTY Fills`, 'vacuous-liveness'],
  ])('of %s have the gap %s, which blocks every project', async (cfg, gap) => {
    const result = await check(cfg, { coverage: false });
    expect(gapsOf(result)).toEqual([gap]);
    expect(concludeModel(result).exitCode).toBe(4);
  });

  it.each([
    ['Flip PROPERTY Each', [], 'exhaustive'],
    ['Toss', ['random-choice'], 'sampled'],
  ])(
    'of NEXT %s have only the gaps of what it uses',
    { tags: 'full' },
    async (next, gaps, scope) => {
      const module = join(folder, 'Coin.tla');
      writeFileSync(
        module,
        String.raw`---- MODULE Coin ----
EXTENDS Naturals, TLC
CONSTANT P
VARIABLE n
Init == n = 0
Flip == n' = 1 - n
Toss == LET side == RandomElement({0, 1}) IN n' = side
Low == n < 2
Each == \A p \in P : []Low
====`,
      );
      const cfg = `CONSTANT P = {a, b} INIT Init NEXT ${next} INVARIANT Low`;
      const result = await reportedCheck(
        { module, cfg, libraryPaths: [] },
        { checker: 'tlc', timeoutMs: 120_000, memoryMb: 1_024 },
      );
      expect([gapsOf(result), result.findings.claims[0]!.scope]).toEqual([gaps, scope]);
    },
  );

  it('accept what a flag has switched off, and claim no evidence for it', async () => {
    const result = await check(`${usual} PROPERTY Fills`, { liveness: 'off', deadlock: false });
    const { verdict, claims, gaps } = conclude(result.findings, { strict: true });
    expect(verdict).toBe('ok');
    expect(claims.filter(({ evidence }) => evidence > 0)).toMatchObject([{ name: 'InRange' }]);
    expect(gaps.map(({ name }) => name)).toEqual(['Fills', 'deadlock freedom']);
  });

  it('name a violated property, and make an unreached goal inconclusive', async () => {
    const { exitCode, claims } = conclude((await check(`${usual} NeverFull`)).findings);
    expect([exitCode, claims.filter(({ violation }) => violation)]).toMatchObject([
      1,
      [{ name: 'NeverFull' }],
    ]);
    const unreached = await check(cfgFile('Low', `${usual} CONSTRAINT Low`), { reach: ['Full'] });
    expect(conclude(unreached.findings).exitCode).toBe(4);
    expect(gapsOf(unreached)).toContain('unreached-goal:Full');
  });

  it('count a counterexample only if it satisfies every conjunct of the specification', async () => {
    const assuming = 'CONSTANT Max = 3 SPECIFICATION Assuming INVARIANT';
    expect(await check(`${assuming} NeverFull`)).toMatchObject({ verdict: 'unknown' });
    expect(await check(`${assuming} Empty`)).toMatchObject({ verdict: 'violation' });
    const untestable = `${assuming.replace('Assuming', 'Staying')} NeverFull`;
    expect(await check(untestable)).toMatchObject({ verdict: 'unknown', kind: 'excluded' });
  });

  it.each([
    ['Assuming', 'unknown'],
    ['Redundant', 'ok'],
  ])('give replay no graph with a step that %s excludes', async (specification, verdict) => {
    const cfg = `CONSTANT Max = 3 SPECIFICATION ${specification} INVARIANT InRange`;
    expect(await check(cfg, { output: 'graph', forReplay: true })).toMatchObject({ verdict });
  });

  it('keep the violation under one cfg if another cannot be checked', async () => {
    const config = [
      cfgFile('Violated', 'CONSTANT Max = 3 SPECIFICATION Spec INVARIANT Low'),
      cfgFile('Huge', 'CONSTANT Max = 3000000000 SPECIFICATION Spec INVARIANT Low'),
    ];
    const { signal } = new AbortController();
    const context = { signal, cwd: folder, environment: {}, progress: { write: () => true } };
    const flags: CheckFlags = {
      config,
      checker: 'engine',
      allowOverrides: false,
      cache: false,
      continue: false,
    };
    const { exitCode, report } = await runCheck('Tank.tla', flags, context);
    expect([exitCode, report.gaps?.[0]]).toMatchObject([1, { id: 'undecided', subject: 'Huge' }]);
  });

  it(
    'are inconclusive if the engine refutes a liveness property that TLC passes',
    { tags: 'full' },
    async () => {
      const cfg = 'CONSTANT Max = 3 SPECIFICATION Jumping PROPERTY Returns';
      const result = await check(cfg, { checker: 'both' });
      expect(result).toMatchObject({ kind: 'disagreement', property: 'Returns' });
      expect(conclude(result.findings).exitCode).toBe(4);
    },
  );

  it('leave an action to the other models of a models.json, unless none takes it', async () => {
    const sizes = { Small: 1, Larger: 2 };
    const models = Object.entries(sizes).map(([model, size]) => {
      const cfg = `${usual.replace('3', String(size))} CHECK_DEADLOCK FALSE`;
      cfgFile(model, cfg);
      return { model, module: 'Tank', cfg: `${model}.cfg`, mode: 'check' };
    });
    writeFileSync(join(folder, 'models.json'), JSON.stringify({ models }));
    const small = await check(join(folder, 'Small.cfg'));
    const larger = await check(join(folder, 'Larger.cfg'));
    expect(conclude(small.findings, { strict: true }).verdict).toBe('ok');
    expect(gapsOfAllModels(small.sharedGaps)).toEqual([]);
    expect(gapsOfAllModels([...small.sharedGaps, ...larger.sharedGaps])).toMatchObject([
      { id: 'action-never-taken', name: 'Drain' },
    ]);
    expect(gapsOfAllModels(small.sharedGaps, new Set(['Larger']))).toMatchObject([
      { id: 'action-never-taken', accepted: expect.any(String) as string },
    ]);

    const failing = { ...models[1], expect: { verdict: 'violation' } };
    writeFileSync(join(folder, 'models.json'), JSON.stringify({ models: [models[0], failing] }));
    const alone = await check(join(folder, 'Small.cfg'));
    expect(conclude(alone.findings, { strict: true }).verdict).toBe('unknown');
  });
});
