/** Every reporter shows the same claims and gaps, and shows users' text as text. */
import { describe, expect, it } from 'vitest';
import { exitCodes } from '../../../../conformance/base/verdict/exitCodes.ts';
import {
  briefConclusionText,
  conclusionText,
  establishedOf,
} from '../../../../conformance/report/text/conclusionText.ts';
import { githubAnnotations, githubSummary } from '../../../../conformance/ui/reporters/github.ts';
import { htmlReport } from '../../../../conformance/ui/reporters/html/htmlReport.ts';
import { formatJunit } from '../../../../conformance/ui/reporters/junit.ts';
import type { Outcome } from '../../../../conformance/report/outcomes/outcome.ts';
import { terminalText } from '../../../../conformance/report/text/terminalText.ts';
import { conclude } from '../../../../conformance/base/verdict/conclude.ts';
import { advisedFor, gap, type Claim } from '../../../../conformance/base/verdict/findings.ts';

const claim: Claim = {
  kind: 'property',
  name: 'WithinCapacity',
  subject: 'Seats',
  evidence: 9,
  scope: 'exhaustive',
  bounds: 'Capacity = 2',
};

function outcomeOf(strict: boolean, claims = [claim]): Outcome {
  const gaps = [
    gap('unchecked-action', 'Refund was never taken', { next: 'Sell a seat first.' }),
    gap('unchecked-rule', 'Ordered was skipped', { accepted: 'there is no log' }),
  ];
  const conclusion = conclude({ claims, gaps }, { strict });
  const report = { schema: 'bisim.check.1', ...conclusion };
  return { exitCode: conclusion.exitCode, report, text: conclusionText(report), cases: [] };
}

describe.each([
  ['text', ({ text }: Outcome) => text],
  ['JUnit', formatJunit],
  ['HTML', (outcome: Outcome) => htmlReport(outcome)],
  ['GitHub', githubSummary],
])('the %s report', (_, render) => {
  it('has the properties, constants, scope, gaps, next steps and reasons', async () => {
    const output = await render(outcomeOf(false));
    const facts = [
      'WithinCapacity',
      'Capacity = 2',
      'in the whole model',
      'The action could be wrong in every step.',
      'unchecked-action',
      'Refund was never taken',
      'Sell a seat first.',
      'there is no log',
    ];
    expect(facts.filter((fact) => !output.includes(fact))).toEqual([]);
  });

  it('establishes nothing for a model whose search ended at a violation', async () => {
    const outcome = outcomeOf(false, [claim, { ...claim, name: 'Live', violation: 'it starves' }]);
    expect(await render(outcome)).not.toContain('WithinCapacity');
  });
});

it('names the model of each abbreviated gap, and shows how to accept every open one', () => {
  const gaps = ['Small', 'Large', 'Timed'].flatMap((subject) =>
    ['due', 'held'].map((name) => gap('unrecorded-value', `${name} is hidden`, { name, subject })),
  );
  const text = briefConclusionText(conclude({ claims: [claim], gaps }, { strict: true }));
  expect(text).toContain('and 1 more of this kind: held in Timed');
  expect(text).toMatch(/"unrecorded-value:due": .*"unrecorded-value:held": /);
});

it("lists a model's mutants in the same block as its properties", () => {
  const mutant: Claim = { ...claim, kind: 'mutant', name: 'oversell', bounds: undefined };
  expect(establishedOf({ claims: [claim, mutant] })).toMatchObject([{ bounds: claim.bounds }]);
});

it('gives verify its own step, and keeps the other steps out of the report', () => {
  const steps = { next: 'Pass --steps.', nextIn: { verify: 'Set "steps".' } };
  const findings = { claims: [claim], gaps: [gap('unchecked-action', 'text', steps)] };
  const gaps = [findings, advisedFor('verify', findings), advisedFor('vitest', findings)].flatMap(
    (each) => conclude(each).gaps,
  );
  expect(gaps.map(({ next }) => next)).toEqual(['Pass --steps.', 'Set "steps".', 'Pass --steps.']);
  expect(gaps.filter((each) => 'nextIn' in each)).toEqual([]);
});

it('makes an open gap an error only in a strict project', () => {
  const severities = (strict: boolean) => [
    /errors="(\d+)" skipped="(\d+)"/.exec(formatJunit(outcomeOf(strict)))?.slice(1),
    githubAnnotations(outcomeOf(strict)).match(/^::\w+/gm),
  ];
  expect(severities(false)).toEqual([['0', '2'], ['::warning']]);
  expect(severities(true)).toEqual([['1', '1'], ['::error']]);
});

describe('text in a terminal or a CI log', () => {
  it.each([
    ['\u001b[2Jok', '\\u001b[2Jok'],
    ['failed\rpassed', 'failed\\u000dpassed'],
    ['x\n  ::error file=a::forged', 'x\n  :\\:error file=a::forged'],
    ['::stop-commands::x', ':\\:stop-commands::x'],
    ['a ##[error]b ##vso[task.complete]', 'a #\\#[error]b #\\#vso[task.complete]'],
  ])('cannot be a command: %j', (text, expected) => {
    expect(terminalText(text)).toBe(expected);
  });

  it('is otherwise unchanged', () => {
    const text = 'P1:: x\n\tstd::vec::Vec é ## heading\n';
    expect(terminalText(text)).toBe(text);
  });
});

describe('the brief conclusion', () => {
  it('counts the accepted gaps of a large run in one line', () => {
    const claims = 'abcdefgh'.split('').map((subject) => ({ ...claim, subject }));
    const gaps = claims.map(({ subject }) => gap('hidden-variable', 'x is hidden', { subject }));
    expect(briefConclusionText(conclude({ claims, gaps }))).toBe(
      "Not shown: 8 gaps accepted by Bisim's defaults or your settings (--verbose says what and why)\n",
    );
  });

  it('shows a few accepted gaps with their reasons, but not after a violation', () => {
    const gaps = [gap('hidden-variable', 'x is hidden', { accepted: 'it is a ghost' })];
    expect(briefConclusionText({ gaps })).toMatch(/x is hidden\n +accepted: it is a ghost/);
    expect(briefConclusionText({ gaps }, exitCodes.inconclusive)).toContain('it is a ghost');
    expect(briefConclusionText({ gaps }, exitCodes.violation)).toMatch(
      /^[^\n]*1 gap accepted[^\n]*\n$/,
    );
  });

  it('separates the gaps that prevent a pass from the others', () => {
    const gaps = [gap('unchecked-action', 'harmless'), gap('unfinished', 'timed out')];
    expect(
      briefConclusionText(conclude({ claims: [claim], gaps }), exitCodes.inconclusive),
    ).toMatch(
      /^Gaps that prevent a pass.*timed out.*cannot be accepted\.\nGaps that do not fail.*harmless/s,
    );
  });

  it.each(['no-spec', 'generated-values'] as const)('says what %s leaves out', (id) => {
    const report = conclude({ claims: [claim], gaps: [gap(id, 'ids were not compared')] });
    expect(briefConclusionText(report)).toContain('ids were not compared');
  });
});
