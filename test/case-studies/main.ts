/** `npm run case-studies`: installs the libraries, then runs each replay and each plain script. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { type Check, checks } from './checks.ts';
import { npmFolder } from './studies.ts';

const usage = `Usage: npm run case-studies -- [--seeds N] [NAME...]

Replays third-party libraries against their specs with seeds 1 to N (default: 1), and runs the
scripts that show their bugs without Bisim. Also replays a job queue with planted races. A NAME, such
as opossum, p-queue@9.3.5 or job-queue@correct, selects the checks whose names contain it.
Exits with 1 if an outcome is not the expected one.`;

function exitWithUsage(reason: string): never {
  console.error(`${reason}\n\n${usage}`);
  process.exit(2);
}

function parseCommandLine(): { seeds: number; selected: readonly Check[] } {
  const options = { seeds: { type: 'string' }, help: { type: 'boolean', short: 'h' } } as const;
  const { values, positionals: names } = parseArgs({ options, allowPositionals: true });
  if (values.help === true) {
    console.log(usage);
    process.exit(0);
  }
  const { seeds = '1' } = values;
  if (!/^[1-9]\d*$/.test(seeds)) throw new Error(`--seeds must be a positive integer: ${seeds}`);
  const unmatchedName = names.find((name) => !checks.some((check) => check.name.includes(name)));
  if (unmatchedName !== undefined) {
    const libraries = [...new Set(checks.map(({ name }) => name.split('@')[0]!))].sort();
    throw new Error(
      `No check matches "${unmatchedName}". The libraries are ${libraries.join(', ')}.`,
    );
  }
  const isSelected = (check: Check): boolean => names.some((name) => check.name.includes(name));
  return { seeds: Number(seeds), selected: names.length > 0 ? checks.filter(isSelected) : checks };
}

/**
 * Installs the libraries if necessary, and type-checks the bindings. The root build cannot do that,
 * because it does not have the libraries.
 */
async function installAndTypeCheck(): Promise<void> {
  const modifiedMs = (file: string): number =>
    statSync(join(npmFolder, file), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const run = execa({ cwd: npmFolder, stdio: 'inherit' });
  if (modifiedMs('node_modules/.package-lock.json') < modifiedMs('package-lock.json'))
    await run('npm', ['ci', '--no-audit', '--no-fund']);
  await run(process.execPath, ['../../../node_modules/typescript7/bin/tsc']);
}

async function runAndReport(check: Check, seeds: number): Promise<'passed' | 'failed' | 'skipped'> {
  const skipReason = check.skipReason?.();
  if (skipReason !== undefined) {
    console.log(`skip  ${check.name}: ${skipReason}`);
    return 'skipped';
  }
  const runs = check.isSeeded ? seeds : 1;
  const failures: string[] = [];
  for (let seed = 1; seed <= runs; seed += 1) {
    const failure = await check.run(seed).catch((error: Error) => error.message);
    if (failure !== undefined) failures.push(failure);
  }
  const tally = check.isSeeded ? ` (${runs - failures.length} of ${runs} seeds)` : '';
  const label = failures.length === 0 ? 'ok  ' : 'FAIL';
  console.log(`${label}  ${check.name} ${check.expectation}${tally}`);
  for (const failure of failures) console.log(failure.replace(/^/gm, '        '));
  return failures.length === 0 ? 'passed' : 'failed';
}

let request: ReturnType<typeof parseCommandLine>;
try {
  request = parseCommandLine();
} catch (error) {
  exitWithUsage((error as Error).message);
}
if (request.selected.some(({ needsLibraries }) => needsLibraries))
  await installAndTypeCheck().catch((error: Error) => {
    console.error(error.message);
    process.exit(1);
  });
const totals = { passed: 0, failed: 0, skipped: 0 };
for (const check of request.selected) totals[await runAndReport(check, request.seeds)] += 1;
console.log(`${totals.passed} passed, ${totals.failed} failed, ${totals.skipped} skipped`);
process.exitCode = totals.failed === 0 ? 0 : 1;
