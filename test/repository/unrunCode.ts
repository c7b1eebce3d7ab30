/**
 * `unrunCode.ts REPORT...` fails if a branch ran in none of these JSON reports of `verify`, unless a
 * comment or the config accepts it. CI runs the tiers `first` and `rest` with different checkers, and
 * each of them leaves the gap `unrun-code` to the other.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import type { CodeCoverage } from '../../conformance/base/codeCoverage/codeCoverage.ts';
import type { Gap } from '../../conformance/base/verdict/findings.ts';
import { acceptanceKeys } from '../../conformance/base/verdict/gapPolicy.ts';
import { findConfig, loadConfig } from '../../conformance/config.ts';
import { judgeCode } from '../../conformance/project/config/codeScope.ts';
import type { VerifyReport } from '../../conformance/report/schemas/verifyReport.ts';

function reject(path: string, problem: string): never {
  process.stderr.write(`${path} ${problem}.\nnext: Run .ci/run verify models code.\n`);
  process.exit(2);
}

function readCoverage(path: string): CodeCoverage {
  if (!existsSync(path)) reject(path, 'is missing');
  const { verdict, code } = JSON.parse(readFileSync(path, 'utf8')) as VerifyReport;
  if (verdict !== 'ok' || !code?.blocks.length) reject(path, 'is not a pass that measured code');
  const writtenMs = statSync(path).mtimeMs;
  const changed = code.blocks.find(
    ({ file }) => !existsSync(file) || statSync(file).mtimeMs > writtenMs,
  );
  if (changed) reject(path, `is older than ${changed.file}`);
  return code;
}

const reports = process.argv.slice(2).map(readCoverage);
const { root, config } = await loadConfig(findConfig(process.cwd()));
const checks = reports.map((code) => ({ entry: root, folders: [], code }));
const isAccepted = (gap: Gap): boolean =>
  acceptanceKeys(gap).some((key) => config.gaps?.accept?.[key]);
const open = judgeCode(checks, root).gaps.filter((gap) => !isAccepted(gap));
for (const { text, next } of open) process.stdout.write(`${text}\nnext: ${next}\n`);
if (open.length === 0) process.stdout.write('Every branch ran, or has a reason.\n');
process.exitCode = open.length === 0 ? 0 : 1;
