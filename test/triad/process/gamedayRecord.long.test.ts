/** Runs `triad gameday --record` on real processes, then tampers with its recordings. */
import { execa } from 'execa';
import { appendFileSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { withRecordedChecks } from '../../../src/main/gamedayRecording.ts';
import { reportText } from '../../../src/services/gameday/report.ts';
import type { Report } from '../../../src/services/gameday/report.ts';
import { hasJava } from '../../toolkit/tlcPresent.ts';
import { main } from './endpointProcess.ts';

const root = mkdtempSync(join(tmpdir(), 'triad-gameday-record-'));
afterAll(() => rmSync(root, { recursive: true }));

const gameday = (flags: string) =>
  execa(process.execPath, [main, 'gameday', ...flags.split(' ')], { reject: false, cwd: root });

it.skipIf(!hasJava)(
  'checks histories and traces across a split and a crash',
  { timeout: 900_000 },
  async () => {
    const result = await gameday(
      '--record --data day --nodes 3 --clients 3 --rounds 1 --seed 1 --json',
    );
    expect(result.exitCode, result.stderr + result.stdout).toBe(0);
    const report = JSON.parse(result.stdout) as Report;
    const { folder, checks } = report.recorded!;
    expect(checks).toMatchObject([
      { check: 'histories', verdict: 'ok' },
      { check: 'traces', verdict: 'ok' },
    ]);
    expect(report.traffic.registers!.unknownOutcomes).toBeGreaterThan(0);
    expect(checks[1]!.groups).toContainEqual(
      expect.objectContaining({ parent: expect.any(Number) as number }),
    );
    expect(reportText(report)).toMatch(
      /linearizable\n +checked: \d+ calls on 5 keys.*not checked: range reads/s,
    );

    const secondRun = await gameday('--record --data day');
    expect([secondRun.exitCode, secondRun.stderr]).toEqual([
      2,
      expect.stringContaining('from its first start'),
    ]);

    // Without its traces, a game day whose other checks pass is inconclusive.
    const { signal } = new AbortController();
    const traces = readdirSync(folder).filter((name) => name.endsWith('.ndjson'));
    for (const name of traces) rmSync(join(folder, name));
    expect((await withRecordedChecks(report, folder, signal)).verdict).toBe('inconclusive');

    // Append a read of a value that was never written, which makes the history fail.
    const time = Number(process.hrtime.bigint() / 1_000n);
    const impossibleRead = [
      { type: 'invoke', process: 'late', op: 'get', key: 'a', time },
      { type: 'return', process: 'late', status: 'ok', result: 'never written', time: time + 1 },
    ];
    appendFileSync(
      join(folder, 'history.jsonl'),
      impossibleRead.map((line) => `${JSON.stringify(line)}\n`).join(''),
    );
    const failedReport = await withRecordedChecks(report, folder, signal);
    expect(failedReport).toMatchObject({ verdict: 'failed', violations: 1 });
    expect(reportText(failedReport)).toMatch(
      /FAILED +Client histories are linearizable\n.*never written/,
    );
  },
);

it.skipIf(!hasJava)('refuses to record into a folder that is not empty', async () => {
  appendFileSync(join(root, 'notes.txt'), '');
  const { exitCode, stderr } = await gameday('--record . --data new');
  expect([exitCode, existsSync(join(root, 'new'))]).toEqual([2, false]);
  expect(stderr).toContain('is not empty');
});
