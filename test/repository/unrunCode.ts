/**
 * `unrunCode.ts REPORT...` fails if a branch ran in none of these JSON reports of `verify`, unless a
 * comment or the config accepts it. CI runs the tiers `first` and `rest` with different checkers, and
 * each of them leaves the gap `unrun-code` to the other. The reports of all shards can replace a REPORT.
 */
import type { CodeCoverage } from '../../conformance/base/codeCoverage/codeCoverage.ts';
import type { Gap } from '../../conformance/base/verdict/findings.ts';
import { acceptanceKeys } from '../../conformance/base/verdict/gapPolicy.ts';
import { findConfig, loadConfig } from '../../conformance/config.ts';
import { judgeCode } from '../../conformance/project/config/codeScope.ts';
import { readWholeRun, UnusableReport } from './wholeRun.ts';

function readCoverage(path: string): CodeCoverage[] {
  const measured = readWholeRun(path).flatMap(({ code }) => code ?? []);
  if (measured.every(({ blocks }) => blocks.length === 0))
    throw new UnusableReport(`${path} measured no code`);
  return measured;
}

function readArguments(): CodeCoverage[] {
  try {
    return process.argv.slice(2).flatMap(readCoverage);
  } catch (error) {
    if (!(error instanceof UnusableReport)) throw error;
    process.stderr.write(`${error.message}.\nnext: Run .ci/run verify models code.\n`);
    process.exit(2);
  }
}

const reports = readArguments();
const { root, config } = await loadConfig(findConfig(process.cwd()));
const checks = reports.map((code) => ({ entry: root, folders: [], code }));
const isAccepted = (gap: Gap): boolean =>
  acceptanceKeys(gap).some((key) => config.gaps?.accept?.[key]);
const open = judgeCode(checks, root).gaps.filter((gap) => !isAccepted(gap));
for (const { text, next } of open) process.stdout.write(`${text}\nnext: ${next}\n`);
if (open.length === 0) process.stdout.write('Every branch ran, or has a reason.\n');
process.exitCode = open.length === 0 ? 0 : 1;
