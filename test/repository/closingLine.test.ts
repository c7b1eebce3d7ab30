/**
 * Tests .ci/tally.js, which prints the last line of a CI run: what counts as passed or failed, even
 * if no test could run.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';

const tallyScript = fileURLToPath(new URL('../../.ci/tally.js', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'bisim-tally-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Runs the script on one file for each report. An undefined report is a missing file. */
function spawnTally(reports: readonly (string | undefined)[], failedCommands: number) {
  const paths = reports.map((report, index) => {
    const path = join(folder, `report${index}.json`);
    rmSync(path, { force: true });
    if (report !== undefined) writeFileSync(path, report);
    return path;
  });
  return spawnSync(process.execPath, [tallyScript, ...paths, '0', String(failedCommands)]);
}

/** Returns the script's last line and its exit code. */
function runTally(...args: Parameters<typeof spawnTally>): [string, number | null] {
  const result = spawnTally(...args);
  return [result.stdout.toString().trimEnd().split('\n').at(-1) ?? '', result.status];
}

/** The entry of a Vitest JSON report for one test file: its status, and those of its tests. */
const fileResult = (status: string, ...tests: string[]) => ({
  status,
  assertionResults: tests.map((testStatus) => ({ status: testStatus })),
});
const report = (...testResults: object[]): string => JSON.stringify({ testResults });

describe('the summary line', () => {
  for (const [title, text, failedCommands, line, code] of [
    ['counts tests', report(fileResult('passed', 'passed', 'passed')), 0, '2 passed, 0 failed', 0],
    [
      'counts skipped tests',
      report(fileResult('passed', 'passed', 'pending')),
      0,
      '1 passed, 0 failed, 1 skipped',
      0,
    ],
    [
      'counts failed tests',
      report(fileResult('failed', 'passed', 'failed')),
      1,
      '1 passed, 2 failed',
      1,
    ],
    [
      'counts a file that failed to import',
      report(fileResult('failed'), fileResult('passed', 'passed')),
      1,
      '1 passed, 2 failed',
      1,
    ],
    [
      'counts a hook that failed',
      report(fileResult('failed', 'passed')),
      0,
      '1 passed, 1 failed',
      1,
    ],
    ['counts failed commands', report(fileResult('passed', 'passed')), 2, '1 passed, 2 failed', 1],
    ['fails if no test ran', report(), 0, '0 passed, 1 failed', 1],
    [
      'fails if all tests were skipped',
      report(fileResult('passed', 'skipped')),
      0,
      '0 passed, 1 failed, 1 skipped',
      1,
    ],
    ['fails without a report', undefined, 1, '0 passed, 2 failed', 1],
    ['fails on a truncated report', '{"testResults":[', 0, '0 passed, 1 failed', 1],
  ] as const) {
    it(title, () => {
      expect(runTally([text], failedCommands)).toEqual([line, code]);
    });
  }

  const first = report(fileResult('passed', 'passed', 'skipped'));

  it('adds up the reports of several runs', () => {
    const rest = report(fileResult('failed', 'passed', 'passed', 'failed'));
    expect(runTally([first, rest], 1)).toEqual(['3 passed, 2 failed, 1 skipped', 1]);
  });

  it('names each failed test and file, with its error', () => {
    const test = { status: 'failed', fullName: 'adds', failureMessages: ['expected 1 to be 2'] };
    const files = [
      { name: 'a.test.ts', status: 'failed', assertionResults: [test] },
      { name: 'b.test.ts', status: 'failed', message: 'no such module' },
    ];
    expect(spawnTally([report(...files)], 1).stdout.toString()).toContain(
      'FAILED a.test.ts: adds\nexpected 1 to be 2\nFAILED b.test.ts\nno such module\n',
    );
  });

  it('says how many of the skipped tests belong to the full run', () => {
    const assertionResults = [
      { status: 'passed', tags: ['full'] },
      { status: 'skipped', tags: ['full'] },
      { status: 'skipped', tags: [] },
    ];
    expect(spawnTally([report({ assertionResults })], 0).stdout.toString()).toContain(
      '--full selects: 1\n\n1 passed, 0 failed, 2 skipped\n',
    );
  });

  it('lists the slowest files first', () => {
    const files = [1, 3].map((n) => ({ name: `${n}.test.ts`, startTime: 0, endTime: n * 1_000 }));
    expect(spawnTally([report(...files)], 0).stdout.toString()).toMatch(
      /3 s  3.test.ts\n +1 s  1.test.ts/,
    );
  });

  it('fails if one of several runs left no report, or ran no test', () => {
    expect(runTally([first, undefined], 0)).toEqual(['1 passed, 1 failed, 1 skipped', 1]);
    expect(runTally([report(), first], 0)).toEqual(['1 passed, 1 failed, 1 skipped', 1]);
  });
});
