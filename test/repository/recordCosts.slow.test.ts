/** Runs a copy of `.ci/recordCosts.js` in a repository of empty test files. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

const before = { 'test/cheaper': 50, 'test/failed': 50, 'test/unrun': 50, 'test/deleted': 50 };

function record(...reports: string[]): { status: number | null; costs: unknown } {
  const cwd = mkdtempSync(join(tmpdir(), 'bisim-costs-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const write = (path: string, value: object): void =>
    writeFileSync(join(cwd, path), JSON.stringify(value));
  const result = (name: string, status: string, endTime: number): object => ({
    name: `/another/test/clone/test/${name}`,
    status,
    startTime: 0,
    endTime,
  });
  cpSync(join(import.meta.dirname, '../../.ci'), join(cwd, '.ci'), { recursive: true });
  mkdirSync(join(cwd, 'test'));
  for (const name of ['cheaper', 'failed', 'unrun', 'added']) write(`test/${name}`, {});
  write('package.json', { type: 'module' });
  write('.ci/costs.json', before);
  write('report.json', {
    testResults: [
      result('cheaper', 'passed', 900),
      result('failed', 'failed', 9_000),
      result('added', 'passed', 20_200),
    ],
  });
  const { status } = spawnSync(process.execPath, ['.ci/recordCosts.js', ...reports], { cwd });
  return { status, costs: JSON.parse(readFileSync(join(cwd, '.ci/costs.json'), 'utf8')) };
}

it('records the files that passed, and drops those that are cheap or deleted', () => {
  const costs = { 'test/added': 20, 'test/failed': 50, 'test/unrun': 50 };
  expect(record('report.json')).toEqual({ status: 0, costs });
});

it('changes nothing if an argument is not a report', () => {
  expect(record('report.json', 'package.json')).toEqual({ status: 2, costs: before });
});
