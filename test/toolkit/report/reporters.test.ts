/**
 * Tests the reporters on outcomes that a small project does not give, and their escaping of
 * user-supplied text. The transcripts of the topic `reporters` show their output and its destination.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { gap } from '../../../conformance/base/verdict/findings.ts';
import { githubAnnotations, githubSummary } from '../../../conformance/ui/reporters/github.ts';
import { htmlReport } from '../../../conformance/ui/reporters/html/htmlReport.ts';
import { formatJunit } from '../../../conformance/ui/reporters/junit.ts';
import { printOutcome } from '../../../conformance/ui/reporters/reporters.ts';
import { fullOutcome } from './pages.ts';
import { anyCodePoint } from '../../anyCodePoint.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-reporters-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const pathTo = (name: string): string => join(folder, name);

const hostileText = fc.oneof(
  fc.string({ unit: anyCodePoint }),
  fc.constantFrom(
    '</script><img src=x onerror=alert(1)>',
    '"><svg onload=alert(1)>',
    ']]>&lt;!--',
    '\r\n::error::x\n::set-output name=a::b',
    '\u0000\u0008\u001b[31m\u007f\ufffe',
    '```\n# heading | cell',
  ),
);

describe('JUnit', () => {
  it('distinguishes failures, errors and skipped cases, with their reasons', () => {
    const text = formatJunit(fullOutcome());
    expect(text).toContain(
      '<testsuites name="bisim" tests="4" failures="1" errors="1" skipped="1"',
    );
    expect(text).toContain(
      '<failure message="missing">missing\nthe code cannot\nnext: run it again</failure>',
    );
    expect(text).toContain('<error message="old">old</error>');
    expect(text).toContain('<skipped message="long tier"/>');
    expect(text).toContain('<testcase name="MCRegister" classname="specs" time="1.250"/>');
    expect(text).toContain('file="specs/A.tla" line="12"');
  });

  it(
    'is well-formed XML with only JUnit elements, for any user-supplied text',
    { tags: 'slow' },
    async () => {
      const junitElements = new Set([
        'testsuites',
        'testsuite',
        'testcase',
        'failure',
        'error',
        'skipped',
      ]);
      await fc.assert(
        fc.property(hostileText, (payload) => {
          const openElements: string[] = [];
          const text = formatJunit(fullOutcome(payload)).replace(/^<\?xml[^?]*\?>/, '');
          expect(text).not.toMatch(/[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]/);
          const rest = text.replace(
            /<(\/?)([a-z]+)((?: [a-z]+="[^"<]*")*)(\/?)>/g,
            (_tag, closing: string, name: string, _attributes, empty: string) => {
              expect(junitElements).toContain(name);
              if (closing !== '') expect(openElements.pop()).toBe(name);
              else if (empty === '') openElements.push(name);
              return '';
            },
          );
          expect(openElements).toEqual([]);
          expect(rest).not.toMatch(/[<>"]|&(?!#\d+;)/);
        }),
      );
    },
  );
});

describe('GitHub annotations', () => {
  it('have paths relative to the repository root, from any working directory', () => {
    const cwd = pathTo('repository/packages/store');
    mkdirSync(cwd, { recursive: true });
    const annotations = (environment = {}): string =>
      githubAnnotations(fullOutcome(), { cwd, environment });
    expect(annotations()).toMatch(/^::error file=specs\/A\.tla,/);
    const workspace = { GITHUB_WORKSPACE: pathTo('repository') };
    expect(annotations(workspace)).toMatch(/^::error file=packages\/store\/specs\/A\.tla,/);
    expect(annotations({ GITHUB_WORKSPACE: pathTo('elsewhere') })).toMatch(
      /^::error file=specs\/A\.tla,/,
    );
    mkdirSync(pathTo('repository/.git'));
    expect(annotations()).toMatch(/^::error file=packages\/store\/specs\/A\.tla,/);
  });

  it.each([
    [10, '::error file=a.ts,line=10,title=gap%3A unrun-code::branch 10'],
    [30, '::error title=bisim::21 more errors'],
  ])('mark each of the %i places of a gap, and count what GitHub would drop', (length, last) => {
    const locations = Array.from({ length }, (_, i) => ({
      file: 'a.ts',
      line: i + 1,
      text: `branch ${i + 1}`,
    }));
    const gaps = [{ ...gap('unrun-code', 'branches never ran'), locations }];
    const report = { schema: 'bisim.verify.1', verdict: 'unknown', strict: true, gaps } as const;
    const lines = githubAnnotations({ exitCode: 4, report, text: '', cases: [] })
      .trimEnd()
      .split('\n');
    expect(lines).toHaveLength(10);
    expect(lines.at(-1)).toContain(last);
  });

  it('have one workflow command per line, for any user-supplied text', async () => {
    const expected = githubAnnotations(fullOutcome()).split('\n').length;
    await fc.assert(
      fc.property(hostileText, (payload) => {
        const lines = githubAnnotations(fullOutcome(payload)).split(/\r\n|\r|\n/);
        expect(lines).toHaveLength(expected);
        const command = /^::(error|notice) [^:]*::/;
        for (const line of lines.slice(0, -1)) expect(line).toMatch(command);
      }),
    );
  });

  it('put all user-supplied text of the summary in a code fence or escape it', async () => {
    await fc.assert(
      fc.property(hostileText, (payload) => {
        const text = githubSummary(fullOutcome(payload));
        const unfencedText = text.replace(/^(`{3,})\n[^]*?\n\1$/gm, '');
        expect(unfencedText).not.toMatch(/[<>`[\]!*_~]/);
      }),
    );
  });
});

describe('warnings about a model that passed', () => {
  const warnings = ['The PlusCal algorithm in module A has changed since its last translation.'];
  const problems = [
    { kind: 'tlc', severity: 'warning', summary: warnings[0]!, places: [] },
  ] as const;
  const outcome = {
    ...fullOutcome(),
    cases: [{ group: 'A.tla', name: 'A.cfg', verdict: 'passed', file: 'A.tla', problems }] as const,
  };

  it(
    'appear in JUnit, annotations, the summary and the HTML report',
    { tags: 'slow' },
    async () => {
      expect(formatJunit(outcome)).toContain(`<system-err>warning: ${warnings[0]}\n</system-err>`);
      expect(githubAnnotations(outcome)).toBe(
        `::warning file=A.tla,title=A.tla%3A A.cfg::${warnings[0]}\n`,
      );
      expect(githubSummary(outcome)).toContain(`warning: ${warnings[0]}`);
      expect(await htmlReport(outcome)).toMatch(/<section id="warnings"[^]*has changed since/);
    },
  );
});

describe('reporters', () => {
  it.each([
    [true, {}, '\u001b[1;31mFAILED\u001b[0m'],
    [true, { NO_COLOR: '1' }, 'FAILED'],
    [false, {}, 'FAILED'],
  ])('colour only the verdict (terminal: %s, %j)', async (isTTY, environment, verdict) => {
    let text = '';
    const stdout = { isTTY, write: (piece: string) => (text += piece) };
    const outcome = { ...fullOutcome(), ending: { summary: 'a\n\u001b[2K' } };
    await printOutcome(outcome, [], { stdout, environment });
    expect(text.split('\n').at(-2)).toBe(`${verdict}: a \\u001b[2K (exit 1)`);
  });
});
