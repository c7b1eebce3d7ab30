/**
 * Tests a distributed search by TLC's server and workers, including a worker that is killed midway.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { reportedCheck, type ReportedCheck } from '../../reportedCheck.ts';
import {
  distributedSearch,
  reconstructCounterexample,
} from '../../../../conformance/checks/modelCheck/distributedSearch.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { planRepeat, runDistributed } from '../../../../conformance/tla/tlc/distributed.ts';
import { TlcReader } from '../../../../conformance/tla/tlc/outputParser.ts';
import type { TlcResult } from '../../../../conformance/tla/tlc/result.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';

let folder: string;
let savedTmpdir: string | undefined;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-distributed-'));
  writeFileSync(
    join(folder, 'Cube.tla'),
    `---- MODULE Cube ----
EXTENDS Naturals
CONSTANT N
ASSUME N < 100
VARIABLES a, b, c
vars == <<a, b, c>>
Init == a = 0 /\\ b = 0 /\\ c = 0
A == a < N /\\ a' = a + 1 /\\ UNCHANGED <<b, c>>
B == b < N /\\ b' = b + 1 /\\ UNCHANGED <<a, c>>
C == c < N /\\ c' = c + 1 /\\ UNCHANGED <<a, b>>
Next == A \\/ B \\/ C
Spec == Init /\\ [][Next]_vars
NearInv == a < 2
EndInv == a + b + c < 3 * N
Live == []<>(a = 0)
====
`,
  );
  if (hasJava) await testJar();
  savedTmpdir = process.env['TMPDIR'];
  process.env['TMPDIR'] = join(folder);
});
afterAll(() => {
  if (savedTmpdir === undefined) delete process.env['TMPDIR'];
  else process.env['TMPDIR'] = savedTmpdir;
  rmSync(folder, { recursive: true, force: true });
});

function search(
  cfgText: string,
  onProgress: (text: string) => void = () => {},
): Promise<ReportedCheck> {
  const cfg = join(folder, 'Cube.cfg');
  writeFileSync(cfg, `SPECIFICATION Spec\n${cfgText}\n`);
  return reportedCheck(
    { module: join(folder, 'Cube.tla'), cfg, libraryPaths: [] },
    {
      // A search may have to start three times.
      timeoutMs: 180_000,
      memoryMb: 900,
      coverage: false,
      run: distributedSearch({ workers: 2, onStatus: onProgress }),
    },
  );
}

/** The result of a run that produced no output. */
const emptyResult: TlcResult = {
  ...new TlcReader().finish(0),
  jar: '',
  seconds: 0,
  exitCode: 0,
  command: [],
  traceFiles: [],
};

/** Process ids of this test's servers or workers. */
function pidsOf(javaClass: 'TLCServer' | 'TLCWorker'): number[] {
  const lines = execFileSync('ps', ['-eo', 'pid,args'], { encoding: 'utf8' }).split('\n');
  return lines
    .filter(
      (line) => line.includes(` tlc2.tool.distributed.${javaClass} `) && line.includes(folder),
    )
    .map((line) => Number.parseInt(line, 10));
}

function listenAddressesOf(pid: number): string[] {
  const lines = execFileSync('ss', ['-Hltnp'], { encoding: 'utf8' }).split('\n');
  return lines
    .filter((line) => line.includes(`pid=${pid},`))
    .map((line) => line.split(/\s+/)[3]!.replace(/^\[::ffff:|\]?:\d+$/g, ''));
}

describe('a failure of the server', () => {
  const failure = (message: string, seconds = 15): TlcResult => ({
    ...emptyResult,
    verdict: 'error',
    kind: 'evaluation',
    message,
    seconds,
  });
  const race = 'Cannot read the array length because "this.states" is null';

  it.each([
    ['a race in a short search', failure(race), 2, false, 1],
    ['a race in a long search', failure(race, 600), 2, false, 2],
    ['a race with remote workers', failure(race), 0, false, 0],
    ['any error after a worker died', failure('lost'), 2, true, 2],
    ['an error of the model', failure('division by zero'), 2, false, undefined],
  ])('decides the workers of a further search: %s', (_, result, workers, hasWorkerDied, next) => {
    expect(planRepeat(result, { workers, hasWorkerDied })?.workers).toBe(next);
  });
});

describe.skipIf(!hasJava)('a distributed search', { timeout: 240_000 }, () => {
  it('finds every state although one of two workers is killed', { tags: 'full' }, async () => {
    let killedPid = 0;
    const messages: string[] = [];
    const result = await search('CONSTANT N = 24\nCHECK_DEADLOCK FALSE', (text) => {
      messages.push(text);
      const [firstWorkerPid] = pidsOf('TLCWorker');
      if (killedPid > 0 || firstWorkerPid === undefined || !text.startsWith('Registration')) return;
      killedPid = firstWorkerPid;
      process.kill(firstWorkerPid, 'SIGKILL');
    });
    expect(killedPid).toBeGreaterThan(0);
    expect(messages.join('\n')).toMatch(/died.*another takes its place/);
    expect([result.verdict, result.distinct], JSON.stringify(result)).toEqual(['ok', 25 ** 3]);
    expect([pidsOf('TLCWorker'), readdirSync(folder).sort()]).toEqual([
      [],
      ['Cube.cfg', 'Cube.tla'],
    ]);
  });

  it('searches again if the server fails after a worker was killed', { tags: 'full' }, async () => {
    const killed: string[] = [];
    const kill = (javaClass: 'TLCServer' | 'TLCWorker'): void => {
      if (killed.includes(javaClass)) return;
      killed.push(javaClass);
      for (const pid of pidsOf(javaClass)) process.kill(pid, 'SIGKILL');
    };
    const result = await search('CONSTANT N = 24\nCHECK_DEADLOCK FALSE', (text) => {
      if (text.startsWith('Registration')) kill('TLCWorker');
      if (text.includes('another takes its place')) kill('TLCServer');
    });
    expect(killed).toEqual(['TLCWorker', 'TLCServer']);
    expect([result.verdict, result.distinct], JSON.stringify(result)).toEqual(['ok', 25 ** 3]);
  });

  it.skipIf(spawnSync('ss', ['-V']).status !== 0)('listens only on loopback', async () => {
    const stop = new AbortController();
    const addresses = { TLCServer: new Set<string>(), TLCWorker: new Set<string>() };
    const onStatus = (text: string): void => {
      if (!text.startsWith('Registration')) return;
      for (const name of ['TLCServer', 'TLCWorker'] as const)
        addresses[name] = new Set(pidsOf(name).flatMap(listenAddressesOf));
      stop.abort();
    };
    const model = {
      module: join(folder, 'Cube.tla'),
      cfg: 'SPECIFICATION Spec\nCONSTANT N = 99\n',
    };
    const limits = { timeoutMs: 180_000, memoryMb: 512, signal: stop.signal };
    await runDistributed({ ...model, ...limits }, { workers: 1, onStatus });
    expect(addresses.TLCServer).toEqual(new Set(['127.0.0.1']));
    expect(addresses.TLCWorker).toEqual(new Set(['127.0.0.1']));
  });

  // TLC's server shows only the last two states, so bisim searches for the path to them.
  it('names the violated property and shows the behaviour from its initial state', async () => {
    const messages: string[] = [];
    const result = await search('CONSTANT N = 5\nINVARIANT NearInv', (text) => messages.push(text));
    expect(messages.at(-1)).toMatch(
      /^found a violation; searching for its full trace, 60 s at most/,
    );
    expect([result.verdict, result.kind, result.property]).toEqual([
      'violation',
      'invariant',
      'NearInv',
    ]);
    expect(result.trace.map(({ action, state }) => [action, state['a']])).toEqual([
      ['Init', '0'],
      ['A', '1'],
      ['A', '2'],
    ]);
  });

  it('names the violated property even if finding the full trace takes too long', async () => {
    const cfgText = 'SPECIFICATION Spec\nCONSTANT N = 99\nINVARIANT EndInv\n';
    const state = { b: '99', c: '99' };
    const serverResult: TlcResult = {
      ...emptyResult,
      verdict: 'violation',
      message: 'said by the server',
      trace: [{ state: { a: '98', ...state } }, { action: 'A', state: { a: '99', ...state } }],
    };
    const result = await reconstructCounterexample(serverResult, parseCfg(cfgText), {
      module: join(folder, 'Cube.tla'),
      cfg: cfgText,
      timeoutMs: 60_000,
      memoryMb: 256,
      fullTraceTimeoutMs: 1_000,
    });
    expect([result.kind, result.property, result.message]).toEqual([
      'invariant',
      'EndInv',
      expect.stringMatching(/EndInv is violated[^]*the end of a behaviour/),
    ]);
    expect(result.trace?.map(({ action, state: { a } }) => [action, a])).toEqual([
      ['(the steps before are not known)', '98'],
      ['A', '99'],
    ]);
  });

  it('checks ASSUME locally and refuses PROPERTIES, both of which the server ignores', async () => {
    expect((await search('CONSTANT N = 100')).kind).toBe('assume');
    await expect(search('CONSTANT N = 2\nPROPERTY Live')).rejects.toMatchObject({
      code: 'distributed-properties',
    });
  });
});
