/** Tests the reporters of `bisim verify`. A single run writes all formats, and they agree. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { testJar } from '../tlcPresent.ts';
import { assertBuildIsFresh, oneThread, toyFiles, ToyProject } from '../toyProject.ts';
import { verifyInProcess } from '../runInProcess.ts';

let project: ToyProject;
beforeAll(() => {
  assertBuildIsFresh();
  const buggyCode = toyFiles['src/register.ts'].replace(', value: c }', ' }');
  project = new ToyProject({ ...oneThread, 'src/register.ts': buggyCode });
});
afterAll(() => project.remove());

it('writes JSON, JUnit and HTML from one run, with the graph and the failing steps', async () => {
  const files = ['html=out/report.html', 'junit=out/junit.xml'];
  const reporterFlags = files.flatMap((file) => ['--reporter', file]);
  const { report, exitCode } = await verifyInProcess(project, reporterFlags, {
    GITHUB_ACTIONS: '',
    TLA2TOOLS_JAR: (await testJar()).path,
  });
  expect([exitCode, report.verdict]).toEqual([1, 'violation']);
  const read = (name: string): string => readFileSync(join(project.root, 'out', name), 'utf8');
  const html = read('report.html');
  const sections = [...html.matchAll(/ data-section="(\w+)"/g)].map(([, kind]) => kind);
  expect(sections.slice(0, 2)).toEqual(['counterexamples', 'problems']);
  expect(sections).toEqual(expect.arrayContaining(['models', 'graph', 'coverage', 'mutants']));
  expect(html.match(/class="state[" ]/g)).toHaveLength(report.models[0]?.distinct ?? 0);
  expect(html.includes('reaches a state that the model&#39;s does not')).toBe(true);
  const junit = read('junit.xml');
  expect(junit).toMatch(/<testcase name="MCRegister" classname="specs"[^>]*>\s*<failure/);
  expect(junit).toMatch(/name="known-bad cases"[^>]*\/>/);
});
