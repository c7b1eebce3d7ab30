/** Checks an LCOV tracefile by the rules of LCOV 2, and with its `genhtml` if that is installed. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'vitest';

const version = spawnSync('genhtml', ['--version'], { encoding: 'utf8' }).stdout ?? '';
export const hasGenhtml: boolean = /version [2-9]\./.test(version);

/** `root` is where the paths in the file start. */
export function expectValidLcov(lcov: string, root: string): void {
  expect(brokenLcovRules(lcov, root)).toEqual([]);
  if (hasGenhtml) expect(genhtmlError(lcov, root)).toBeUndefined();
}

export function brokenLcovRules(lcov: string, root: string): string[] {
  const records = lcov.split('end_of_record\n').slice(0, -1);
  return records.length === 0 ? ['no record'] : records.flatMap((each) => brokenIn(each, root));
}

function brokenIn(record: string, root: string): string[] {
  const rows = (kind: string): string[][] =>
    [...record.matchAll(new RegExp(`^${kind}:(.*)`, 'gm'))].map((row) => row[1]!.split(','));
  const file = rows('SF')[0]!.join();
  const lineCount = readFileSync(resolve(root, file), 'utf8').split('\n').length;
  const broken: string[] = [];
  const check = (holds: boolean, problem: string): void => {
    if (!holds) broken.push(`${file}: ${problem}`);
  };
  const ranByLine = new Map(rows('DA').map(([line, count]) => [line!, Number(count) > 0]));
  for (const line of ranByLine.keys()) check(Number(line) <= lineCount, `no line ${line}`);
  const branches = rows('BRDA');
  for (const line of new Set(branches.map(([each]) => each!))) {
    const isTaken = branches.some((row) => row[0] === line && Number(row[3]) > 0);
    check(ranByLine.get(line) === isTaken, `line ${line} contradicts its branches`);
  }
  const ranByFunction = new Map(rows('FNDA').map(([count, name]) => [name, Number(count) > 0]));
  check(ranByFunction.size === rows('FN').length, 'functions share a name');
  for (const [line, name, ...rest] of rows('FN')) {
    check(rest.length === 0, `a comma follows ${name}`);
    check(
      ranByFunction.get(name) ? ranByLine.get(line!) === true : ranByLine.has(line!),
      `${name} contradicts its line`,
    );
  }
  const hits = {
    L: [...ranByLine.values()],
    FN: [...ranByFunction.values()],
    BR: branches.map((row) => Number(row[3]) > 0),
  };
  for (const [kind, all] of Object.entries(hits)) {
    check(Number(rows(`${kind}F`)[0]) === all.length, `wrong ${kind}F`);
    check(Number(rows(`${kind}H`)[0]) === all.filter(Boolean).length, `wrong ${kind}H`);
  }
  return broken;
}

export function genhtmlError(lcov: string, root: string): string | undefined {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-genhtml-'));
  try {
    writeFileSync(join(folder, 'lcov.info'), lcov);
    const args = ['--branch-coverage', '--output-directory', folder, join(folder, 'lcov.info')];
    const { status, stderr } = spawnSync('genhtml', args, { cwd: root, encoding: 'utf8' });
    return status === 0 ? undefined : stderr;
  } finally {
    rmSync(folder, { recursive: true });
  }
}
