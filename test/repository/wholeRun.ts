/**
 * Reads the JSON reports of one run of `verify`: either `NAME.json`, or `NAME-1-of-4.json` and the
 * other shards, as `.ci/run` names them. Paths start at the working directory.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { VerifyReport } from '../../conformance/results/schemas/verifyReport.ts';

export class UnusableReport extends Error {
  override readonly name = 'UnusableReport';
}

/** Only `.ci/run --full` checks it. */
const deferredModel = 'MCOverlap-Failover';

interface ReportFile {
  readonly path: string;
  readonly shard?: string;
}

/** Throws unless the reports have passed, are up to date, and together have every check of the run. */
export function readWholeRun(path: string): VerifyReport[] {
  const files = expectedFiles(path);
  const reports = files.map(readPass);
  const code = reports.flatMap((report) => report.code?.blocks ?? []).map(({ file }) => file);
  const inputs = [...new Set(code), ...planInputs()];
  for (const file of files) requireNewer(file.path, inputs);
  return reports;
}

function expectedFiles(path: string): ReportFile[] {
  const folder = dirname(path);
  const stem = basename(path, '.json');
  const counts = (existsSync(folder) ? readdirSync(folder) : []).flatMap((name) => {
    const match = /^(.*)-\d+-of-([1-9]\d*)\.json$/.exec(name);
    return match?.[1] === stem ? Number(match[2]) : [];
  });
  const [count] = counts;
  if (count === undefined) return [{ path }];
  if (existsSync(path) || counts.some((other) => other !== count))
    throw new UnusableReport(`${folder} has reports of ${stem} with different numbers of shards`);
  return Array.from({ length: count }, (_, index) => ({
    path: join(folder, `${stem}-${index + 1}-of-${count}.json`),
    shard: `${index + 1}/${count}`,
  }));
}

function readPass({ path, shard }: ReportFile): VerifyReport {
  if (!existsSync(path)) throw new UnusableReport(`${path} is missing`);
  const report = JSON.parse(readFileSync(path, 'utf8')) as VerifyReport;
  if (report.verdict !== 'ok') throw new UnusableReport(`${path} is not a pass`);
  const unchosen = report.skipped.filter(({ cause }) => cause === 'only' || cause === 'except');
  if (report.shard !== shard || unchosen.some(({ what }) => what !== deferredModel))
    throw new UnusableReport(`${path} is the report of another selection of checks`);
  return report;
}

/** Shards from before and after a change to these may together omit a check. */
function planInputs(): string[] {
  const files = ['specs', 'conformance/suites/verify'].flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
  );
  return ['bisim.config.ts', ...files.filter((path) => /\.(tla|cfg|json|ts)$/.test(path))];
}

function requireNewer(path: string, inputs: readonly string[]): void {
  const writtenMs = statSync(path).mtimeMs;
  const changed = inputs.find((file) => !existsSync(file) || statSync(file).mtimeMs > writtenMs);
  if (changed !== undefined) throw new UnusableReport(`${path} is older than ${changed}`);
}
