/** Runs a copy of `.ci/run` with a stand-in for npm, which records its arguments and fails on request. */
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import vitestConfig from '../../vitest.config.ts';

const root = join(import.meta.dirname, '../..');
const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  scripts: Record<string, string>;
};

/** Each script that runs Vitest reports one passed test, in the file that its mode really writes. */
const reportCases = Object.entries(scripts).flatMap(([name, command]) => {
  const mode = /--mode (\w+)/.exec(command)?.[1];
  if (mode === undefined) return [];
  const { json } = vitestConfig({ mode, command: 'serve' }).test!.outputFile as { json: string };
  const report = { testResults: [{ name, assertionResults: [{ status: 'passed' }] }] };
  return `${name}) echo '${JSON.stringify(report)}' >${json} ;;`;
});

function runCi(args: readonly string[], failing = '') {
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
    'bin/npm': `#!/bin/sh\n[ "$1" = run ] && shift\necho "$1" >>calls\ncase $1 in ${reportCases.join(' ')} esac\n[ "$1" != '${failing}' ]`,
  };
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(folder, name), text, { mode: 0o755 });
  utimesSync(join(folder, 'package-lock.json'), 0, 0);
  const env = { ...process.env, PATH: join(folder, 'bin') + delimiter + process.env['PATH'] };
  const { status, stdout, stderr } = spawnSync('bash', [join(folder, '.ci/run'), ...args], {
    env,
    encoding: 'utf8',
  });
  const calls = readFileSync(join(folder, 'calls'), 'utf8').split('\n').filter(Boolean).join(' ');
  return { status, calls, stdout, stderr, lastLine: stdout.trimEnd().split('\n').at(-1) };
}

const allCalls = 'ci lint verify test test:node24 test:toolkit test:store verify:rest verify:code';

it('installs, lints, and then runs every other stage', () => {
  expect(runCi([])).toMatchObject({ status: 0, calls: allCalls, lastLine: '12 passed, 0 failed' });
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
  expect(stdout).toContain('To continue: .ci/run lint verify test package toolkit store models');
});

it('continues after a failure with --keep-going, and still fails', () => {
  expect(runCi(['--keep-going'], 'verify')).toMatchObject({
    status: 1,
    calls: allCalls,
    lastLine: '11 passed, 1 failed',
  });
});

it('lists the stages instead of running any, if one is unknown', () => {
  const { status, calls, stderr } = runCi(['lint', 'tests']);
  expect([status, calls]).toEqual([2, '']);
  expect(stderr).toMatch(/no stage "tests"[^]*toolkit/);
});
