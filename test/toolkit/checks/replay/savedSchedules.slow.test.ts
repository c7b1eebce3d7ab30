// Follows one race from its discovery to its fix, through the reports, the saved files, the
// regression tests and the explorer.

import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { httpClient } from '../../../../conformance/ui/explore/server/httpClient.ts';
import { replayReportSchema } from '../../../../conformance/report/schemas/replayReport.ts';
import type { ReplayReport } from '../../../../conformance/report/schemas/replayReport.ts';
import { verifyReportSchema } from '../../../../conformance/report/schemas/verifyReport.ts';
import { executablePath, launchChromium } from '../../report/chromium.ts';
import { seriousFindings, watchProblems } from '../../report/chromium.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { waitForExit, type CliResult, type ToyProject } from '../../toyProject.ts';
import { jobBinding, racyProject } from './racyProject.ts';

const reporters = ['text', 'json=out.json', 'html=out.html', 'junit=out.xml'].flatMap((name) => [
  '--reporter',
  name,
]);

describe.skipIf(!hasJava)('a failing schedule', () => {
  let project: ToyProject;
  let environment: NodeJS.ProcessEnv;
  let found: CliResult;
  let report: ReplayReport;
  let saved: string;
  const read = (file: string): string => readFileSync(join(project.root, file), 'utf8');
  const run = (...args: string[]): Promise<CliResult> => runInProcess(project, args, environment);
  const fix = (): void => project.write({ 'job.ts': jobBinding('fixed') });

  beforeAll(async () => {
    project = racyProject();
    environment = { TLA2TOOLS_JAR: (await testJar()).path };
    const flags = ['--save', 'failures', '--save-test', 'test/race.test.ts', '--steps', '3000'];
    found = await run('replay', 'job.ts', ...flags, ...reporters);
    expect(found.exitCode, found.stdout + found.stderr).toBe(1);
    report = replayReportSchema.parse(JSON.parse(read('out.json')));
    saved = report.failures[0]!.saved!;
    project.write({ 'race.json': read('out.json'), 'race.html': read('out.html') });
  });
  beforeEach(() => project.write({ 'job.ts': jobBinding('racy') }));
  afterAll(() => project.remove());

  it('is replayed from its file, also with a byte order mark, until the race is fixed', async () => {
    project.write({
      'bom.schedule.json': `\uFEFF${readFileSync(saved, 'utf8')}`,
      'my.test.ts': 'mine',
    });
    const again = await run(
      'replay',
      'job.ts',
      '--trace',
      'bom.schedule.json',
      '--save-test',
      'my.test.ts',
    );
    expect(again.exitCode).toBe(1);
    expect(again.stdout).toContain(report.failures[0]!.summary);
    expect(again.stdout).toContain('no test was saved: my.test.ts already exists');
    expect(read('my.test.ts')).toBe('mine');
    fix();
    const fixed = await run('replay', 'job.ts', '--trace', saved, '--save-test', 'no.test.ts');
    expect(fixed.exitCode).toBe(0);
    expect(existsSync(join(project.root, 'no.test.ts'))).toBe(false);
  });

  it.each<[string, (text: string) => string, string]>([
    ['empty', () => '', 'is not a saved schedule: it is empty'],
    ['truncated', (text) => text.slice(0, -40), 'is not a saved schedule'],
    ['of another model', (text) => text.replaceAll('Claim', 'Ship'), 'this model does not have'],
  ])('is rejected if its file is %s', async (_, corrupt, message) => {
    project.write({ 'bad.schedule.json': corrupt(readFileSync(saved, 'utf8')) });
    const { exitCode, stderr } = await run('replay', 'job.ts', '--trace', 'bad.schedule.json');
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining(message)]);
  });

  it('is not saved as a test under a name that Vitest would not run', async () => {
    const { exitCode, stderr } = await run('replay', 'job.ts', '--save-test', 'job.ts');
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining('not the name of a test file')]);
  });

  async function runVitest(...filters: string[]): Promise<CliResult> {
    const args = ['node_modules/vitest/vitest.mjs', 'run', '--maxWorkers=1', '--no-isolate'];
    const env = { ...process.env, ...environment, BISIM_CACHE: project.cache, NO_COLOR: '1' };
    const options = { cwd: project.root, env };
    return waitForExit(
      spawn(process.execPath, [...args, '--reporter=verbose', ...filters], options),
    );
  }

  it('becomes Vitest tests that fail with the bug and pass after the fix', async () => {
    expect(found.stdout).toContain('saved a regression test to test/race.test.ts');
    project.write({
      'unguarded.ts': jobBinding('unguarded'),
      'test/suite.test.ts': `import { conformanceSuite } from 'bisim/vitest';
        import { job } from '../job.ts';
        conformanceSuite(job, { traces: ['../failures'], steps: 1000 });`,
    });
    await run('replay', 'unguarded.ts', '--save-test', 'test/sequential.test.ts');
    expect(read('test/sequential.test.ts')).toContain('const trace = ');

    const racy = await runVitest('race', 'suite', 'sequential');
    expect(racy.stdout).toMatch(/× test\/sequential/);
    expect(racy.stdout).toMatch(/× test\/race.test.ts/);
    expect(racy.stdout).toMatch(/× test\/suite.test.ts .*\.schedule\.json/);
    expect(racy.stderr).toContain('schedule, with a lane per call');

    fix();
    project.write({ 'unguarded.ts': jobBinding('fixed') });
    const fixed = await runVitest('race', 'suite', 'sequential');
    expect(fixed.exitCode, fixed.stdout + fixed.stderr).toBe(0);
    expect(fixed.stdout).toMatch(/Test Files +3 passed/);
    expect(fixed.stdout).toContain('schedules: exhaustive from');
  });

  it('reaches every reporter of verify, as does the completed bound after the fix', async () => {
    const verify = async (): Promise<string[]> => {
      const github = { GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: join(project.root, 'out.md') };
      project.write({ 'out.md': '' });
      const { stdout } = await runInProcess(project, ['verify', ...reporters], {
        ...environment,
        ...github,
      });
      return [stdout, read('out.html'), read('out.xml'), read('out.md')];
    };
    const json = (): unknown => verifyReportSchema.parse(JSON.parse(read('out.json')));
    for (const text of await verify()) expect(text).toContain('schedule, with a lane per call');
    expect(read('out.html')).toContain('class="lane-event"');
    const { lanes } = report.failures[0]!.schedule!;
    expect(json()).toMatchObject({ explore: [{ schedule: { lanes } }] });

    fix();
    for (const text of await verify()) expect(text).toMatch(/exhaustive from \d+ states up to/);
    const completed = expect.arrayContaining([{ calls: 2, preemptions: 1, faults: 0 }]) as unknown;
    expect(json()).toMatchObject({ verdict: 'ok', models: [{ schedules: { completed } }] });
  });

  it.skipIf(!executablePath)('is drawn in each page, and rerun by the explorer', async () => {
    const browser = await launchChromium();
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    const problems = watchProblems(page);
    const expectLanes = async (url: string, status?: string): Promise<void> => {
      await page.goto(url);
      if (status) await page.getByText(status, { exact: true }).waitFor({ timeout: 120_000 });
      const text = await page.getByRole('list', { name: 'Events of the schedule' }).textContent();
      expect(text).toMatch(/Complete.*select\(\).*job\.ts:\d+.*Requeue.*Claim.*update\(.*done/);
      expect(await page.locator('body').innerText()).not.toMatch(/Not reproduced|does not run/);
      expect(await seriousFindings(page)).toEqual([]);
    };
    const fileUrl = (file: string): string => pathToFileURL(join(project.root, file)).href;
    await expectLanes(fileUrl('race.html'));
    await run('explore', 'job.ts', 'race.json', '--out', 'offline.html');
    await expectLanes(fileUrl('offline.html'), 'recording');

    const server = project.start(['explore', 'job.ts', 'race.json'], environment);
    const exited = waitForExit(server);
    onTestFinished(async () => {
      server.kill('SIGINT');
      await exited;
    });
    const url = await new Promise<string>((resolve) =>
      server.stdout!.once('data', (text) => resolve(/http\S+/.exec(String(text))![0])),
    );
    await expectLanes(url, 'still fails');
    expect(problems).toEqual([]);
    fix();
    await page.getByText('no longer fails', { exact: true }).waitFor({ timeout: 120_000 });
    await expect(httpClient(url).rerun({ index: 1 })).rejects.toThrow('is not open');
  });
});
