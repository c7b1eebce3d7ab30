/**
 * Tests `bisim validate --follow`, which checks a log against a spec while the log is still being
 * written.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { exampleFiles } from '../../lockExample.ts';
import { specFiles } from '../../../../conformance/project/config/specFiles.ts';
import { followFile } from '../../../../conformance/project/recording/followLog.ts';
import { LineSplitter } from '../../../../conformance/project/recording/readRecording.ts';
import { validateReportSchema } from '../../../../conformance/results/schemas/validateReport.ts';
import { Cache } from '../../../../conformance/base/cache/cache.ts';
import {
  followTrace,
  type FollowOptions,
} from '../../../../conformance/checks/validate/followTrace.ts';
import type { ValidateOutcome } from '../../../../conformance/checks/validate/validateTraces.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava } from '../../tlcPresent.ts';
import { waitForExit, ToyProject, type CliResult } from '../../toyProject.ts';

const project = new ToyProject(
  Object.fromEntries(
    Object.entries(exampleFiles).filter(([path]) => path.startsWith('specs/Lock')),
  ),
);
afterAll(() => project.remove());
const spec = 'specs/Lock.tla';
const log = join(project.root, 'log');

// Uses the shared cache, because a new one would have to prepare the JVM again.
const run = (args: readonly string[]): Promise<CliResult> =>
  runInProcess(project, args, { BISIM_CACHE: new Cache().folder });

const jsonLines = (...all: object[]): string =>
  all.map((each) => `${JSON.stringify(each)}\n`).join('');
const header = { bisim: 'trace', version: 1, process: 'p' };
const ask = { action: 'Ask', args: { c: 'ann' } };
const grant = { action: 'Grant' };
const withTimes = (event: object, begin: number, end: number): object => ({ ...event, begin, end });

async function follow(path: string, options: FollowOptions = {}): Promise<ValidateOutcome> {
  const files = await specFiles({ spec, from: project.root });
  return followTrace({ files }, path, {
    from: project.root,
    cache: new Cache({ folder: project.cache }),
    ...options,
  });
}

/** Calls `change` once the first event of `text` has been accepted. */
function followChanging(text: string, change: () => void): Promise<ValidateOutcome> {
  writeFileSync(log, text);
  const pending = [change];
  return follow(log, { onAccepted: (events) => events > 0 && pending.pop()?.() });
}

let pipeCount = 0;
async function followPipe(content: string): Promise<ValidateOutcome> {
  const path = join(project.root, `pipe${++pipeCount}`);
  execFileSync('mkfifo', [path]);
  return (await Promise.all([follow(path), writeFile(path, content)]))[0];
}

it('LineSplitter yields the same lines wherever a chunk ends', () => {
  const bytes = Buffer.from('\ufeffé\r\n\n😀x\nrest');
  for (let splitOffset = 0; splitOffset <= bytes.length; splitOffset++) {
    const splitter = new LineSplitter('log', {});
    const split = [
      ...splitter.lines(bytes.subarray(0, splitOffset)),
      ...splitter.lines(bytes.subarray(splitOffset)),
    ];
    expect([...split, splitter.rest]).toEqual(['é', '', '😀x', 'rest']);
  }
});

it('followFile reads every rotated file to its end, even when it lags behind the writer', async () => {
  writeFileSync(log, 'a');
  const chunks: string[] = [];
  for await (const chunk of followFile(log, new AbortController().signal)) {
    const count = chunks.push(String(chunk));
    if (count === 6) break;
    if (count > 2) continue;
    renameSync(log, `${log}.${count}`);
    appendFileSync(`${log}.${count}`, '+');
    writeFileSync(log, String(count));
  }
  expect(chunks).toEqual(['a', '+', 'rotated', '1+', 'rotated', '2']);
});

describe.skipIf(!hasJava)('following a log', () => {
  it('waits for the rest of a partial line, and stops at a rejection', async () => {
    const text = jsonLines(header, ask, grant, grant);
    const outcome = await followChanging(text.slice(0, -25), () =>
      appendFileSync(log, text.slice(-25)),
    );
    expect(outcome).toMatchObject({
      verdict: 'violation',
      traces: [
        {
          matched: 2,
          notes: [],
          rejection: { event: { line: 4 }, falseGuard: { text: 'holder = Nobody' } },
        },
      ],
    });
  });

  it('keeps the state across a rotation', async () => {
    const outcome = await followChanging(jsonLines(header, ask) + JSON.stringify(grant), () => {
      renameSync(log, `${log}.old`);
      writeFileSync(log, jsonLines(ask));
    });
    expect(outcome.traces).toMatchObject([{ matched: 2, rejection: { event: { line: 1 } } }]);
  });

  it.each(['', jsonLines(header, grant, grant, grant)])(
    'is inconclusive after truncation (%#)',
    async (text) => {
      expect(
        await followChanging(jsonLines(header, ask), () => writeFileSync(log, text)),
      ).toMatchObject({ verdict: 'unknown', problems: [expect.stringContaining('truncated')] });
    },
  );

  it('is inconclusive when the time limit is reached', async () => {
    writeFileSync(log, '');
    const { verdict, problems } = await follow(log, { timeoutMs: 300 });
    expect(verdict).toBe('unknown');
    expect(problems.join()).toContain('the time limit passed');
  });

  it.each([
    ['valid events', 'ok', [ask, grant]],
    ['no events', 'unknown', []],
    ['events that constrain nothing', 'unknown', [{}]],
    ['a recorder that failed', 'unknown', [ask, { bisim: 'stopped', reason: 'disk full' }]],
    ['overlapping events that fit', 'ok', [withTimes(ask, 1, 5), withTimes(grant, 2, 6)]],
    [
      'lines that contradict their times',
      'unknown',
      [withTimes(ask, 5, 6), withTimes(grant, 1, 2)],
    ],
    ['events that fit in another order', 'unknown', [withTimes(grant, 2, 3), withTimes(ask, 1, 4)]],
    ['invalid sequential events', 'violation', [withTimes(grant, 1, 2), withTimes(ask, 3, 4)]],
  ])('through a pipe with %s gives the verdict %s', async (_, verdict, events) => {
    expect((await followPipe(jsonLines(header, ...events))).verdict).toBe(verdict);
  });

  it.each([
    ['p', 'violation'],
    ['q', 'unknown'],
  ])('with --sequential, and an overlapping event of %s, gives %s', async (process, verdict) => {
    writeFileSync(
      log,
      jsonLines(header, withTimes(grant, 2, 3), withTimes({ ...ask, process }, 1, 4)),
    );
    expect((await follow(log, { sequential: true })).verdict).toBe(verdict);
  });

  it('reports a rejection although a later line is malformed', async () => {
    expect((await followPipe(jsonLines(header, grant, { action: 7 }))).verdict).toBe('violation');
  });

  it('checks the initial state and an unterminated last line', async () => {
    const start = await followPipe(jsonLines({ ...header, state: { holder: 'bob' } }, ask));
    expect(start).toMatchObject({ verdict: 'violation', problems: [] });
    expect((await followPipe(jsonLines(header, ask, ask).trim())).verdict).toBe('violation');
  });

  it('prints a report for standard input after Ctrl-C', async () => {
    const cli = fileURLToPath(new URL('../../../../dist/conformance/cli.js', import.meta.url));
    const child = spawn(process.execPath, [cli, 'validate', spec, '-', '--json'], {
      cwd: project.root,
    });
    const result = waitForExit(child);
    child.stdin.write(jsonLines(header, { ...ask, extra: 1 }));
    while (!String(await once(child.stderr, 'data')).includes('`extra`'));
    child.kill('SIGINT');
    const { exitCode, stdout } = await result;
    expect(exitCode).toBe(130);
    expect(validateReportSchema.parse(JSON.parse(stdout))).toMatchObject({
      verdict: 'unknown',
      exitCode,
      matched: 1,
      actions: [{ action: 'Ask', matched: 1 }],
    });
  });

  it('runs the example mapping from the manual', async () => {
    const page = readFileSync(new URL('../../../../docs/bisim/logs.md', import.meta.url), 'utf8');
    const fileOf = (name: string): string =>
      page.split(`cat > ${name} <<'END'\n`)[1]!.split('END\n')[0]!;
    const command = ['validate', spec, 'server.log', '--map', 'map.ts'];
    const lines = fileOf('server.log');
    project.write({ 'server.log': lines, 'map.ts': fileOf('map.ts') });
    expect((await run(command)).stdout).toContain('server.log: ok (5 events)');
    project.write({
      'strict/Lock.tla': readFileSync(join(project.root, spec), 'utf8'),
      'strict/Lock.cfg': readFileSync(join(project.root, 'specs/Lock.cfg'), 'utf8'),
      'strict/start.log': lines.slice(0, lines.indexOf('\n') + 1),
      'strict/bisim.config.mjs': 'export default { gaps: { strict: true } };',
    });
    const strict = await run([
      'validate',
      'strict/Lock.tla',
      'strict/start.log',
      '--map',
      'map.ts',
    ]);
    expect(strict.stdout).toMatch(/^\S+: no violation found [^]*\nINCONCLUSIVE: .*\(exit 4\)\n$/);
    project.write({ 'server.log': lines.replace('ann acquired', 'bob acquired') });
    const { exitCode, stdout } = await run([...command, '--follow']);
    expect(exitCode).toBe(1);
    expect(stdout).toContain('server.log:3: Grant');
    expect((await run([...command, 'other.log', '--follow'])).exitCode).toBe(2);
  });
});
