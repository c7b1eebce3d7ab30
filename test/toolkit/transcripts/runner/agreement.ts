/** Requires that all reporters give one run the same verdict, counts and first failure as its JSON. */
import { isOpen, preventsPass } from '../../../../conformance/base/verdict/conclude.ts';
import { exitCodes } from '../../../../conformance/base/verdict/exitCodes.ts';
import { terminalText } from '../../../../conformance/report/text/terminalText.ts';
import type { ExplainReport } from '../../../../conformance/results/schemas/explainReport.ts';
import { allMatches, unescapeMarkup, type Printed } from '../../report/everyReporter.ts';

const verdictWords: Readonly<Record<number, string>> = {
  0: 'ok',
  1: 'FAILED',
  2: 'ERROR',
  3: 'ERROR',
  4: 'INCONCLUSIVE',
  130: 'INTERRUPTED',
};

export function disagreements(exitCode: number, printed: Printed): string[] {
  return [...onVerdict(exitCode, printed), ...onCounts(printed), ...onFirstFailure(printed)];
}

function differing(what: string, expected: unknown, byReporter: Record<string, unknown>): string[] {
  return Object.entries(byReporter)
    .filter(([, actual]) => actual !== expected)
    .map(
      ([reporter, actual]) =>
        `${what} is ${JSON.stringify(expected)}, but ${JSON.stringify(actual)} in ${reporter}`,
    );
}

const lastLineOf = (text: string): string => text.trimEnd().split('\n').at(-1)!;

const errorsOf = ({ json }: Printed) =>
  (json.problemDetails ?? []).filter(({ severity }) => severity === 'error');

function onVerdict(exitCode: number, printed: Printed): string[] {
  const { text, json, junit, github, summary, editor, html, explanation } = printed;
  return [
    ...differing('the verdict', verdictWords[exitCode], {
      text: /^\w+/.exec(lastLineOf(text))?.[0],
      editor: /^\w+/.exec(lastLineOf(editor))?.[0],
      html: /: (\w+)<\/title>/.exec(html)?.[1],
      summary: /^### .*: (\w+)/.exec(summary)?.[1],
    }),
    ...differing('whether the run passed', exitCode === exitCodes.ok, {
      json: json.verdict === 'ok',
      junit: !/<(failure|error)\b/.test(junit),
      github: !/^::error /m.test(github),
      explain: explanation.report.verdict === 'ok',
    }),
    ...(exitCode === exitCodes.violation && errorsOf(printed).length === 0
      ? ['the run failed, but its JSON lists no error']
      : []),
  ];
}

const editorErrors = /^(?:\S.*?:\d+:\d+: )??error: (.*)/gm;

function onCounts(printed: Printed): string[] {
  const { text, json, junit, github, editor, html } = printed;
  const { gaps = [], strict = false } = json;
  const errorCount = errorsOf(printed).length;
  const numberIn = (source: string, pattern: RegExp) => Number(pattern.exec(source)?.[1] ?? 0);
  const failingGaps = gaps.filter((gap) => preventsPass(gap, strict));
  const gapPlaces = failingGaps.flatMap(({ locations, location }) => locations ?? [location]);
  const omittedCount = numberIn(github, /^::error title=bisim::(\d+) more/m);
  const annotationCount = allMatches(github, /^::(error) /gm).length;
  return [
    ...differing('the number of errors', errorCount, {
      html: numberIn(html, /Problems <span class="count">(\d+)/),
    }),
    ...differing('the number of errors and failing gaps', errorCount + gapPlaces.length, {
      editor: allMatches(editor, editorErrors).length,
      github: omittedCount === 0 ? annotationCount : annotationCount - 1 + omittedCount,
    }),
    ...differing('the number of gaps', gaps.length, {
      junit: numberIn(junit, /<testsuite name="gaps" tests="(\d+)"/),
      html: numberIn(html, /Gaps <span class="count">(\d+)/),
    }),
    ...differing('the number of open gaps', gaps.filter(isOpen).length, {
      text: numberIn(lastLineOf(text), /; (\d+) open gap/),
    }),
  ];
}

/** Reporters escape punctuation and control characters differently, and may cut a long line. */
const wordsOf = (text = ''): string => (terminalText(text).match(/\p{L}+/gu) ?? []).join(' ');

function onFirstFailure(printed: Printed): string[] {
  const { text, junit, github, summary, editor, html, explanation } = printed;
  const [first, ...others] = errorsOf(printed);
  if (first === undefined) return [];
  const expected = wordsOf(first.summary.split('\n')[0]).slice(0, 200);
  const firstTexts = {
    junit: unescapeMarkup(/<(?:failure|error) message="(.*?)"/.exec(junit)?.[1] ?? ''),
    github: decodeURIComponent(/^::error .*?::(.*)/m.exec(github)?.[1] ?? ''),
    summary: unescapeMarkup(/^#### .*\n\n(.*)/m.exec(summary)?.[1] ?? ''),
    editor: allMatches(editor, editorErrors)[0],
    html: unescapeMarkup(/id="problems"[^]*?class="first">([^<]*)/.exec(html)?.[1] ?? ''),
    explain: (explanation.report as ExplainReport).findings[0]?.title,
  };
  const problems = Object.entries(firstTexts)
    .filter(([, actual]) => !wordsOf(actual).includes(expected))
    .map(([name, actual]) => `the first failure is "${first.summary}", but "${actual}" in ${name}`);
  // The terminal may introduce a failure by the heading of its text instead of its summary.
  const shown = wordsOf(text);
  const positionOf = (error: typeof first): number => {
    const openings = [error.summary, error.text].map((each) => wordsOf(each.split('\n')[0]));
    return Math.min(...openings.map((each) => shown.indexOf(each)).filter((at) => at !== -1));
  };
  const position = positionOf(first);
  if (position === Infinity || others.some((other) => positionOf(other) < position))
    problems.push(`the first failure is "${first.summary}", which the text does not show first`);
  return problems;
}
