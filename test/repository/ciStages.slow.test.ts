/** Runs a copy of `.ci/run` with a stand-in for npm, which records its arguments and fails on request. */
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

const root = join(import.meta.dirname, '../..');
const report = JSON.stringify({ testResults: [{ assertionResults: [{ status: 'passed' }] }] });

/** It reports one passed test in the file that it is given. */
const npmScript = (failing: string): string => `#!/bin/sh
[ "$1" = run ] && shift
echo "$*" >>calls
[ "$1" = '${failing}' ] && exit 1
for word; do
  case $word in *json=*) echo '${report}' >"\${word#*=}" ;; esac
done`;

function runCi(args: readonly string[], failing = '', oldReports: readonly string[] = []) {
  const folder = mkdtempSync(join(tmpdir(), 'bisim ci-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(join(root, '.ci'), join(folder, '.ci'), { recursive: true });
  for (const name of ['bin', 'reports', 'node_modules']) mkdirSync(join(folder, name));
  const files = {
    'package.json': '{"type":"module"}',
    'package-lock.json': '',
    'node_modules/.package-lock.json': '',
    calls: '',
    'bin/apt-get': '#!/bin/sh\n',
    'bin/npm': npmScript(failing),
    ...Object.fromEntries(oldReports.map((name) => [`reports/${name}`, report])),
  };
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(folder, name), text, { mode: 0o755 });
  utimesSync(join(folder, 'package-lock.json'), 0, 0);
  const env = { ...process.env, PATH: join(folder, 'bin') + delimiter + process.env['PATH'] };
  const { status, stdout, stderr } = spawnSync('bash', [join(folder, '.ci/run'), ...args], {
    env,
    encoding: 'utf8',
  });
  const commands = readFileSync(join(folder, 'calls'), 'utf8').split('\n').filter(Boolean);
  return {
    status,
    stdout,
    stderr,
    commands,
    calls: commands.map((command) => command.split(' ')[0]).join(' '),
    reports: readdirSync(join(folder, 'reports')).sort(),
    lastLine: stdout.trimEnd().split('\n').at(-1),
  };
}

const allCalls =
  'ci lint verify test test:package test:toolkit test:store verify:rest verify:rest verify:code';

it('installs, lints, and then runs every other stage', () => {
  expect(runCi([])).toMatchObject({ status: 0, calls: allCalls, lastLine: '13 passed, 0 failed' });
});

it('selects every tag with --full, and says how to continue that run', () => {
  const { commands, stdout } = runCi(['--full', 'test', 'store'], 'test:store');
  const withEveryTag = expect.stringContaining(' --tags-filter full || !full ');
  expect(commands).toEqual([withEveryTag, withEveryTag]);
  expect(stdout).toContain('To continue: .ci/run --full store\n');
});

it('runs every model with --full', () => {
  expect(runCi(['--full', 'models']).commands).toEqual([
    'verify:rest -- --checker engine --reporter json=reports/verify-rest.json',
  ]);
});

it('runs one stage alone', () => {
  expect(runCi(['lint'])).toMatchObject({
    status: 0,
    calls: 'lint',
    lastLine: '1 passed, 0 failed',
  });
});

it.each(['ci', 'lint'])('stops once npm %s fails, and says how to continue', (failing) => {
  const { status, calls, stdout, lastLine } = runCi([], failing);
  expect([status, calls.split(' ').at(-1), lastLine]).toEqual([1, failing, '0 passed, 1 failed']);
  expect(stdout).toContain(
    'To continue: .ci/run lint verify test package toolkit store walks models',
  );
});

it('continues after a failure with --keep-going, and still fails', () => {
  expect(runCi(['--keep-going'], 'verify')).toMatchObject({
    status: 1,
    calls: allCalls,
    lastLine: '12 passed, 1 failed',
  });
});

it('lists the stages instead of running any, if one is unknown', () => {
  const { status, calls, stderr } = runCi(['lint', 'tests']);
  expect([status, calls]).toEqual([2, '']);
  expect(stderr).toMatch(/no stage "tests"[^]*toolkit/);
});

it('runs shards, each with a report of its own', () => {
  expect(runCi(['store:1/3', 'store:3/3', 'models:2/4'])).toMatchObject({
    status: 0,
    commands: [
      'test:store -- --shard 1/3 --tags-filter !full --outputFile.json=reports/vitest-store-1-of-3.json',
      'test:store -- --shard 3/3 --tags-filter !full --outputFile.json=reports/vitest-store-3-of-3.json',
      'verify:rest -- --checker engine --except MCOverlap-Failover --shard 2/4 --reporter json=reports/verify-rest-2-of-4.json',
    ],
    lastLine: '5 passed, 0 failed',
  });
});

it.each([
  ['models', []],
  ['models:2/2', ['verify-rest-1-of-2.json']],
])('leaves no earlier report that could hide a failure of %s', (stage, kept) => {
  const old = ['', '-1-of-2', '-2-of-2', '-1-of-12'].map((shard) => `verify-rest${shard}.json`);
  const { reports, stdout } = runCi([stage], 'verify:rest', ['verify-first.json', ...old]);
  expect(reports).toEqual(['verify-first.json', ...kept]);
  expect(stdout).toContain(`To continue: .ci/run ${stage}\n`);
});

it.each([
  ['lint:1/2', 'The stage lint has no shards.'],
  ...['', '2', '0/2', '3/2', '1/0', '1/2/3', 'a/b'].map((shard) => [
    `store:${shard}`,
    `"${shard}" is not a shard. For four shards, use store:1/4 to store:4/4.`,
  ]),
])('rejects %s before it runs anything', (stage, message) => {
  const { status, calls, stderr } = runCi(['lint', stage]);
  expect([status, calls, stderr.split('\n')[0]]).toEqual([2, '', message]);
});
