// `unrunCode.js REPORT...` fails if a branch ran in none of these JSON reports of `verify`, unless a
// comment or the config accepts it. CI runs the tiers `first` and `rest` with different checkers, and
// each of them leaves the gap `unrun-code` to the other.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { acceptanceKeys } from '../dist/conformance/base/verdict/gapPolicy.js';
import { findConfig, loadConfig } from '../dist/conformance/config.js';
import { judgeCode } from '../dist/conformance/project/config/codeScope.js';

function reject(path, problem) {
  process.stderr.write(`${path} ${problem}.\nnext: Run .ci/run verify models code.\n`);
  process.exit(2);
}

function readCoverage(path) {
  if (!existsSync(path)) reject(path, 'is missing');
  const { verdict, code } = JSON.parse(readFileSync(path, 'utf8'));
  if (verdict !== 'ok' || !code?.blocks.length) reject(path, 'is not a pass that measured code');
  const isNewer = (file) => !existsSync(file) || statSync(file).mtimeMs > statSync(path).mtimeMs;
  const changed = code.blocks.find(({ file }) => isNewer(file));
  if (changed) reject(path, `is older than ${changed.file}`);
  return code;
}

const reports = process.argv.slice(2).map(readCoverage);
const { root, config } = await loadConfig(findConfig(process.cwd()));
const checks = reports.map((code) => ({ entry: root, folders: [], code }));
const isAccepted = (gap) => acceptanceKeys(gap).some((key) => config.gaps?.accept?.[key]);
const open = judgeCode(checks, root).gaps.filter((gap) => !isAccepted(gap));
for (const { text, next } of open) process.stdout.write(`${text}\nnext: ${next}\n`);
if (open.length === 0) process.stdout.write('Every branch ran, or has a reason.\n');
process.exitCode = open.length === 0 ? 0 : 1;
