// Prints CI's final summary line: `tally.js REPORT... PASSED_STAGES FAILED_STAGES` adds up Vitest's reports.
// A file that failed without a failed test (because its import or a hook threw) counts as one
// failure, and so does each report that is missing, unreadable or contains no tests.
// The failures are listed above that line, because a CI service may keep only the end of a log.
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';

const listedFailuresMax = 12;
const listedFilesMax = 10;
const messageLengthMax = 600;

/** Describes each failed test of a file, or the file itself if none of its tests failed. */
function failuresOf(file) {
  const tests = (file.assertionResults ?? []).filter((test) => test.status === 'failed');
  const describe = (title, message = '') =>
    `FAILED ${title}\n${message.slice(0, messageLengthMax)}`.trimEnd();
  if (tests.length === 0)
    return file.status === 'failed' ? [describe(file.name, file.message)] : [];
  return tests.map((test) => describe(`${file.name}: ${test.fullName}`, test.failureMessages?.[0]));
}

/** Counts the tests in a report. If the whole report counts as a failure, `problem` says why. */
export function tally(text) {
  let report;
  try {
    report = JSON.parse(text);
  } catch {
    return {
      passed: 0,
      failed: 1,
      skipped: 0,
      deferred: 0,
      failures: [],
      problem: 'the test report cannot be read',
    };
  }
  const files = Array.isArray(report?.testResults) ? report.testResults : [];
  let passed = 0;
  let skipped = 0;
  let deferred = 0;
  for (const file of files) {
    const tests = file.assertionResults ?? [];
    passed += tests.filter(({ status }) => status === 'passed').length;
    const unrun = tests.filter(({ status }) => status !== 'passed' && status !== 'failed');
    skipped += unrun.length;
    deferred += unrun.filter(({ tags }) => tags?.includes('full')).length;
  }
  const failures = files.flatMap(failuresOf);
  const failed = failures.length;
  const problem = passed + failed === 0 ? 'no test ran' : undefined;
  return {
    passed,
    failed: failed + (problem ? 1 : 0),
    skipped,
    deferred,
    failures,
    problem,
    files,
  };
}

/** Formats the summary line, which mentions skipped tests only if there are any. */
export function closingLine({ passed, failed, skipped }) {
  const line = `${passed} passed, ${failed} failed`;
  return skipped > 0 ? `${line}, ${skipped} skipped` : line;
}

/** Lists the test files that took longest, which is where to start when CI grows. */
function slowestText(files) {
  const lines = files
    .map(({ name, startTime, endTime }) => ({ name, seconds: (endTime - startTime) / 1000 }))
    .filter(({ seconds }) => seconds > 0)
    .sort((a, b) => b.seconds - a.seconds)
    .slice(0, listedFilesMax)
    .map(({ name, seconds }) => `${seconds.toFixed(0).padStart(5)} s  ${relative('.', name)}\n`);
  return lines.length === 0 ? '' : `\nSlowest test files:\n${lines.join('')}`;
}

function read(path) {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

if (process.argv[1]?.endsWith('tally.js')) {
  const [passed, failed] = process.argv.slice(-2).map(Number);
  const counts = { passed, failed, skipped: 0, deferred: 0 };
  const reports = process.argv.slice(2, -2).map((path) => ({ path, ...tally(read(path)) }));
  process.stdout.write(slowestText(reports.flatMap(({ files = [] }) => files)));
  for (const { path, problem, failures, ...added } of reports) {
    for (const failure of failures.slice(0, listedFailuresMax))
      process.stdout.write(`${failure}\n`);
    if (problem) process.stdout.write(`${path}: ${problem}\n`);
    for (const key of Object.keys(counts)) counts[key] += added[key];
  }
  if (counts.deferred > 0)
    process.stdout.write(`\nSkipped tests that only .ci/run --full selects: ${counts.deferred}\n`);
  process.stdout.write(`\n${closingLine(counts)}\n`);
  process.exitCode = counts.failed > 0 ? 1 : 0;
}
