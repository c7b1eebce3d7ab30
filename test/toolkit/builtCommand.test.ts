/** Runs the three main checks through the built `bisim`. subcommands.slow.test.ts runs all of them. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { hasJava, testJar } from './tlcPresent.ts';
import { assertBuildIsFresh, ToyProject } from './toyProject.ts';

const project = new ToyProject();
beforeAll(assertBuildIsFresh);
afterAll(() => project.remove());

async function expectReport(commandLine: string, exitCode: number, report: object): Promise<void> {
  const environment = hasJava ? { TLA2TOOLS_JAR: (await testJar()).path } : {};
  const result = await project.run([...commandLine.split(' '), '--json'], environment);
  expect(result.exitCode, result.stdout + result.stderr).toBe(exitCode);
  expect(JSON.parse(result.stdout)).toMatchObject(report);
}

it.skipIf(!hasJava)('checks a model with TLC and the engine', async () => {
  const report = { verdict: 'ok', distinct: 22, secondOpinion: { status: 'agreed' } };
  await expectReport('check specs/MCRegister.tla', 0, report);
});

it.skipIf(!hasJava)('replays every transition of that model on the code', async () => {
  const report = { verdict: 'ok', edges: 44 };
  await expectReport('replay test/register.ts --config specs/MCRegister.cfg', 0, report);
});

it('finds a stale read in a history', async () => {
  const history = [
    { process: 1, op: 'put', key: 'k', value: 1, invoke: 0, return: 1, status: 'ok' },
    { process: 1, op: 'put', key: 'k', value: 2, invoke: 2, return: 3, status: 'ok' },
    { process: 2, op: 'get', key: 'k', result: 1, invoke: 4, return: 5, status: 'ok' },
  ];
  project.write({ 'stale.jsonl': history.map((each) => `${JSON.stringify(each)}\n`).join('') });
  await expectReport('linearize stale.jsonl', 1, { verdict: 'violation' });
});
