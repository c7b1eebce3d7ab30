/**
 * Formats an outcome as JUnit XML, which GitLab, Jenkins and Azure read. Each group is a test
 * suite, and each check is a test case. The XML is written by hand because these consumers need
 * `failure` and `error` to be distinct, a reason for each skipped case, and no character that XML
 * forbids, whatever a spec or a history contains.
 */
import { preventsPass } from '../../base/verdict/conclude.ts';
import {
  establishedOf,
  establishedTitle,
  gapSentence,
  gapText,
  type Concluded,
} from '../../report/text/conclusionText.ts';
import type { Outcome, ReportCase } from '../../report/outcomes/outcome.ts';
import { listedCases, ownProblems, placesOf } from '../../report/outcomes/listedProblems.ts';
import { caseText } from '../../report/text/caseText.ts';
import { isError } from '../../results/problem.ts';
import { baselineLines } from '../../report/text/baselineText.ts';

/** The case of a gap has a line, although it has no problem. */
interface JunitCase extends ReportCase {
  readonly line?: number;
}

export function formatJunit(outcome: Outcome): string {
  const cases = [...listedCases(outcome), ...conclusionCases(outcome.report)];
  const groups = Map.groupBy(cases, ({ group }) => group);
  const suites = [...groups].flatMap(([group, list]) => [
    `  <testsuite${formatAttributes({ name: group, ...totals(list) })}>`,
    ...list.flatMap(caseLines),
    '  </testsuite>',
  ]);
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites${formatAttributes({ name: 'bisim', ...totals(cases) })}>`,
    ...suites,
    '</testsuites>',
    '',
  ].join('\n');
}

/** A gap is an error if it prevents a pass, and otherwise a skipped case. */
function conclusionCases(report: Concluded): JunitCase[] {
  const { gaps = [], strict = false } = report;
  const output = baselineLines(report).join('\n');
  const baseline: ReportCase = { group: 'verify', name: 'baseline', verdict: 'passed', output };
  return [
    ...(report.baseline ? [baseline] : []),
    ...establishedOf(report).map((each): ReportCase => ({
      group: 'established',
      name: establishedTitle(each),
      verdict: 'passed',
      output: each.lines.join('\n'),
    })),
    ...gaps.map((gap): JunitCase => ({
      group: 'gaps',
      name: [gap.id, ...new Set([gap.subject ?? [], gap.name ?? []].flat())].join(': '),
      verdict: preventsPass(gap, strict) ? 'error' : 'skipped',
      message: gapSentence(gap).split('\n', 1)[0]!,
      output: gapText(gap),
      ...(gap.location && { file: gap.location.file, line: gap.location.line }),
    })),
  ];
}

function totals(list: readonly ReportCase[]): Record<string, string> {
  const count = (wanted: ReportCase['verdict']): string =>
    String(list.filter(({ verdict }) => verdict === wanted).length);
  const time = list.reduce((sum, { seconds = 0 }) => sum + seconds, 0);
  return {
    tests: String(list.length),
    failures: count('failed'),
    errors: count('error'),
    skipped: count('skipped'),
    time: time.toFixed(3),
  };
}

const elementByVerdict = { failed: 'failure', error: 'error', skipped: 'skipped' } as const;

function caseLines(reportCase: JunitCase): string[] {
  const { group, name, verdict, seconds = 0 } = reportCase;
  const { message, details, remarks } = caseText(reportCase);
  const problem = ownProblems(reportCase).find(isError);
  const { file, line } = (problem && placesOf({ problem, reportCase })[0]) ?? reportCase;
  const opening = `    <testcase${formatAttributes({
    name,
    classname: group,
    time: seconds.toFixed(3),
    ...(file === undefined ? {} : { file }),
    ...(line === undefined ? {} : { line: String(line) }),
  })}`;
  const warningText = remarks.map((text) => `${text}\n`).join('');
  const systemErr =
    warningText === '' ? [] : [`      <system-err>${escapeXml(warningText)}</system-err>`];
  if (verdict === 'passed') {
    const systemOut =
      details === '' ? [] : [`      <system-out>${escapeXml(details)}</system-out>`];
    const output = [...systemOut, ...systemErr];
    return output.length === 0 ? [`${opening}/>`] : [`${opening}>`, ...output, '    </testcase>'];
  }
  const element = elementByVerdict[verdict];
  const openingTag = `      <${element}${formatAttributes(message === '' ? {} : { message })}`;
  const inner =
    details === '' ? `${openingTag}/>` : `${openingTag}>${escapeXml(details)}</${element}>`;
  return [`${opening}>`, inner, ...systemErr, '    </testcase>'];
}

function formatAttributes(values: Readonly<Record<string, string>>): string {
  return Object.entries(values)
    .map(
      ([name, value]) => ` ${name}="${escapeXml(value).replace(/[\t\n\r]/g, characterReference)}"`,
    )
    .join('');
}

const characterReference = (char: string): string => `&#${char.charCodeAt(0)};`;

// XML 1.0 cannot represent these characters, even as character references.
const forbiddenCharacters = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]/g;

function escapeXml(text: string): string {
  return text.replace(forbiddenCharacters, '\ufffd').replace(/[&<>"']/g, characterReference);
}
