/** Registers tests with any runner's `test`. They compare the library's reports with the commands'. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { assertOk, fuzzCluster, mutateBinding, replayBinding } from 'bisim';

const checks = { replay: replayBinding, mutate: mutateBinding, fuzz: fuzzCluster };
const cases = JSON.parse(readFileSync('cases.json', 'utf8'));
const load = async (file) => (await import(`./test/${file}.mjs`)).default;
const isValueGap = ({ id, text }) => id === 'unmeasured-code' && text.includes('given as a value');

/** `fuzzCluster` advises its own option where the command advises a flag. */
const withOptionForFlag = (gap) => ({
  ...gap,
  next: gap.next.replace(/--steps (\d+)/, 'the option `steps: $1`'),
});

export function registerTests(test) {
  for (const { command, file, options, verdict, expected } of cases) {
    const sources = { path: () => `test/${file}.mjs`, value: () => load(file) };
    for (const [form, source] of Object.entries(sources)) {
      test(`${command} ${file}, given its ${form}`, async () => {
        const result = await checks[command](await source(), options);
        const report = JSON.parse(JSON.stringify(result.report ?? result));
        const { claims } = expected;
        const gaps = command === 'fuzz' ? expected.gaps.map(withOptionForFlag) : expected.gaps;
        const isUnmeasured = command === 'replay' && form === 'value';
        assert.equal(report.gaps.some(isValueGap), isUnmeasured);
        const otherGaps = report.gaps.filter((gap) => !isValueGap(gap));
        assert.deepEqual([report.verdict, report.claims, otherGaps], [verdict, claims, gaps]);
        if (verdict === 'ok') assertOk(result);
        else assert.throws(() => assertOk(result), { name: 'ConformanceError' });
      });
    }
  }

  test('checks the model with both checkers, if no result is cached', async () => {
    const { report } = assertOk(await replayBinding(await load('binding'), { cache: false }));
    assert.deepEqual(
      JSON.parse(JSON.stringify(report.gaps.filter((gap) => !isValueGap(gap)))),
      cases[0].expected.gaps,
    );
  });

  test('refuses a view with a set of any context', async () => {
    const view = ({ applied }) => ({ applied, seen: structuredClone(new Set(applied)) });
    const cluster = { ...(await load('cluster')), view };
    await assert.rejects(fuzzCluster(cluster, { steps: 100 }), /a view contains a Set/);
  });

  test("survives code that loops in a timer's callback", async () => {
    const { report } = await replayBinding(await load('looping'), { timeoutMs: 5_000 });
    assert.equal(report.verdict, 'unknown');
    assert.match(report.reason, /last started: Release/);
    await new Promise((resolve) => setTimeout(resolve, 10));
  });
}
