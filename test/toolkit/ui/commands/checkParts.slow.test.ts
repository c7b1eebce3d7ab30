/**
 * Tests the parts of bisim check that need no Java: progress, estimates, flags, exit codes, TLC's
 * output and the watchdog.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  createChecksProgress,
  formatElapsed,
  formatEstimate,
  progressText,
  type ProgressSample,
} from '../../../../conformance/ui/commands/check/checkProgress.ts';
import {
  failureFindings,
  passedClaims,
} from '../../../../conformance/checks/modelCheck/modelFindings.ts';
import { nextStep } from '../../../../conformance/results/model/nextStep.ts';
import { parseCfg } from '../../../../conformance/tla/spec/cfg.ts';
import { conclude } from '../../../../conformance/base/verdict/conclude.ts';
import { requireHost } from '../../../../conformance/ui/commands/check/runWorker.ts';
import { parseSimulate, parseWorkers } from '../../../../conformance/ui/commands/options.ts';
import { FrameReader } from '../../../../conformance/tla/tlc/frames.ts';
import { TlcReader } from '../../../../conformance/tla/tlc/outputParser.ts';
import type { TlcOutput } from '../../../../conformance/tla/tlc/result.ts';
import { watch } from '../../../../conformance/tla/tlc/watchdog.ts';

/** A progress report at `at` seconds into the search, with this many states on the queue. */
const sample = (
  at: number,
  queue: number,
  overrides: Partial<ProgressSample> = {},
): ProgressSample => ({
  phase: 'search',
  depth: 9,
  generated: at * 1000,
  distinct: at * 100,
  at,
  queue,
  ...overrides,
});

describe('the time estimate', () => {
  it.each([
    [[], ''],
    [[sample(60, 100)], ''],
    [[sample(60, 400), sample(120, 400)], 'about 3 min left'],
    [[sample(60, 400), sample(120, 3_400)], 'about 7 min left'],
    [[sample(60, 400), sample(120, 6_400)], ''],
    [[sample(60, 400), sample(120, 400, { checksLiveness: true })], ''],
  ])('of %j is: %s', (samples, text) => {
    expect(formatEstimate(samples, 29_600)).toBe(text);
  });

  it('is not shown unless the number of states is known, although the queue shrinks', () => {
    expect(progressText([sample(60, 400), sample(120, 300)], 130)).toBe(
      'TLC, depth 9, 12,000 distinct states, 1,000 states/s, 300 on the queue, 2 min',
    );
    expect(progressText([sample(60, 4, { phase: 'liveness' })], 61)).toContain('checking liveness');
    expect([formatElapsed(5), formatElapsed(500), formatElapsed(50_000)]).toEqual([
      '5 s',
      '8 min',
      '13.9 h',
    ]);
  });

  it('is printed on its own line when the output is not a terminal', () => {
    const lines: string[] = [];
    const sink = { write: (text: string) => lines.push(text) };
    const progress = createChecksProgress({ sink, environment: {}, total: 1, now: () => 0 });
    const run = progress.start('M');
    run.report(sample(1, 5));
    run.end('ok');
    progress.end();
    expect(lines.join('')).toMatch(/^M: TLC, depth 9, .*\n\[1\/1\] M: ok\n$/);
  });
});

describe('the progress of a check', () => {
  const engine = { checker: 'engine' } as const;

  /** The lines for reports that arrive ten seconds apart. A number is the engine's final count. */
  function linesFor(...events: (ProgressSample | number)[]): string[] {
    const lines: string[] = [];
    const sink = { write: (text: string) => lines.push(text.trim()) };
    let nowMs = 0;
    const run = createChecksProgress({ sink, environment: {}, total: 1, now: () => nowMs }).start(
      'M',
    );
    for (const event of events) {
      nowMs += 10_000;
      if (typeof event === 'number') run.handOver(event);
      else run.report(event);
    }
    return lines;
  }

  it('takes no rate or estimate from the samples of another checker or search', () => {
    const lines = linesFor(
      sample(80, 9, engine),
      sample(90, 8, engine),
      sample(95, 5),
      sample(2, 3),
    );
    expect(lines.map((line) => /^M: (\w+),/.exec(line)?.[1])).toEqual([
      'engine',
      'engine',
      'TLC',
      'TLC',
    ]);
    expect(lines.map((line) => /states\/s|left/.test(line))).toEqual([false, true, false, false]);
  });

  it('keeps the rate when TLC repeats its counts before it checks liveness', () => {
    const lines = linesFor(sample(10, 5), sample(20, 7), sample(20, 7, { phase: 'liveness' }));
    expect(lines.at(-1)).toContain('1,000 states/s, 7 on the queue, checking liveness');
  });

  it('measures TLC against the states that the engine found', () => {
    expect(linesFor(sample(80, 9, engine), 9_000, sample(10, 5), sample(20, 7)).at(-1)).toBe(
      'M: TLC, depth 9, 2,000 of the engine’s 9,000 distinct states, 1,000 states/s, 7 on the queue, about 70 s left, 40 s',
    );
  });
});

describe('flags', () => {
  it('parses simulation settings', () => {
    expect(parseSimulate('num=5,seed=9')).toEqual({ num: 5, depth: 100, seed: 9 });
    for (const invalid of ['num=0', 'num=x', 'deep=3', 'seed=99999999999', 'num']) {
      expect(() => parseSimulate(invalid)).toThrow();
    }
  });

  it('parses workers and hosts, and rejects anything that Java could mistake for an option', () => {
    expect([parseWorkers('auto'), parseWorkers('8')]).toEqual(['auto', 8]);
    expect(() => parseWorkers('-1')).toThrow();
    expect([requireHost('build-3.lan'), requireHost('::1')]).toEqual(['build-3.lan', '::1']);
    for (const invalid of ['-Dx=y', '', 'a b', 'a;b']) expect(() => requireHost(invalid)).toThrow();
  });
});

describe('exit codes', () => {
  it.each([
    ['violation', 'invariant', 1],
    ['violation', 'empty', 1],
    ['error', 'parse', 2],
    ['error', 'evaluation', 2],
    ['error', 'crash', 3],
    ['unknown', 'disk', 3],
    ['unknown', 'memory', 4],
    ['unknown', 'timeout', 4],
    ['unknown', 'interrupted', 130],
  ] as const)('the verdict %s of kind %s exits with %d', (verdict, kind, exitCode) => {
    const cfg = parseCfg('INIT Init NEXT Next');
    const findings = failureFindings(
      { verdict, kind, further: [] },
      passedClaims('M', cfg, 1),
      cfg,
    );
    expect(conclude(findings).exitCode).toBe(exitCode);
  });
});

it('explains how to specify the behaviour if the cfg does not', () => {
  const message = 'The configuration file did not specify the next state predicate.';
  expect(nextStep('config', message)).toContain('INIT Init and NEXT Next');
});

/** Parses TLC output that consists of these messages, framed as TLC frames them. */
function parseMessages(
  messages: readonly [code: number, severity: number, text: string][],
): TlcOutput {
  const reader = new TlcReader();
  const frames = new FrameReader((event) => reader.handleEvent(event));
  for (const [code, severity, text] of messages) {
    const frame = `@!@!@STARTMSG ${code}:${severity} @!@!@\n${text}\n@!@!@ENDMSG ${code} @!@!@\n`;
    frames.push(Buffer.from(frame));
  }
  frames.end();
  return reader.finish(0);
}

describe('parsing TLC output', () => {
  it('keeps the first counterexample of each property, and counts the others', () => {
    const violated = (name: string, x: number): [number, number, string][] => [
      [2110, 1, `Invariant ${name} is violated.`],
      [2121, 1, 'The behavior up to this point is:'],
      [2217, 4, `1: <Initial predicate>\nx = ${x}\n`],
    ];
    const parsed = parseMessages([...violated('A', 1), ...violated('B', 2), ...violated('A', 3)]);
    expect(parsed).toMatchObject({ property: 'A', violations: 3, trace: [{ state: { x: '1' } }] });
    expect(parsed.further).toMatchObject([{ property: 'B', trace: [{ state: { x: '2' } }] }]);
  });

  it('reads coverage by expression, and the last count of each', () => {
    const locationText = 'line 7, col 6 to line 7, col 10 of module K';
    const { expressions } = parseMessages([
      [2221, 0, `  ${locationText}: 1`],
      [2202, 0, 'End of statistics.'],
      [2201, 0, 'The coverage statistics at 2026-11-21 07:13:32'],
      [2775, 0, `  ${locationText}: 1,018:36`],
      [2221, 0, `  |${locationText}: 2`],
      [2202, 0, 'End of statistics.'],
    ]);
    const location = { file: 'K.tla', line: 7, column: 6 };
    expect(expressions).toEqual([
      { location, depth: 0, count: 1018 },
      { location, depth: 1, count: 2 },
    ]);
  });

  it('treats a finished server as successful only if its queue is empty', () => {
    const stats = (queueLength: number): [number, number, string] => [
      2199,
      0,
      `75 states generated, 27 distinct states found, ${queueLength} states left on queue.`,
    ];
    expect(parseMessages([stats(0), [2211, 0, 'vm, work completed. Thank you!']]).verdict).toBe(
      'ok',
    );
    expect(parseMessages([stats(3), [2211, 0, 'vm, work completed. Thank you!']]).verdict).toBe(
      'error',
    );
    expect(parseMessages([stats(0)]).verdict).toBe('error');
  });

  it('strips the Java stack trace from an error', () => {
    const { message } = parseMessages([
      [1000, 1, 'It was a StackOverflowError\n\tat tlc2.Tool(Tool.java:1)'],
    ]);
    expect(message).toBe('It was a StackOverflowError');
  });
});

describe.skipIf(process.platform === 'win32')('the watchdog', () => {
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'bisim-watch-'));
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  const module = new URL('../../../../dist/conformance/tla/tlc/watchdog.js', import.meta.url).href;
  /**
   * A stand-in for bisim. It starts a child in its own process group, registers it with the
   * watchdog, prints its pid and waits.
   */
  const script = `import { spawn } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { watch } from '${module}';
mkdirSync(process.argv[1]);
const child = spawn('sleep', ['60'], { detached: true, stdio: 'ignore' });
watch(child.pid, process.argv[1]);
console.log(child.pid);
setInterval(() => {}, 1000);`;

  it('kills the process group and removes the folder after bisim is killed', async () => {
    const runFolder = join(folder, 'run');
    const bisim = spawn(process.execPath, ['--input-type=module', '-e', script, runFolder]);
    const [chunk] = (await once(bisim.stdout, 'data')) as [Buffer];
    const pid = Number(chunk.toString());
    bisim.kill('SIGKILL');
    const isAlive = (): boolean => {
      try {
        return process.kill(pid, 0);
      } catch {
        return false;
      }
    };
    await expect.poll(() => readdirSync(folder), { timeout: 10_000 }).toEqual([]);
    await expect.poll(isAlive, { timeout: 10_000 }).toBe(false);
  });

  it('does nothing if the run ends normally', async () => {
    const child = spawn('sleep', ['60'], { detached: true, stdio: 'ignore' });
    const runFolder = mkdtempSync(join(folder, 'kept-'));
    watch(child.pid, runFolder)();
    expect([child.exitCode, readdirSync(folder).length]).toEqual([null, 1]);
    child.kill('SIGKILL');
    await once(child, 'exit');
  });
});
