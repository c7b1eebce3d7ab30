import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { findJava } from '../../../../conformance/tla/tlc/java.ts';
import type { TlcResult } from '../../../../conformance/tla/tlc/result.ts';
import { runTlc, type TlcOptions } from '../../../../conformance/tla/tlc/run.ts';
import { hasJava, testJar, specs } from '../../tlcPresent.ts';

// `tiny` tunes the JVM for short runs.
const limits = { timeoutMs: 60_000, memoryMb: 256, tiny: true };
/** Runs Kinds.tla, which can produce every kind of violation. */
const runKinds = (cfg: string, options: Partial<TlcOptions> = {}): Promise<TlcResult> =>
  runTlc({
    ...limits,
    module: join(specs, 'Kinds.tla'),
    cfg: `CONSTANT Limit = 3\n${cfg}\n`,
    ...options,
  });
/** Runs Endless.tla, whose state space is infinite. */
const runEndless = (next: string, options: Partial<TlcOptions> = {}): Promise<TlcResult> =>
  runTlc({
    ...limits,
    module: join(specs, 'Endless.tla'),
    cfg: `INIT Init\nNEXT ${next}\n`,
    ...options,
  });

let folder: string;
let originalTmpdir: string | undefined;

/**
 * TLC runs stage their files under TMPDIR. Each test gets its own, so that leftover files can be
 * detected.
 */
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'bisim-run-'));
  originalTmpdir = process.env['TMPDIR'];
  process.env['TMPDIR'] = folder;
});
afterEach(async () => {
  if (originalTmpdir === undefined) delete process.env['TMPDIR'];
  else process.env['TMPDIR'] = originalTmpdir;
  await rm(folder, { recursive: true, force: true });
});

/** Returns the TLC processes whose command line contains this test's folder. */
async function tlcProcesses(): Promise<string[]> {
  const { stdout } = await promisify(execFile)('ps', ['-eo', 'args']);
  return stdout.split('\n').filter((line) => line.includes(folder) && line.includes('tlc2.TLC'));
}

async function expectNothingLeft(): Promise<void> {
  expect(await readdir(folder)).toEqual([]);
  expect(await tlcProcesses()).toEqual([]);
}

async function countBytes(stream: AsyncIterable<Uint8Array>): Promise<number> {
  let bytes = 0;
  for await (const chunk of stream) bytes += chunk.length;
  return bytes;
}

describe.skipIf(!hasJava)('runTlc', () => {
  beforeAll(testJar);

  it(
    'checks a model, streams its graph, and leaves no files or processes',
    { tags: 'full' },
    async () => {
      let bytes = 0;
      const dump = async (stream: AsyncIterable<Uint8Array>): Promise<void> => {
        bytes = await countBytes(stream);
      };
      const result = await runKinds('SPECIFICATION Spec\nCHECK_DEADLOCK FALSE', {
        coverage: true,
        dump,
      });
      expect(result).toMatchObject({
        verdict: 'ok',
        distinct: 7,
        generated: 8,
        initial: 1,
        queue: 0,
      });
      expect(result.coverage.map(({ action }) => action)).toContain('Increase');
      expect(bytes).toBeGreaterThan(500);
      const commandLine = result.command.join(' ');
      expect(commandLine).toMatch(/ -Xmx256m /);
      // Each run needs its own folders, or concurrent runs would unpack TLC's modules over each
      // other.
      for (const flag of ['-Djava.io.tmpdir=', '-metadir ']) {
        expect(commandLine.split(flag)[1]?.startsWith(join(folder, 'bisim-tlc-'))).toBe(true);
      }
      await expectNothingLeft();
    },
  );

  it.each([
    [
      'an invariant violation',
      'SPECIFICATION Spec\nINVARIANT BelowInv',
      { kind: 'invariant', property: 'BelowInv' },
      4,
    ],
    [
      'an invariant violation in the initial state',
      'SPECIFICATION Spec\nINVARIANT PositiveInv',
      { kind: 'invariant', property: 'PositiveInv' },
      1,
    ],
    [
      'an action property violation',
      'SPECIFICATION Spec\nPROPERTY UpProp',
      { kind: 'action-property', property: 'UpProp' },
      5,
    ],
    [
      'a liveness violation with a cycle',
      'SPECIFICATION Spec\nPROPERTY ReachProp',
      { kind: 'liveness', lasso: 5 },
      7,
    ],
    [
      'a liveness violation with stuttering',
      'SPECIFICATION StopSpec\nPROPERTY ReachProp\nCHECK_DEADLOCK FALSE',
      { kind: 'liveness', lasso: 'stuttering' },
      3,
    ],
    ['deadlock', 'SPECIFICATION StopSpec', { kind: 'deadlock' }, 3],
    ['a failed Assert', 'INIT Init\nNEXT Boom', { kind: 'assert' }, 3],
  ])('finds %s', { tags: 'full' }, async (_what, cfg, expected, steps) => {
    const result = await runKinds(cfg);
    expect(result).toMatchObject({ verdict: 'violation', ...expected });
    expect(result.trace).toHaveLength(steps);
    expect(result.trace?.[0]?.state['x']).toBe('0');
  });

  it(
    'finds a false ASSUME, and an expression that cannot be evaluated',
    { tags: 'full' },
    async () => {
      const cfg = 'CONSTANT Limit = 12\nSPECIFICATION Spec\n';
      const assume = await runKinds('', { cfg });
      expect(assume).toMatchObject({
        verdict: 'violation',
        kind: 'assume',
        location: { file: 'Kinds.tla', line: 10 },
      });
      const evaluation = await runKinds('INIT Init\nNEXT Evaluate');
      expect(evaluation).toMatchObject({
        verdict: 'error',
        kind: 'evaluation',
        location: { file: 'Kinds.tla', line: 27 },
      });
    },
  );

  it(
    'reports what is wrong with a cfg, even if TLC cannot parse it',
    { tags: 'full' },
    async () => {
      expect(await runKinds('', { cfg: 'SPECIFICATION Spec\n' })).toMatchObject({
        verdict: 'error',
        kind: 'config',
        message: expect.stringContaining('Limit'),
      });
      const unparsable = await runKinds('ZORK 3 = =');
      expect(unparsable).toMatchObject({
        verdict: 'error',
        kind: 'config',
        message: expect.stringContaining('configuration file at line 2'),
      });
    },
  );

  it('returns what the spec prints', { tags: 'full' }, async () => {
    const result = await runKinds('INIT Init\nNEXT Shout\nCHECK_DEADLOCK FALSE');
    expect(result.prints).toEqual(['<<"shout", 0>>', '<<"shout", 1>>']);
  });

  it(
    "finds and removes TLC's files in a temporary folder with special characters in its name",
    { tags: 'full' },
    async () => {
      const temporary = join(folder, `a,b; c:d=e%f#g'é`);
      await mkdir(temporary);
      process.env['TMPDIR'] = temporary;
      const mode = { simulate: { num: 2, depth: 3, seed: 1, traces: true } };
      const result = await runKinds('SPECIFICATION Spec', { mode });
      expect(result).toMatchObject({ verdict: 'ok', traceFiles: { length: 2 } });
      expect(await readdir(temporary)).toEqual([]);
      expect(await readdir(folder)).toHaveLength(1);
    },
  );

  it('parses counts correctly when Java has a different locale', { tags: 'full' }, async () => {
    const { path } = await findJava();
    const home = join(folder, 'home', 'bin');
    await mkdir(home, { recursive: true });
    const java = `#!/bin/sh\nexec '${path}' -Duser.language=de -Duser.country=DE "$@"\n`;
    await writeFile(join(home, 'java'), java, { mode: 0o755 });
    const before = process.env['JAVA_HOME'];
    process.env['JAVA_HOME'] = join(folder, 'home');
    try {
      const module = join(folder, 'home', 'Many.tla');
      const lines = ['EXTENDS Naturals', 'VARIABLE x', 'Init == x \\in 1..2000', "Next == x' = x"];
      await writeFile(module, `---- MODULE Many ----\n${lines.join('\n')}\n====\n`);
      const distinctCounts: number[] = [];
      const result = await runTlc({
        ...limits,
        module,
        cfg: 'INIT Init\nNEXT Next\n',
        onProgress: ({ distinct }) => distinctCounts.push(distinct),
      });
      expect(result.command[0]).toBe(join(home, 'java'));
      expect([result.distinct, distinctCounts.at(-1)]).toEqual([2_000, 2_000]);
    } finally {
      if (before === undefined) delete process.env['JAVA_HOME'];
      else process.env['JAVA_HOME'] = before;
      await rm(join(folder, 'home'), { recursive: true });
    }
  });

  it(
    'has the count of a simulation that is interrupted in its first minute',
    { tags: 'full' },
    async () => {
      const interrupt = new AbortController();
      const result = await runKinds('SPECIFICATION Spec', {
        mode: { simulate: { num: 2_000_000_000, depth: 4, seed: 1 } },
        timeoutMs: 59_000,
        signal: interrupt.signal,
        onProgress: ({ generated }) => {
          if (generated > 100) interrupt.abort();
        },
      });
      expect(result.verdict).toBe('unknown');
      expect(result.generated).toBeGreaterThan(100);
    },
  );

  it('returns each behaviour of a simulation', { tags: 'full' }, async () => {
    const mode = { simulate: { num: 3, depth: 4, seed: 1, traces: true } };
    const result = await runKinds('SPECIFICATION Spec', { mode });
    expect(result.verdict).toBe('ok');
    expect(result.traceFiles.map(({ name }) => name)).toEqual([
      'trace_0_0',
      'trace_0_1',
      'trace_0_2',
    ]);
    expect(Buffer.from(result.traceFiles[0]!.bytes).toString()).toContain('STATE_4');
  });

  it('does not stage class files or other files that are next to the spec', async () => {
    const specFolder = join(folder, 'spec');
    await mkdir(specFolder);
    const module = join(specFolder, 'Look.tla');
    await writeFile(
      module,
      '---- MODULE Look ----\nVARIABLE x\nInit == x = TRUE\nNext == UNCHANGED x\n====\n',
    );
    await writeFile(join(specFolder, 'Look.class'), 'evil');
    let staged: string[] = [];
    const dump = async (stream: AsyncIterable<Uint8Array>): Promise<void> => {
      const run = (await readdir(folder)).find((name) => name.startsWith('bisim-tlc-'));
      staged = await readdir(join(folder, run ?? '', 'specs'));
      await countBytes(stream);
    };
    await runTlc({ ...limits, module, cfg: 'INIT Init\nNEXT Next\n', dump });
    expect(staged.sort()).toEqual(['Look.cfg', 'Look.tla']);
  });

  it('stops a run that exceeds its timeout', async () => {
    const result = await runEndless('Next', { timeoutMs: 500 });
    expect(result).toMatchObject({ verdict: 'unknown', kind: 'timeout' });
    await expectNothingLeft();
  });

  it('reports when TLC runs out of memory', async () => {
    const result = await runEndless('Grow', { memoryMb: 32 });
    expect(result).toMatchObject({
      verdict: 'unknown',
      kind: 'memory',
      message: expect.stringContaining('32 MB'),
    });
    await expectNothingLeft();
  });

  it('stops when aborted', async () => {
    const abort = new AbortController();
    const dump = async (stream: AsyncIterable<Uint8Array>): Promise<void> => {
      for await (const _chunk of stream) abort.abort();
    };
    const result = await runEndless('Next', { dump, signal: abort.signal });
    expect(result).toMatchObject({ verdict: 'unknown', kind: 'interrupted' });
    await expectNothingLeft();
  });

  it('does not start if it was already aborted', async () => {
    const result = await runEndless('Next', { signal: AbortSignal.abort() });
    expect(result.kind).toBe('interrupted');
    await expectNothingLeft();
  });

  it('stops TLC and rethrows the error if the graph reader fails', async () => {
    const dump = async (stream: AsyncIterable<Uint8Array>): Promise<void> => {
      for await (const _chunk of stream) throw new Error('the reader failed');
    };
    await expect(runEndless('Next', { dump })).rejects.toThrow('the reader failed');
    await expectNothingLeft();
  });

  it('does not wait for a graph that TLC never started to write', async () => {
    let bytes = -1;
    const dump = async (stream: AsyncIterable<Uint8Array>): Promise<void> => {
      bytes = await countBytes(stream);
    };
    // Java itself refuses a heap of one megabyte.
    const result = await runKinds('INIT Init\nNEXT Next', { dump, memoryMb: 1 });
    expect(result).toMatchObject({ verdict: 'unknown', kind: 'memory' });
    expect(bytes).toBe(0);
  });

  it('kills its JVM on Ctrl-C, and leaves no files or processes', async () => {
    const script = join(folder, 'script.mjs');
    const run = new URL('../../../../dist/conformance/tla/tlc/run.js', import.meta.url).href;
    await writeFile(
      script,
      `import { runTlc } from '${run}';
await runTlc({
  module: '${join(specs, 'Endless.tla')}', cfg: 'INIT Init\\nNEXT Next\\n', timeoutMs: 60_000, memoryMb: 256,
  dump: async (stream) => { for await (const _ of stream) console.log('running'); },
});
`,
    );
    const child = spawn(process.execPath, [script], {
      env: { ...process.env, TMPDIR: folder },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await once(child.stdout, 'data');
    child.kill('SIGINT');
    const [code, signal] = await once(child, 'exit');
    expect([code, signal]).toEqual([null, 'SIGINT']);
    // The script killed its JVM but did not wait for it to exit, so poll.
    await expect.poll(tlcProcesses, { timeout: 20_000 }).toEqual([]);
    expect((await readdir(folder)).filter((name) => name.startsWith('bisim-'))).toEqual([]);
  });
});
