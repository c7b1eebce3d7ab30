/**
 * Formats an outcome as JUnit XML, which GitLab, Jenkins and Azure read. Each group is a test
 * suite, and each check is a test case. The XML is written by hand because these consumers need
 * `failure` and `error` to be distinct, a reason for each skipped case, and no character that XML
 * forbids, whatever a spec or a history contains.
 */
import type { Outcome, ReportCase } from './outcome.ts';

export function junit({ cases }: Outcome): string {
  const groups = new Map<string, ReportCase[]>();
  for (const one of cases) groups.set(one.group, [...(groups.get(one.group) ?? []), one]);
  const suites = [...groups].flatMap(([group, list]) => [
    `  <testsuite${attributes({ name: group, ...totals(list) })}>`,
    ...list.flatMap(caseLines),
    '  </testsuite>',
  ]);
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites${attributes({ name: 'bisim', ...totals(cases) })}>`,
    ...suites,
    '</testsuites>',
    '',
  ].join('\n');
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

const elements = { failed: 'failure', error: 'error', skipped: 'skipped' } as const;

function caseLines(one: ReportCase): string[] {
  const { group, name, verdict, seconds = 0, message = '', details = '', file, line } = one;
  const opening = `    <testcase${attributes({
    name,
    classname: group,
    time: seconds.toFixed(3),
    ...(file === undefined ? {} : { file }),
    ...(line === undefined ? {} : { line: String(line) }),
  })}`;
  const warned = one.warnings?.map((text) => `warning: ${text}\n`).join('') ?? '';
  const told = warned === '' ? [] : [`      <system-err>${escaped(warned)}</system-err>`];
  if (verdict === 'passed') {
    return told.length === 0 ? [`${opening}/>`] : [`${opening}>`, ...told, '    </testcase>'];
  }
  const element = elements[verdict];
  const said = `      <${element}${attributes(message === '' ? {} : { message })}`;
  const inner = details === '' ? `${said}/>` : `${said}>${escaped(details)}</${element}>`;
  return [`${opening}>`, inner, ...told, '    </testcase>'];
}

function attributes(values: Readonly<Record<string, string>>): string {
  return Object.entries(values)
    .map(([name, value]) => ` ${name}="${escaped(value).replace(/[\t\n\r]/g, numbered)}"`)
    .join('');
}

const numbered = (char: string): string => `&#${char.charCodeAt(0)};`;

// XML 1.0 cannot represent these characters, even as character references.
const forbidden = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]/g;

function escaped(text: string): string {
  return text.replace(forbidden, '\ufffd').replace(/[&<>"']/g, numbered);
}
