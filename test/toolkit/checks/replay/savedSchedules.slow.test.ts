// Follows one race from its discovery to its fix, through the reports of verify and the explorer.

import { cpSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { httpClient } from '../../../../conformance/ui/explore/server/httpClient.ts';
import { replayReportSchema } from '../../../../conformance/results/schemas/replayReport.ts';
import type { ReplayReport } from '../../../../conformance/results/schemas/replayReport.ts';
import { verifyReportSchema } from '../../../../conformance/results/schemas/verifyReport.ts';
import { executablePath, launchChromium } from '../../report/chromium.ts';
import { seriousFindings, watchProblems } from '../../report/chromium.ts';
import { runInProcess } from '../../runInProcess.ts';
import { hasJava, testJar } from '../../tlcPresent.ts';
import { waitForExit, type CliResult, ToyProject } from '../../toyProject.ts';
import { casesFolder } from '../../transcripts/runner/inputs.ts';
import { startExplorer } from '../../ui/explore/server.ts';

const jobFolder = join(casesFolder, 'replay/job');
const racyBinding = readFileSync(join(jobFolder, 'job.ts'), 'utf8');
const fixedBinding = racyBinding.replace("where = { status: 'running'", '$&, owner: worker');

const reporters = ['text', 'json=out.json', 'html=out.html', 'junit=out.xml'].flatMap((name) => [
  '--reporter',
  name,
]);

describe.skipIf(!hasJava)('a failing schedule', () => {
  let project: ToyProject;
  let environment: NodeJS.ProcessEnv;
  let report: ReplayReport;
  const read = (file: string): string => readFileSync(join(project.root, file), 'utf8');
  const run = (...args: string[]): Promise<CliResult> => runInProcess(project, args, environment);
  const fix = (): void => project.write({ 'job.ts': fixedBinding });

  beforeAll(async () => {
    project = new ToyProject();
    cpSync(jobFolder, project.root, { recursive: true });
    mkdirSync(join(project.root, 'node_modules'));
    symlinkSync(join(import.meta.dirname, '../../../..'), join(project.root, 'node_modules/bisim'));
    environment = { TLA2TOOLS_JAR: (await testJar()).path };
    const found = await run('replay', 'job.ts', '--steps', '3000', ...reporters);
    expect(found.exitCode, found.stdout + found.stderr).toBe(1);
    report = replayReportSchema.parse(JSON.parse(read('out.json')));
    project.write({ 'race.json': read('out.json'), 'race.html': read('out.html') });
  });
  beforeEach(() => project.write({ 'job.ts': racyBinding }));
  afterAll(() => project.remove());

  it(
    'reaches every reporter of verify, as does the completed bound after the fix',
    { tags: 'full' },
    async () => {
      const verify = async (): Promise<string[]> => {
        const github = {
          GITHUB_ACTIONS: 'true',
          GITHUB_STEP_SUMMARY: join(project.root, 'out.md'),
        };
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
      for (const text of await verify())
        expect(text).toMatch(/all tried(:|&#58;) up to .* from \d+ starting states/);
      const completed = expect.arrayContaining([
        { calls: 2, preemptions: 1, faults: 0 },
      ]) as unknown;
      expect(json()).toMatchObject({ verdict: 'ok', models: [{ schedules: { completed } }] });
    },
  );

  it('passes in the explorer after the fix', { tags: 'full' }, async () => {
    project.write({ 'job.ts': fixedBinding });
    const paths = ['job.ts', 'race.json'].map((file) => join(project.root, file));
    const { api, close } = await startExplorer(paths);
    onTestFinished(close);
    await api.scenario({ index: 0 });
    const { status, note } = await api.rerun({ index: 0 });
    expect(status, note).toBe('passes');
  });

  it('does not pass in the explorer if it was found in another order of sets', async () => {
    const former = read('race.json').replaceAll(/("setOrder": ?)"sorted"/g, '$1"former"');
    project.write({ 'job.ts': fixedBinding, 'former.json': former });
    const paths = ['job.ts', 'former.json'].map((file) => join(project.root, file));
    const { api, close } = await startExplorer(paths);
    onTestFinished(close);
    await api.scenario({ index: 0 });
    const { status, note } = await api.rerun({ index: 0 });
    expect(status).toBe('unknown');
    expect(note).toContain('another order');
  });

  it.skipIf(!executablePath)(
    'is drawn in each page, and rerun by the explorer',
    { tags: 'full' },
    async () => {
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
    },
  );
});
