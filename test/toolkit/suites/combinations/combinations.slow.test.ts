/**
 * Tests the models that `verify` generates from combinations of constants, to cover what the models
 * listed in models.json miss. The spec has a bug that needs a retry, a second server and a lost
 * reply together.
 *
 * In a `combinations` entry, `vary` lists the alternative values of each constant, and `exclude`
 * forbids combinations of them. The report counts the pairs and triples of alternatives that no
 * listed model covers.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { checkCombinations } from '../../../../conformance/suites/combinations/checkCombinations.ts';
import { combinationsFindings } from '../../../../conformance/suites/combinations/combinationsFindings.ts';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import { problemTextWithAdvice } from '../../../../conformance/report/text/problemText.ts';
import { isError } from '../../../../conformance/results/problem.ts';
import { reportedCheck, type ReportedCheck } from '../../reportedCheck.ts';
import { loadConfig } from '../../../../conformance/config.ts';
import { loadProject } from '../../../../conformance/project/config/bindModels.ts';
import type { RunContext } from '../../../../conformance/project/tasks/runContext.ts';
import type { CombinationsReport } from '../../../../conformance/results/schemas/combinationsReport.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { conclude } from '../../../../conformance/base/verdict/conclude.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { waitForExit, assertBuildIsFresh, ToyProject } from '../../toyProject.ts';
import { combinationsCaveats } from '../../../../conformance/results/model/combinations.ts';

const spec = String.raw`---- MODULE Payment ----
EXTENDS Naturals, FiniteSets, TLC
CONSTANTS Retries, Servers, Lossy, Ticks
ASSUME Retries <= 2
VARIABLES sent, pending, charged, clock
vars == <<sent, pending, charged, clock>>
Init == sent = 1 /\ pending = TRUE /\ charged = {} /\ clock = 0
\* The bug: each server recognizes only the requests that it has charged itself.
Charge(s) == pending /\ pending' = FALSE /\ charged' = charged \cup {s} /\ UNCHANGED <<sent, clock>>
Retry(lost) == /\ lost /\ ~pending /\ sent <= Retries
               /\ sent' = sent + 1 /\ pending' = TRUE /\ UNCHANGED <<charged, clock>>
Tick == clock < Ticks /\ clock' = clock + 1 /\ UNCHANGED <<sent, pending, charged>>
Next == (\E s \in Servers : Charge(s)) \/ (\E lost \in {Lossy} : Retry(lost)) \/ Tick
Spec == Init /\ [][Next]_vars
ChargedOnce == Cardinality(charged) <= 1
Early == clock < 5000
Eventually == <>(charged # {})
Alike == Permutations(Servers)
FirstOnly == charged \subseteq {CHOOSE s \in Servers : TRUE}
Never == 0
====
`;

function cfg(
  retries: string,
  servers: string,
  lossy: string,
  checks = 'INVARIANT ChargedOnce',
): string {
  return `SPECIFICATION Spec
CONSTANTS Retries ${retries} Servers = ${servers} Lossy = ${lossy} Ticks = 0
${checks}
CHECK_DEADLOCK FALSE
`;
}

const listedModel = (name: string, row: object = {}): object => ({
  model: `Payment-${name}`,
  cfg: `Payment-${name}.cfg`,
  mode: 'check',
  tier: 'long',
  ...row,
});
/** Listed models that each have only two of the bug's three conditions. */
const pairwiseModels = [listedModel('OneServer'), listedModel('Reliable'), listedModel('NoRetry')];
const vary = { Retries: [0, 1], Servers: ['{s1}', '{s1, s2}'], Lossy: [false, true] };

let toy: ToyProject;
beforeAll(async () => {
  assertBuildIsFresh();
  toy = new ToyProject({
    'bisim.config.ts': `export default { specDirectories: [{ specs: 'specs' }] };`,
    'specs/Payment.tla': spec,
    'specs/Payment.cfg': cfg('= 0', '{s1}', 'FALSE'),
    'specs/Payment-OneServer.cfg': cfg('= 1', '{s1}', 'TRUE'),
    'specs/Payment-Reliable.cfg': cfg('= 1', '{s2, s1}', 'FALSE'),
    'specs/Payment-NoRetry.cfg': cfg('<- Never', '{s1, s2}', 'TRUE'),
    'specs/Payment-Unchecked.cfg': cfg('= 1', '{s1, s2}', 'TRUE', 'INVARIANT Early'),
    'specs/Payment-All.cfg': cfg('= 1', '{s1, s2}', 'TRUE'),
    'specs/Payment-Bounded.cfg': cfg(
      '= 1',
      '{s1, s2}',
      'TRUE',
      'INVARIANT ChargedOnce CONSTRAINT Early',
    ),
    'specs/Alike.cfg': cfg('= 0', '{s1, s2}', 'FALSE', 'INVARIANT ChargedOnce SYMMETRY Alike'),
    'specs/Unalike.cfg': cfg('= 0', '{s1, s2}', 'FALSE', 'INVARIANT FirstOnly SYMMETRY Alike'),
    'specs/Misspelt.cfg': cfg('= 0', '{s1}', 'FALSE', 'INVARIANT Charged'),
    'specs/Unset.cfg': cfg('= 0', '{s1}', 'FALSE').replace('Ticks = 0', ''),
    'specs/Deadlock.cfg': cfg('= 0', '{s1}', 'FALSE').replace('CHECK_DEADLOCK FALSE', ''),
    'specs/Nothing.cfg': cfg('= 0', '{s1}', 'FALSE', ''),
  });
  if (hasJava) vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
  vi.stubEnv('BISIM_CACHE', toy.cache);
});
afterAll(() => {
  vi.unstubAllEnvs();
  toy.remove();
});

function writeManifest(entry: object, models: readonly object[] = []): void {
  const combinations = [{ name: 'Mixed', module: 'Payment', cfg: 'Payment.cfg', vary, ...entry }];
  toy.write({ 'specs/models.json': { models, combinations } });
}

async function check(entry: object, models: readonly object[] = []): Promise<CombinationsReport> {
  writeManifest(entry, models);
  const project = await loadProject(await loadConfig(join(toy.root, 'bisim.config.ts'), toy.cache));
  const context = { ...project, cache: toy.cache } as Partial<RunContext>;
  const tools = { signal: new AbortController().signal, detail: vi.fn(), warn: vi.fn() };
  const request = {
    entry: project.combinations[0]!,
    models: project.models,
    tier: 'fast',
  } as const;
  const { report, problems } = await checkCombinations(request, context as RunContext, tools);
  return { ...report, problems: problems.filter(isError).map(problemTextWithAdvice) };
}

const statusByAlternatives = ({ generated }: CombinationsReport): Record<string, string> =>
  Object.fromEntries(
    generated.map(({ alternatives, status }) => [alternatives.join('; '), status]),
  );

describe.skipIf(!hasJava)('a check with a limit on states', () => {
  const checkUpTo = (statesMax: number, checks: string): Promise<ReportedCheck> => {
    const text = cfg('= 0', '{s1, s2}', 'FALSE', checks).replace('Ticks = 0', 'Ticks = 99');
    const files = { module: join(toy.root, 'specs/Payment.tla'), cfg: text, libraryPaths: [] };
    const cache = new Cache({ folder: toy.cache, warn: vi.fn() });
    return reportedCheck(files, { statesMax, cache, timeoutMs: 60_000, memoryMb: 256 });
  };

  it('is neither a pass nor cached if it stops there, even after a complete search', async () => {
    const checks = 'INVARIANT ChargedOnce SYMMETRY Alike';
    expect(await checkUpTo(1_000, checks)).toMatchObject({ verdict: 'ok', distinct: 200 });
    await checkUpTo(50, checks);
    const stopped = await checkUpTo(50, checks);
    expect(stopped).toMatchObject({
      kind: 'states',
      cached: false,
      symmetry: { status: 'partial' },
    });
    expect(stopped.distinct).toBeLessThan(200);
    expect(conclude(stopped.findings, { strict: false }).verdict).toBe('unknown');
  });

  it('claims no evidence for the liveness properties that it ignores', async () => {
    const { findings } = await checkUpTo(1_000, 'INVARIANT ChargedOnce PROPERTY Eventually');
    const unproven = findings.claims.filter(({ evidence }) => evidence === 0);
    expect(unproven.map(({ name }) => name)).toEqual(['Eventually']);
    expect(conclude(findings, { strict: true }).verdict).toBe('unknown');
  });
});

describe.skipIf(!hasJava)('generated models', () => {
  it(
    'do not count a listed model that omits a property, adds a constraint or is expected to fail',
    { tags: 'full' },
    async () => {
      const failing = listedModel('All', { expect: { verdict: 'violation' } });
      const report = await check({}, [
        ...pairwiseModels,
        listedModel('Unchecked'),
        listedModel('Bounded'),
        failing,
      ]);
      expect(report.listed).toEqual(['Payment-OneServer', 'Payment-Reliable', 'Payment-NoRetry']);
      expect(report.verdict).toBe('violation');
    },
  );

  it('are not needed if the listed models have every combination', async () => {
    const entry = { cfg: 'Payment-OneServer.cfg', vary: { Retries: [0, 1] } };
    toy.write({ 'specs/Payment-None.cfg': cfg('= 0', '{s1}', 'TRUE') });
    const report = await check(entry, [listedModel('OneServer'), listedModel('None')]);
    expect(report.generated).toEqual([]);
    expect(
      conclude(combinationsFindings(report, parseCfg(''), undefined), { strict: true }).verdict,
    ).toBe('ok');
  });

  it('report the depth of an unfinished search, and cache it', async () => {
    const entry = {
      vary: { Charge: [false, null], Ticks: [0, 1e6], INVARIANT: ['Early', null] },
      exclude: [{ INVARIANT: null }],
      states: { fast: 5_000 },
    };
    const report = await check(entry);
    expect(report).toMatchObject({ verdict: 'ok', cached: false });
    expect(statusByAlternatives(report)).toEqual({
      '': 'complete',
      'Charge as defined': 'complete',
      'Ticks = 1000000': 'partial',
      'Charge as defined; Ticks = 1000000': 'not-searched',
    });
    // With Charge disabled, there is one state at each depth.
    const { depth, distinct } = report.generated.find(({ status }) => status === 'partial')!;
    expect(depth).toBe(distinct);
    expect(depth).toBeGreaterThanOrEqual(3_000);
    expect(await check(entry)).toMatchObject({ generated: report.generated, cached: true });
  });

  it('search again after the spec has changed', async () => {
    await check({});
    toy.write({ 'specs/Payment.tla': spec.replace(String.raw`charged \cup {s}`, '{s}') });
    const fixed = await check({}).finally(() => toy.write({ 'specs/Payment.tla': spec }));
    expect(fixed).toMatchObject({ verdict: 'ok', cached: false, triples: { complete: 8 } });
  });

  it('vary several settings as a group, apply constraints, and name the liveness properties that they ignore', async () => {
    const time = { none: {}, bounded: { Ticks: 1e6, CONSTRAINT: 'Early', PROPERTY: 'Eventually' } };
    const report = await check({ vary: { time }, states: { fast: 50_000 } });
    expect(report.generated[1]).toMatchObject({ status: 'complete', distinct: 10_000 });
    expect(report.unchecked).toEqual(['Eventually']);
  });

  it('reject an alternative that violates an ASSUME in all its models', async () => {
    const report = await check({ vary: { Retries: [0, 3], Lossy: [false, true] } });
    expect(statusByAlternatives(report)).toMatchObject({
      'Retries = 3': 'invalid',
      'Lossy = TRUE': 'complete',
    });
    expect(report.pairs).toMatchObject({ uncovered: 4, complete: 2 });
    expect(report.verdict).toBe('error');
    expect(report.problems).toEqual([
      expect.stringContaining('"Retries = 3" violates the ASSUME at Payment.tla:4'),
    ]);
  });

  it('have their deadlocks confirmed by TLC', { tags: 'full' }, async () => {
    const { verdict, problems } = await check({ cfg: 'Deadlock.cfg' });
    expect(verdict).toBe('violation');
    expect(problems[0]).toMatch(/^in the narrowest model: .*Deadlock/);
  });

  it('stop on Ctrl-C, and leave no file behind', { tags: 'full' }, async () => {
    writeManifest({ vary: { Ticks: [0, 1e9] }, states: { fast: 1e12 } });
    const child = toy.start(['verify', '--json']);
    // The known-bad cases run concurrently with the endless search, and report first.
    child.stderr!.once('data', () => child.kill('SIGINT'));
    const { exitCode, stdout } = await waitForExit(child);
    expect([exitCode, JSON.parse(stdout).verdict]).toEqual([130, 'interrupted']);
    expect(readdirSync(toy.temporary)).toEqual([]);
  });

  it('test their SYMMETRY, and are searched without a false one', { tags: 'full' }, async () => {
    const entry = { vary: { Ticks: [0, 1] } };
    const symmetric = await check({ ...entry, cfg: 'Alike.cfg' });
    expect(symmetric.generated.map(({ symmetry }) => symmetry?.status)).toEqual(['holds', 'holds']);
    expect(combinationsCaveats(symmetric)).toEqual([]);
    const asymmetric = await check({ ...entry, cfg: 'Unalike.cfg' });
    expect(asymmetric.verdict).toBe('violation');
    expect(JSON.stringify(combinationsCaveats(asymmetric))).toContain('SYMMETRY Alike is false');
  });

  it.each<[object, string]>([
    [{ vary: { Retrys: [0, 1] } }, 'the spec has no constant or definition Retrys'],
    [{ vary: { clock: [0, 1] } }, 'the spec has no constant or definition clock'],
    [{ vary: { Retries: [0, '<- Often'] } }, 'the spec does not define Often'],
    [{ vary: { Retries: [0, '<- Charge'] } }, 'different numbers of arguments'],
    [{ vary: { Retries: [0, '{1}'] } }, 'Retries has alternatives of different types'],
    [{ vary: { Retries: [0, null] } }, 'the constant Retries needs a value'],
    [{ vary: { Retries: [0, '1 + 1'] } }, '"Retries = 1 + 1" is not an assignment'],
    [{ vary: { Retries: [0, '0'] } }, '"Retries = 0" is the same as'],
    [{ vary: { Retries: [0, 1.5] } }, 'expected int'],
    [{ vary: { Retries: 1 } }, 'expected a list such as'],
    [{ vary: { Retries: [] } }, 'list at least two alternatives'],
    [{ vary: {} }, 'list at least one constant'],
    [{ vary: { CONSTRAINT: [null, 'Late'] } }, 'the spec does not define Late'],
    [{ vary: { ...vary, more: { no: {}, yes: { Retries: 2 } } } }, 'two keys of vary set Retries'],
    [{ exclude: [{ Ticks: 0 }] }, 'exclude names Ticks'],
    [{ exclude: [{ Retries: 2 }] }, 'exclude names "Retries = 2"'],
    [{ exclude: [{ Retries: [0, 1] }] }, 'exclude leaves no model'],
    [{ cfg: 'Misspelt.cfg' }, 'the spec does not define Charged'],
    [{ cfg: 'Unset.cfg' }, 'gives the constant Ticks a value'],
    [{ cfg: 'Nothing.cfg' }, 'would check nothing'],
  ])('refuse %j', async (entry, message) => {
    const refusal = check(entry);
    await expect(refusal).rejects.toThrow(message);
    await expect(refusal).rejects.toThrow(/specs.models\.json/);
  });
});
