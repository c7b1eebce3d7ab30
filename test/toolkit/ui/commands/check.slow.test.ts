/** Tests bisim check, simulate, graph and fetch through the command line. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readItf, writeItf } from '../../../../conformance/tla/graph/traces/itf.ts';
import {
  readNdjsonTrace,
  readNdjsonTraces,
} from '../../../../conformance/tla/graph/traces/ndjsonTrace.ts';
import { decodeGraph } from '../../../../conformance/tla/graph/saved/savedGraph.ts';
import { runCheck } from '../../../../conformance/ui/commands/check/runCheck.ts';
import type { CheckFlags } from '../../../../conformance/ui/commands/check.ts';
import {
  requireGraphFormat,
  writeGraphFile,
} from '../../../../conformance/ui/commands/check/graphFile.ts';
import { parseSimulate, parseWorkers } from '../../../../conformance/ui/commands/options.ts';
import {
  checkReportSchema,
  type CheckReport,
} from '../../../../conformance/results/schemas/checkReport.ts';
import { fetchReportSchema } from '../../../../conformance/results/schemas/fetchReport.ts';
import { graphReportSchema } from '../../../../conformance/results/schemas/graphReport.ts';
import { simulateReportSchema } from '../../../../conformance/results/schemas/simulateReport.ts';
import { UsageError } from '../../../../conformance/base/errors/usageError.ts';
import { hasJava, testJar, specs } from '../../tlcPresent.ts';
import { waitForExit, assertBuildIsFresh, ToyProject, type CliResult } from '../../toyProject.ts';
import { runInProcess } from '../../runInProcess.ts';

const endlessSpec = readFileSync(join(specs, 'Endless.tla'), 'utf8');

let toy: ToyProject;
const jarEnvironment: NodeJS.ProcessEnv = {};
beforeAll(async () => {
  assertBuildIsFresh();
  toy = new ToyProject({
    'specs/Bad.cfg':
      'SPECIFICATION Spec\nCONSTANTS Clients = {"c1", "c2"}\nINVARIANT NeverInv\nCHECK_DEADLOCK TRUE\n',
    'specs/MCBad.tla':
      '---- MODULE MCBad ----\nEXTENDS Register\nNeverInv == value = "none"\n====\n',
    'specs/Endless.tla': endlessSpec,
    'specs/Endless.cfg': 'INIT Init\nNEXT Next\n',
    '-x.cfg': 'INIT Init\nNEXT Next\n',
  });
  if (hasJava) jarEnvironment['TLA2TOOLS_JAR'] = (await testJar()).path;
});
afterAll(() => toy.remove());

const run = (...args: string[]): Promise<CliResult> => runInProcess(toy, args, jarEnvironment);
/** For the tests of what a process leaves behind. */
const runProcess = (...args: string[]): Promise<CliResult> => toy.run(args, jarEnvironment);
const model = 'specs/MCBad.tla';
const passingCfg = 'specs/MCRegister.cfg';

/** Lists this project's TLC processes and their watchdog shells. */
async function processesLeft(): Promise<readonly string[]> {
  const { stdout } = await promisify(execFile)('ps', ['-eo', 'args']);
  const projectLines = stdout.split('\n').filter((line) => line.includes(toy.root));
  return projectLines.filter((line) => /tlc2|bisim-watchdog/.test(line));
}

/** Checks that a run has left no temporary files or processes. */
async function expectNothingLeft(): Promise<void> {
  expect(readdirSync(toy.temporary)).toEqual([]);
  // The watchdog exits only after it learns that the run is over, so poll.
  await expect.poll(processesLeft, { timeout: 20_000 }).toEqual([]);
}

describe.skipIf(!hasJava)('bisim check', () => {
  it(
    'prints one JSON object for several cfgs, with the worst result at the top level and every run listed',
    { tags: 'full' },
    async () => {
      const { exitCode, stdout } = await runProcess(
        'check',
        model,
        '--config',
        passingCfg,
        '--config',
        'specs/Bad.cfg',
        '--json',
        '--save',
        'kept',
        '--reporter',
        'html=both.html',
      );
      const report = checkReportSchema.parse(JSON.parse(stdout));
      expect(exitCode).toBe(1);
      expect(report).toMatchObject({
        verdict: 'violation',
        kind: 'invariant',
        property: 'NeverInv',
      });
      expect(readFileSync(join(toy.root, 'both.html'), 'utf8')).toContain(
        'States, summed over models',
      );
      expect(report.trace.map(({ action }) => action)).toEqual(['Init', 'Invoke', 'Apply']);
      expect(report.trace[2]).toMatchObject({ args: ['"c1"'], state: { value: '"c1"' } });
      expect(report.runs?.map((entry) => [entry.verdict, entry.distinct])).toEqual([
        ['ok', 22],
        ['violation', expect.any(Number)],
      ]);
      expect(existsSync(report.jar)).toBe(true);
      await expectNothingLeft();
      expect(report.saved).toEqual(['kept/Bad-NeverInv.itf.json', 'kept/Bad-NeverInv.ndjson']);
      expect(report.runs?.[0]?.saved).toEqual([]);
      const [itf, lines] = report.saved!.map((path) => readFileSync(join(toy.root, path), 'utf8'));
      expect(writeItf(readNdjsonTrace(lines!))).toBe(writeItf(readItf(itf!)));
      // The code can follow the counterexample, so the fault lies in the model.
      const replay = await run(
        'replay',
        'test/register.ts',
        '--trace',
        report.saved![0]!,
        '--json',
      );
      expect([replay.exitCode, replay.stderr]).toEqual([0, '']);
      expect(JSON.parse(replay.stdout)).toMatchObject({ verdict: 'ok' });
    },
  );

  it('takes a verdict from the cache, unless --no-cache is given', { tags: 'full' }, async () => {
    const cached = async (...extraFlags: string[]): Promise<boolean> => {
      const { stdout } = await run('check', model, '--config', passingCfg, '--json', ...extraFlags);
      return (JSON.parse(stdout) as CheckReport).cached;
    };
    expect([await cached(), await cached(), await cached('--no-cache')]).toEqual([
      expect.any(Boolean),
      true,
      false,
    ]);
  });

  it('leaves no JVM running after a SIGKILL', { tags: 'full' }, async () => {
    const child = toy.start(['check', 'specs/Endless.tla', '--no-cache'], jarEnvironment);
    const exited = waitForExit(child);
    // The first progress report comes seconds into the search, so the JVM is running by then.
    await once(child.stderr!, 'data');
    child.kill('SIGKILL');
    await exited;
    await expect.poll(() => readdirSync(toy.temporary), { timeout: 20_000 }).toEqual([]);
    await expectNothingLeft();
  });

  it(
    'accepts a cfg whose name begins with a dash, and stops at the timeout',
    { tags: 'full' },
    async () => {
      const args = ['check', 'specs/Endless.tla', '--config', './-x.cfg', '--timeout', '1'];
      expect((await runProcess(...args)).exitCode).toBe(4);
      await expectNothingLeft();
    },
  );
});

describe.skipIf(!hasJava)('bisim graph', () => {
  it('writes all states and edges in every format', async () => {
    const flags = ['--config', passingCfg, '--out', 'graph.bisim', '--json'];
    const { exitCode, stdout } = await run('graph', model, ...flags);
    const { summary } = graphReportSchema.parse(JSON.parse(stdout));
    expect([exitCode, summary?.states, summary?.edges]).toEqual([0, 22, 44]);
    const graph = decodeGraph(readFileSync(join(toy.root, 'graph.bisim')));
    const exportAs = async (format: string): Promise<string> => {
      const path = join(toy.root, `graph.${format}`);
      await writeGraphFile(path, graph, '');
      return readFileSync(path, 'utf8');
    };
    const dot = await exportAs('dot');
    expect([dot.match(/^ {2}\d+ \[/gm)?.length, dot.match(/ -> /g)?.length]).toEqual([22, 44]);
    const json = JSON.parse(await exportAs('json')) as { states: unknown[]; edges: unknown[] };
    expect([json.states.length, json.edges.length]).toEqual([22, 44]);
    const lines = (await exportAs('ndjson')).trim().split('\n');
    const edges = lines.filter((line) => 'from' in (JSON.parse(line) as object));
    expect([lines.length - edges.length, edges.length]).toEqual([22, 44]);
  });
});

describe.skipIf(!hasJava)('bisim simulate', () => {
  it(
    'gives the same behaviours for the same seed, as files and as lines',
    { tags: 'full' },
    async () => {
      const flags = ['--num', '3', '--depth', '5', '--seed', '7'];
      const files = await run(
        'simulate',
        model,
        '--config',
        passingCfg,
        ...flags,
        '--out',
        'one',
        '--json',
      );
      const report = simulateReportSchema.parse(JSON.parse(files.stdout));
      expect([files.exitCode, report.behaviours, report.files.length]).toEqual([0, 3, 3]);
      const savedTraces = report.files.map((path) =>
        readItf(readFileSync(join(toy.root, path), 'utf8')),
      );
      const { stdout } = await run('simulate', model, '--config', passingCfg, ...flags);
      expect(readNdjsonTraces(stdout).map((trace) => writeItf(trace))).toEqual(
        savedTraces.map((trace) => writeItf(trace)),
      );
      for (const { length, named } of savedTraces) {
        expect([length, named.every((step) => step !== undefined)]).toEqual([5, true]);
      }
    },
  );
});

describe('bisim fetch', () => {
  it.skipIf(!hasJava)('names the jar, its hash and its source', async () => {
    const { exitCode, stdout } = await run('fetch', '--json');
    const report = fetchReportSchema.parse(JSON.parse(stdout));
    expect([exitCode, report.source, report.sha256.length]).toEqual([0, 'environment', 64]);
  });
});

/** badInput.slow.test.ts has the cases that apply to every command that takes a file. */
describe('incompatible flags', () => {
  const check = (flags: Partial<CheckFlags>): Promise<unknown> =>
    runCheck(
      model,
      { config: [passingCfg], continue: false, allowOverrides: false, cache: false, ...flags },
      {
        signal: new AbortController().signal,
        cwd: toy.root,
        environment: {},
        progress: { write: () => true },
      },
    );
  const simulate = { num: 1, depth: 1, seed: 1 };

  it.each<Partial<CheckFlags>>([
    { dfid: 3, simulate },
    { dfid: 3, workers: 2 },
    { recover: 'made', simulate },
    { recover: 'made', config: [passingCfg, passingCfg] },
    { distributed: 0 },
    { distributed: 2, workers: 2 },
    { distributed: 2, config: [passingCfg, passingCfg] },
    { distributed: 2, host: '-Dx=y' },
  ])('are refused: %j', async (flags) => {
    await expect(check(flags)).rejects.toBeInstanceOf(UsageError);
  });

  it.each([
    () => parseSimulate('nums=1'),
    () => parseSimulate('num=many'),
    () => parseWorkers('0'),
    () => requireGraphFormat('graph.zip'),
  ])('%s is refused', (parse) => {
    expect(parse).toThrow(UsageError);
  });

  it('refuses a checkpoint folder that is a file', async () => {
    writeFileSync(join(toy.root, 'file'), '');
    const result = check({ checkpoint: 1, recover: 'file' });
    await expect(result).rejects.toMatchObject({ code: 'no-folder' });
  });
});
