/** Tests that the HTML report, the GitHub summary and the editor reporter agree with the terminal. */
import { expect, it } from 'vitest';
import { editorProblems } from '../../../conformance/ui/reporters/editor.ts';
import { githubSummary } from '../../../conformance/ui/reporters/github.ts';
import { htmlReport } from '../../../conformance/ui/reporters/html/htmlReport.ts';
import { formatJunit } from '../../../conformance/ui/reporters/junit.ts';
import { model, mutant, outcomeOf, failure } from './verifyReports.ts';

it.each([
  [0, 'ok', 'good'],
  [1, 'FAILED', 'bad'],
  [2, 'ERROR', 'bad'],
  [3, 'ERROR', 'bad'],
  [4, 'INCONCLUSIVE', 'warn'],
  [130, 'INTERRUPTED', 'warn'],
])('gives a run that exits with %i the verdict %s', async (exitCode, word, tone) => {
  const outcome = outcomeOf({ exitCode });
  expect(await htmlReport(outcome)).toContain(`</h1><span class="badge ${tone}">${word}<`);
  expect(githubSummary(outcome)).toContain(`### bisim verify: ${word}\n`);
  expect(editorProblems(outcome)).toBe(`${word} (exit ${exitCode})\n`);
});

it('calls an inconclusive check inconclusive wherever it appears', async () => {
  const models = [
    model('Lock', { verdict: 'unknown', problems: [failure('Lock', 'out of time')] }),
  ];
  const outcome = outcomeOf({ verdict: 'unknown', exitCode: 4, models });
  const badges = (await htmlReport(outcome)).toLowerCase().match(/(?<=class="badge )\w+">[^<]+/g);
  expect(new Set(badges)).toEqual(new Set(['warn">inconclusive']));
  expect(githubSummary(outcome)).not.toMatch(/unknown|failed|error/);
});

it('counts a problem for each failed model, and none for the mutant that they block', async () => {
  const models = ['A', 'B'].map((name) =>
    model(name, { verdict: 'violation', problems: [failure(name, 'the code can do Grant')] }),
  );
  const list = [mutant('M1', 'A', 'error')];
  const outcome = outcomeOf({ verdict: 'violation', exitCode: 1, models, list });
  expect(await htmlReport(outcome)).toContain('Problems <span class="count">2<');
  expect(githubSummary(outcome)).toContain('2 failed, 1 skipped');
  expect(editorProblems(outcome)).toMatch(/^note: 1 skipped\n.*\n {2}M1/m);
  expect(formatJunit(outcome)).toContain('failures="2" errors="1" skipped="0"');
});

it('reports a broken mutant of a correct model as an error, and names the severity once', () => {
  const outcome = outcomeOf({
    verdict: 'error',
    exitCode: 2,
    list: [mutant('M1', 'Lock', 'error')],
  });
  expect(editorProblems(outcome)).toMatch(/^error: mutant M1 .*: Safe fails\n/);
});

it('omits a fact without a value', async () => {
  const outcome = outcomeOf({ environment: { java: null, tlc: '', node: '20' } });
  expect(await htmlReport(outcome)).not.toMatch(/<dt>(TLC|Java)/);
  expect(githubSummary(outcome)).not.toMatch(/^\| (TLC|Java)/m);
});
