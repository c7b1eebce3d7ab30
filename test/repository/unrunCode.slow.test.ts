/** Tests unrunCode.ts, which judges the code coverage of several runs of `verify` together. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

const root = join(import.meta.dirname, '../..');

/** Writes a report in which a function of `file` ran, and possibly its only branch. */
function report(file: string, ran: boolean): string {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-unrun-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const body = { file, id: '1:1()', line: 1, endLine: 1, text: '', ran: true };
  const blocks = [body, { ...body, id: '1:9', parent: body.id, ran }];
  const code = { blocks, files: { [file]: 'source' }, unmeasured: [] };
  const path = join(folder, 'verify.json');
  writeFileSync(path, JSON.stringify({ verdict: 'ok', code, skipped: [] }));
  return path;
}

const judge = (...reports: string[]) =>
  spawnSync(
    process.execPath,
    ['node_modules/jiti/lib/jiti-cli.mjs', 'test/repository/unrunCode.ts', ...reports],
    { cwd: root, encoding: 'utf8' },
  );

const file = 'src/protocol/wal.ts';

it('passes a branch that ran in one report, or that the config accepts', () => {
  const accepted = report('src/storage/fileFormat.ts', false);
  expect(judge(report(file, true), report(file, false), accepted).status).toBe(0);
});

it('fails on a branch of the protocol that ran in no report', () => {
  const { status, stdout } = judge(report(file, false), report(file, false));
  expect(status).toBe(1);
  expect(stdout).toContain(`${file}:1:9`);
});

it('rejects a report that is missing, or older than the code', () => {
  const stale = report(file, true);
  utimesSync(stale, 0, 0);
  expect([judge(stale).status, judge(`${stale}.missing`).status]).toEqual([2, 2]);
});
