import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { reportedCheck } from '../../reportedCheck.ts';
import type { ModelCheckOptions } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import { checkReportSchema } from '../../../../conformance/results/schemas/checkReport.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { ToyProject } from '../../toyProject.ts';

/** TLC can neither enumerate its initial states, nor compare all values of `last`. */
const tower = String.raw`---- MODULE Tower ----
EXTENDS Naturals, TLC
CONSTANT Floors
ASSUME Floors > 0
VARIABLES floor, last, key
vars == <<floor, last, key>>
Init == floor = 0 /\ last = "none" /\ key \in [1..12 -> 1..10]
Climb == floor < Floors /\ floor' = floor + 1 /\ last' = [to |-> floor', by |-> {2, 1}] /\ key' = key
Rest == floor = Floors /\ UNCHANGED vars
Next == Climb \/ Rest
Stuck == Climb \/ (floor = 3 /\ (\E a, b, c \in 1..99999 : a + b + c < floor) /\ UNCHANGED vars)
Hosted == Climb /\ TLCSet(1, floor)
Rekey == Next \/ (key' = [key EXCEPT ![1] = 1, ![13] = 1] /\ UNCHANGED <<floor, last>>)
Inside == floor <= Floors
Low == floor < 5
Divides == 6 \div (3 - floor) > 0
Rises == [][floor' > floor]_floor
KeyIsKept == [][key' = key]_key
Arrives == <>(floor = Floors)
AtTop == floor = Floors
Above == floor > Floors
====
`;

let project: ToyProject;
beforeAll(async () => {
  project = new ToyProject({ 'Tower.tla': tower });
  if (hasJava) vi.stubEnv('TLA2TOOLS_JAR', (await testJar()).path);
  vi.stubEnv('BISIM_CACHE', project.cache);
});
afterAll(() => {
  vi.unstubAllEnvs();
  project.remove();
});

const writeCfg = (sections: string, floors = 8): unknown =>
  project.write({ 'Tower.cfg': `CONSTANT Floors = ${floors}\nINIT Init\n${sections}\n` });

async function run(command: string) {
  const { stdout } = await runInProcess(project, [...command.split(' ').slice(1), '--json']);
  return checkReportSchema.parse(JSON.parse(stdout));
}

function check(sections: string, flags: string, floors?: number) {
  writeCfg(sections, floors);
  return run(`bisim check Tower.tla ${flags}`);
}

function checkWith(
  sections: string,
  options: Partial<Extract<ModelCheckOptions, { budget: object }>>,
) {
  writeCfg(sections);
  const [module, cfg] = [join(project.root, 'Tower.tla'), join(project.root, 'Tower.cfg')];
  const limits = { timeoutMs: 100_000, memoryMb: 1_000, workers: 1, budget: { seed: 1 } };
  return reportedCheck({ module, cfg, libraryPaths: [] }, { ...limits, ...options });
}

describe.skipIf(!hasJava)('check within a budget', { timeout: 120_000 }, () => {
  it(
    'claims only the properties that it evaluated, and repeats a pass exactly',
    { tags: 'full' },
    async () => {
      const cfg = 'NEXT Next INVARIANT Inside PROPERTIES Rises KeyIsKept Arrives';
      const report = await check(cfg, '--steps 501 --workers 2 --reach AtTop');
      expect(report).toMatchObject({
        exitCode: 0,
        exhaustive: false,
        neverTaken: [],
        search: { steps: 501, depth: 9 },
      });
      expect(new Set(report.claims!.map(({ scope }) => scope))).toEqual(new Set(['sampled']));
      expect(report.search!.skipped).toBeGreaterThan(0);
      expect(report.gaps).toMatchObject([
        { id: 'unchecked-liveness', name: 'Arrives' },
        { id: 'ineffective-formula', name: 'KeyIsKept' },
      ]);
      expect(await run(report.search!.repeat!)).toMatchObject({
        cached: false,
        search: report.search,
      });
    },
  );

  it('has TLC confirm a counterexample, which one worker finds again', async () => {
    const report = await check('NEXT Next INVARIANT Low', '--budget 100 --workers 2');
    expect(report).toMatchObject({
      exitCode: 1,
      property: 'Low',
      foundBy: 'engine',
      trace: { length: 6 },
    });
    const repeated = await run(`${report.search!.repeat} --checker engine`);
    expect(repeated).toMatchObject({ property: 'Low', workers: 1, decidedBy: 'engine' });
    expect(repeated.trace[0]!.state['key']).toBe(report.trace[0]!.state['key']);
  });

  it('reports a disagreement if TLC rejects a step', async () => {
    const report = await checkWith('NEXT Next INVARIANT Low', {
      onEngineResult: ({ search }) => Object.assign(search.trace![1]!.state, { floor: '7' }),
    });
    expect(report).toMatchObject({ verdict: 'unknown', kind: 'disagreement' });
  });

  it('reports an update that never took effect', async () => {
    const { gaps } = await check('NEXT Rekey INVARIANT Inside', '--steps 200 --workers 1');
    expect(gaps!.filter(({ id }) => id === 'ineffective-formula')).toHaveLength(1);
  });

  it('has TLC confirm a false ASSUME', async () => {
    expect(await check('NEXT Next', '--budget 5', 0)).toMatchObject({
      kind: 'assume',
      foundBy: 'engine',
    });
  });

  it.each([
    ['NEXT Climb', '', 'deadlock', 1],
    ['NEXT Next INVARIANT Divides', '', 'evaluation', 2],
    ['NEXT Hosted', '', 'unsupported', 4],
    ['NEXT Rest', ' --no-deadlock', 'empty', 4],
    ['NEXT Next', ' --reach Above', 'goal', 4],
  ])('does not pass %s%s: %s', async (cfg, flags, kind, exitCode) => {
    const report = await check(cfg, `--steps 500 --workers 1 --checker engine${flags}`);
    expect(report).toMatchObject({ kind, exitCode });
  });

  it('is inconclusive if its budget ends in an endless step', async () => {
    const report = await checkWith('NEXT Stuck', { budget: { seed: 1, budgetMs: 1_000 } });
    expect(report).toMatchObject({ verdict: 'unknown', sample: { seed: 1 } });
  });

  it('reports what it had reached when it is interrupted', { tags: 'full' }, async () => {
    const controller = new AbortController();
    const { kind, sample } = await checkWith('NEXT Next', {
      signal: controller.signal,
      onProgress: ({ depth }) => depth === 9 && controller.abort(),
    });
    expect([kind, sample?.depth]).toEqual(['interrupted', 9]);
  });
});
