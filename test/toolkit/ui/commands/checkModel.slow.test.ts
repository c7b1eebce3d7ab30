/** Tests how bisim check reports each kind of problem with a model. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import { reportedCheck } from '../../reportedCheck.ts';
import type { ModelCheck } from '../../../../conformance/checks/modelCheck/checkTypes.ts';
import { toCheckRun } from '../../../../conformance/ui/commands/check/checkRun.ts';
import { conclude } from '../../../../conformance/base/verdict/conclude.ts';
import { openCheckpoints } from '../../../../conformance/checks/modelCheck/checkpoints.ts';
import type { SpecFiles } from '../../../../conformance/project/config/specFiles.ts';
import { checkReportSchema } from '../../../../conformance/results/schemas/checkReport.ts';
import { hasJava, testJar, specs } from '../../tlcPresent.ts';

let folder: string;
let cfgCount = 0;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-check-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function filesOf(module: string, cfgText: string): SpecFiles {
  const cfg = join(folder, `${(cfgCount += 1)}.cfg`);
  writeFileSync(cfg, cfgText);
  return { module, cfg, name: `${cfgCount}`, libraryPaths: [], root: folder };
}

function writeSpec(name: string, text: string, cfg: string): SpecFiles {
  const module = join(folder, `${name}.tla`);
  writeFileSync(module, `---- MODULE ${name} ----\n${text}\n====\n`);
  return filesOf(module, cfg);
}

const limits = { timeoutMs: 60_000, memoryMb: 256 };
const kindsModel = (cfg: string): SpecFiles =>
  filesOf(join(specs, 'Kinds.tla'), `CONSTANT Limit = 3\n${cfg}\n`);
const check = (
  files: SpecFiles,
  overrides: Partial<ModelCheck> = {},
): ReturnType<typeof reportedCheck> => reportedCheck(files, { ...limits, ...overrides });

const gridSpec = `EXTENDS Naturals, TLC
CONSTANTS Sites, N
VARIABLE at
Init == at = [s \\in Sites |-> 0]
Go(s) == at[s] < N /\\ at' = [at EXCEPT ![s] = @ + 1]
Reset(s) == at[s] > N /\\ at' = [at EXCEPT ![s] = 0]
Next == \\E s \\in Sites : Go(s) \\/ Reset(s)
First == at.a < 2
Second == at.b < 2
Symmetry == Permutations(Sites)
Seen == at
Bound == \\A s \\in Sites : at[s] < 3`;
const gridCfg = 'CONSTANTS Sites = {"a", "b"}\nN = 3\nINIT Init\nNEXT Next\nCHECK_DEADLOCK FALSE\n';

describe.skipIf(!hasJava)('checkModel', () => {
  beforeAll(testJar);

  it.each([
    ['SPECIFICATION Spec\nCHECK_DEADLOCK FALSE', 'ok', null, null, 0],
    ['SPECIFICATION Spec\nINVARIANT BelowInv', 'violation', 'invariant', 'BelowInv', 1],
    ['SPECIFICATION Spec\nPROPERTY ReachProp', 'violation', 'liveness', 'ReachProp', 1],
    ['INIT Init\nNEXT Evaluate', 'error', 'evaluation', null, 2],
    ['ZORK', 'error', 'config', null, 2],
  ] as const)(
    'for the cfg %j, gives the verdict %s of kind %s',
    { tags: 'full' },
    async (cfg, verdict, kind, property, exitCode) => {
      const options = { files: kindsModel(cfg), ...limits };
      const result = await reportedCheck(options.files, options);
      expect(result).toMatchObject({ verdict, kind, property });
      const run = toCheckRun(result, options, { cwd: folder, mode: 'check', expressions: true });
      expect(run.exitCode).toBe(exitCode);
      expect(
        checkReportSchema.safeParse({ schema: 'bisim.check.1', ...run }).error,
      ).toBeUndefined();
    },
  );

  it('reports the location of a parse error', async () => {
    const parseResult = await check(
      writeSpec('Broken', 'VARIABLE x\nInit == x = (', 'INIT Init\nNEXT Init\n'),
    );
    expect([parseResult.verdict, parseResult.kind]).toEqual(['error', 'parse']);
    expect(parseResult.search.location?.file).toBe('Broken.tla');
  });

  it('never passes a model without an initial state', async () => {
    const nothing = 'VARIABLE x\nInit == x \\in {}\nNext == UNCHANGED x';
    const result = await check(writeSpec('Nothing', nothing, 'INIT Init\nNEXT Next\n'));
    expect([result.verdict, result.kind]).toEqual(['violation', 'empty']);
    expect(conclude(result.findings).exitCode).toBe(1);
  });

  it(
    'names the steps of a counterexample with their arguments, and the actions never taken',
    { tags: 'full' },
    async () => {
      const options = {
        files: writeSpec('Grid', gridSpec, `${gridCfg}INVARIANT First\n`),
        ...limits,
      };
      const result = await reportedCheck(options.files, options);
      expect(result.trace.map(({ action, args }) => [action, args])).toEqual([
        ['Init', undefined],
        ['Go', ['"a"']],
        ['Go', ['"a"']],
      ]);
      const run = toCheckRun(result, options, { cwd: folder, mode: 'check', expressions: false });
      expect([run.neverTaken, run.expressions]).toEqual([['Reset'], []]);
      const counted = await check(options.files, { coverage: true });
      expect(counted.search.expressions.length).toBeGreaterThan(3);
    },
  );

  it(
    'continues after a violation, and gives a counterexample for each violated invariant',
    { tags: 'full' },
    async () => {
      const files = writeSpec('Grid', gridSpec, `${gridCfg}INVARIANTS First Second\n`);
      const { search, property, distinct, trace } = await check(files, { continueAfter: true });
      expect([property, distinct, trace.length]).toEqual(['First', 16, 3]);
      expect(
        search.further.map((violation) => [violation.property, violation.trace.length]),
      ).toEqual([['Second', 3]]);
      expect(search.violations).toBeGreaterThan(3);
    },
  );

  it(
    'searches with SYMMETRY, VIEW and CONSTRAINT, using several workers',
    { tags: 'full' },
    async () => {
      const quotientCfg = `${gridCfg.replaceAll('"', '')}SYMMETRY Symmetry\nVIEW Seen\nCONSTRAINT Bound\n`;
      const result = await check(writeSpec('Grid', gridSpec, quotientCfg), { workers: 2 });
      expect([result.verdict, result.distinct]).toEqual(['ok', 6]);
      expect(result.search.tlcProcess!.command).toContain('-XX:+UseParallelGC');
    },
  );

  it(
    'searches depth first and at random, and notes that this is not exhaustive',
    { tags: 'full' },
    async () => {
      const files = writeSpec('Grid', gridSpec, `${gridCfg}INVARIANT First\n`);
      const depthFirst = await check(files, { mode: { dfid: 5 } });
      expect([depthFirst.verdict, depthFirst.property]).toEqual(['violation', 'First']);
      expect(depthFirst.trace.at(-1)?.action).toBe('Go');
      const random = { simulate: { num: 5, depth: 3, seed: 1 } };
      const walk = await check(writeSpec('Grid', gridSpec, gridCfg), { mode: random });
      expect([walk.verdict, walk.notes.join()]).toEqual([
        'ok',
        expect.stringContaining('not every state'),
      ]);
    },
  );

  it('lets the deadlock and liveness options override the cfg', { tags: 'full' }, async () => {
    const stoppingModel = kindsModel('SPECIFICATION StopSpec\nPROPERTY ReachProp');
    const unchecked = await check(stoppingModel, { deadlock: false, liveness: 'off' });
    expect(unchecked.verdict).toBe('ok');
    expect(unchecked.notes.join()).toContain('ReachProp');
    const deadlockOff = kindsModel('SPECIFICATION StopSpec\nCHECK_DEADLOCK FALSE');
    expect((await check(deadlockOff, { deadlock: true })).kind).toBe('deadlock');
  });

  it('caches finished verdicts with their counterexamples until an input changes', async () => {
    const cache = new Cache({ folder: join(folder, 'cache') });
    const files = kindsModel('SPECIFICATION Spec\nINVARIANT BelowInv');
    const first = await check(files, { cache });
    const second = await check(files, { cache });
    expect([first.cached, second.cached]).toEqual([false, true]);
    expect({ ...second, cached: false }).toEqual(first);
    writeFileSync(files.cfg, 'CONSTANT Limit = 2\nSPECIFICATION Spec\nINVARIANT BelowInv\n');
    expect((await check(files, { cache })).cached).toBe(false);
    expect((await check(files, { cache, deadlock: false })).cached).toBe(false);
  });

  it('never caches a search that hit a limit', { tags: 'full' }, async () => {
    const cache = new Cache({ folder: join(folder, 'limits') });
    const files = filesOf(join(specs, 'Endless.tla'), 'INIT Init\nNEXT Next\n');
    for (const _time of [1, 2]) {
      const result = await check(files, { cache, timeoutMs: 300 });
      expect([result.verdict, result.kind, result.cached]).toEqual(['unknown', 'timeout', false]);
      expect(conclude(result.findings).exitCode).toBe(4);
    }
  });

  it('reports an integer overflow at 32 bits as an error', async () => {
    const text = "EXTENDS Naturals\nVARIABLE x\nInit == x = 2147483647\nNext == x' = x + 1";
    const result = await check(writeSpec('Wide', text, 'INIT Init\nNEXT Next\n'));
    expect([result.verdict, result.kind]).toEqual(['error', 'evaluation']);
    expect(result.search.message).toMatch(/Overflow/);
  });

  it.each([
    ['CONSTANT Limit = 5000000000', 'large-integer'],
    ['CONSTANT Limit = {1, -2147483649}', 'large-integer'],
  ])('refuses %j before TLC starts', async (cfg, code) => {
    const files = filesOf(join(specs, 'Kinds.tla'), `${cfg}\nSPECIFICATION Spec\n`);
    await expect(check(files)).rejects.toMatchObject({ code, next: expect.any(String) });
  });

  it('checks the ASSUMEs of a module without variables, even with an empty cfg', async () => {
    const writeSumSpec = (name: string, sum: number): SpecFiles =>
      writeSpec(name, `EXTENDS Naturals\nASSUME 1 + 1 = ${sum}`, '');
    const trueAssumption = await check(writeSumSpec('Right', 2));
    expect([trueAssumption.verdict, trueAssumption.kind]).toEqual(['ok', null]);
    const falseAssumption = await check(writeSumSpec('Wrong', 3));
    expect([falseAssumption.verdict, falseAssumption.kind]).toEqual(['violation', 'assume']);
    const nothing = await check(writeSpec('Nothing', 'EXTENDS Naturals\nTwo == 1 + 1', ''));
    expect([nothing.verdict, nothing.kind]).toEqual(['violation', 'empty']);
  });

  it(
    'accepts model values that only the cfg uses, and locates an error that involves them',
    { tags: 'full' },
    async () => {
      const text =
        'CONSTANT Server\nVARIABLE voted\nInit == voted = {}\n' +
        "Vote(s) == voted' = voted \\union {s}\nNext == \\E s \\in Server : Vote(s)\n" +
        'Wrong == voted = {} \\/ voted.of = 1';
      const cfg = 'CONSTANTS n1 = n1\nn2 = n2\nServer = {n1, n2}\nINIT Init\nNEXT Next\n';
      const votes = writeSpec('Votes', text, cfg);
      expect(await check(votes)).toMatchObject({ verdict: 'ok', distinct: 4 });
      const { verdict, search } = await check(writeSpec('Votes', text, `${cfg}INVARIANT Wrong`));
      expect([verdict, search.location?.line]).toEqual(['error', 7]);
    },
  );

  it(
    'warns about cfg constants that the spec lacks, which TLC ignores',
    { tags: 'full' },
    async () => {
      const text = "CONSTANT N\nVARIABLE x\nInit == x = N\nNext == x' = N";
      const cfg = 'CONSTANTS N = 1\nZork = 4\nINIT Init\nNEXT Next\n';
      expect(await check(writeSpec('Zorkless', text, cfg))).toMatchObject({
        verdict: 'ok',
        warnings: expect.arrayContaining([
          expect.stringMatching(/sets Zork, which Zorkless.tla never mentions/),
        ]),
      });
    },
  );

  it(
    'names the violated property when TLC reports only the location of one conjunct',
    { tags: 'full' },
    async () => {
      const text =
        "EXTENDS Naturals\nVARIABLE x\nInit == x = 0\nNext == x' = 1 - x\n" +
        "Grows == x = 0 /\\ [][x' > x]_x";
      const grows = writeSpec('Grows', text, 'INIT Init\nNEXT Next\nPROPERTY Grows\n');
      const { kind, property } = await check(grows);
      expect([kind, property]).toEqual(['action-property', 'Grows']);
    },
  );

  it('accepts an infix operator as a constant', async () => {
    const text =
      'EXTENDS Naturals\nCONSTANT _|_\nVARIABLE x\nPlus(a, b) == a + b\nInit == x = 5 | 4';
    const cfg = 'CONSTANT | <- Plus\nINIT Init\nNEXT Next\n';
    expect((await check(writeSpec('Infix', `${text}\nNext == x' = x`, cfg))).verdict).toBe('ok');
  });

  it('runs no class file next to a spec unless overrides are allowed', async () => {
    const files = kindsModel('SPECIFICATION Spec\nCHECK_DEADLOCK FALSE');
    expect((await check(files)).search.tlcProcess!.command.join(' ')).not.toMatch(/-cp \S*specs/);
    const allowed = await check(files, { allowOverrides: true });
    expect([allowed.verdict, allowed.search.tlcProcess!.command.join(' ')]).toEqual([
      'ok',
      expect.stringMatching(/-cp \S*\/specs:/),
    ]);
  });
});

describe('openCheckpoints', () => {
  const key = 'a'.repeat(64);

  it('requires a checkpoint to resume from, unless checkpointing is enabled', async () => {
    const checkpointFolder = join(folder, 'begun');
    await expect(
      openCheckpoints({ folder: checkpointFolder, minutes: undefined, keys: [key] }),
    ).rejects.toMatchObject({
      code: 'no-checkpoint',
    });
    const checkpoints = await openCheckpoints({
      folder: checkpointFolder,
      minutes: 5,
      keys: [key],
    });
    expect(checkpoints.flags).toEqual({ folder: checkpointFolder, minutes: 5 });
    await expect(
      openCheckpoints({ folder: checkpointFolder, minutes: 5, keys: [key] }),
    ).rejects.toMatchObject({
      code: 'busy',
    });
    await checkpoints.release();
  });

  it('resumes only from the newest checkpoint of the same search, and removes it at the end', async () => {
    const checkpointFolder = join(folder, 'made');
    const checkpoints = await openCheckpoints({
      folder: checkpointFolder,
      minutes: 5,
      keys: [key],
    });
    for (const [run, file] of [
      ['26-01-02-03-04-05', 'queue.chkpt'],
      ['26-01-02-03-04-06', 'states.st'],
    ] as const) {
      mkdirSync(join(checkpointFolder, run));
      writeFileSync(join(checkpointFolder, run, file), '');
    }
    writeFileSync(join(checkpointFolder, 'notes.txt'), 'the user’s own');
    await checkpoints.release();
    const otherSearch = { folder: checkpointFolder, minutes: undefined, keys: ['b'.repeat(64)] };
    await expect(openCheckpoints(otherSearch)).rejects.toMatchObject({ code: 'other-checkpoint' });
    const resumed = await openCheckpoints({ ...otherSearch, keys: ['newer', key] });
    expect(resumed.flags.recover).toBe(join(checkpointFolder, '26-01-02-03-04-05'));
    await resumed.onSearchEnd('ok');
    await resumed.release();
    expect(readdirSync(checkpointFolder)).toEqual(['notes.txt']);
  });
});
