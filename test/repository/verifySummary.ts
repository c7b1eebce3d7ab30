/**
 * `verifySummary.ts REPORT` fails unless the summary that `npm run verify` printed for this JSON
 * report fits one screen, has a row for each of the three protocols, and has no warning.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { VerifyReport } from '../../conformance/report/schemas/verifyReport.ts';
import { formatVerifyReport } from '../toolkit/report/verifyTerminal.ts';

const report = JSON.parse(readFileSync(process.argv[2]!, 'utf8')) as VerifyReport;
const text = formatVerifyReport(report, { htmlFile: 'reports/verify.html' });
const lines = text.trimEnd().split('\n');
const [, ...rows] = text.split('\n\n')[1]!.split('\n');

assert.ok(lines.length <= 24, `The summary has more than 24 lines:\n${text}`);
for (const line of lines) assert.ok(line.length <= 100, `More than 100 columns:\n${line}`);
assert.deepEqual(
  rows.map((row) => row.split('  ')[0]),
  ['Paxos with log replicas', 'Leader failover', 'Admission control'],
);
assert.match(text, /checked for linearizability/);
assert.doesNotMatch(text, /warning/i);
process.stdout.write('The summary of verify fits one screen, and has no warning.\n');
