/** Tests the reporters: their output, its destination, and the escaping of user-supplied text. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { githubAnnotations, githubSummary } from '../../../conformance/ui/reporters/github.ts';
import { htmlReport } from '../../../conformance/ui/reporters/html/htmlReport.ts';
import { formatJunit } from '../../../conformance/ui/reporters/junit.ts';
import { formatVerifyReport } from './verifyTerminal.ts';
import { parseReporter, printOutcome } from '../../../conformance/ui/reporters/reporters.ts';
import type { Reporter, Sinks } from '../../../conformance/ui/reporters/reporters.ts';
import type { VerifyReport } from '../../../conformance/report/schemas/verifyReport.ts';
import { UsageError } from '../../../conformance/base/errors/usageError.ts';
import { fullOutcome } from './pages.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-reporters-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const pathTo = (name: string): string => join(folder, name);

const hostileText = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.constantFrom(
    '</script><img src=x onerror=alert(1)>',
    '"><svg onload=alert(1)>',
    ']]>&lt;!--',
    '\r\n::error::x\n::set-output name=a::b',
    '\u0000\u0008\u001b[31m\u007f\ufffe',
    '```\n# heading | cell',
  ),
);

async function captureOutput(
  reporters: readonly Reporter[],
  environment: NonNullable<Sinks['environment']> = {},
): Promise<{ code: number; out: string; err: string }> {
  const [out, err]: [string[], string[]] = [[], []];
  const sink = (list: string[]) => ({ write: (text: string) => list.push(text) });
  const sinks = { stdout: sink(out), stderr: sink(err), environment };
  const code = await printOutcome(fullOutcome(), reporters, sinks);
  return { code, out: out.join(''), err: err.join('') };
}

describe('JUnit', () => {
  it('distinguishes failures, errors and skipped cases, with their reasons', () => {
    const text = formatJunit(fullOutcome());
    expect(text).toContain(
      '<testsuites name="bisim" tests="4" failures="1" errors="1" skipped="1"',
    );
    expect(text).toContain('<failure message="missing">the code cannot</failure>');
    expect(text).toContain('<error message="old"/>');
    expect(text).toContain('<skipped message="long tier"/>');
    expect(text).toContain('<testcase name="MCRegister" classname="specs" time="1.250"/>');
    expect(text).toContain('file="specs/A.tla" line="12"');
  });

  it('is well-formed XML with only JUnit elements, for any user-supplied text', () => {
    const junitElements = new Set([
      'testsuites',
      'testsuite',
      'testcase',
      'failure',
      'error',
      'skipped',
    ]);
    fc.assert(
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
  });
});

describe('GitHub annotations', () => {
  it('name the file and line of a failure', () => {
    expect(githubAnnotations(fullOutcome())).toContain(
      '::error file=specs/A.tla,line=12,title=specs%3A edge::missing%0Athe code cannot\n',
    );
  });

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

  it('have one workflow command per line, for any user-supplied text', () => {
    const expected = githubAnnotations(fullOutcome()).split('\n').length;
    fc.assert(
      fc.property(hostileText, (payload) => {
        const lines = githubAnnotations(fullOutcome(payload)).split(/\r\n|\r|\n/);
        expect(lines).toHaveLength(expected);
        const command = /^::(error|notice) [^:]*::/;
        for (const line of lines.slice(0, -1)) expect(line).toMatch(command);
      }),
    );
  });

  it('put all user-supplied text of the summary in a code fence or escape it', () => {
    fc.assert(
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
  const outcome = {
    ...fullOutcome(),
    cases: [{ group: 'A.tla', name: 'A.cfg', verdict: 'passed', file: 'A.tla', warnings }] as const,
  };

  it('appear in JUnit, annotations, the summary and the HTML report', async () => {
    expect(formatJunit(outcome)).toContain(`<system-err>warning: ${warnings[0]}\n</system-err>`);
    expect(githubAnnotations(outcome)).toBe(
      `::warning file=A.tla,title=A.tla%3A A.cfg::${warnings[0]}\n`,
    );
    expect(githubSummary(outcome)).toContain(`warning: ${warnings[0]}`);
    expect(await htmlReport(outcome)).toMatch(/<section id="warnings"[^]*has changed since/);
  });

  it('appear in the text output of verify, with the name of their model', () => {
    const report = {
      schema: 'bisim.verify.1',
      models: [{ name: 'A', verdict: 'ok', actions: [], problems: [], warnings }],
      mutants: { killed: 0, total: 0, list: [] },
      knownBad: { rejected: 0, total: 0 },
      environment: { java: null, tlc: null, node: '20' },
      skipped: [],
      problems: [],
    } as unknown as VerifyReport;
    expect(formatVerifyReport(report)).toContain(`warning: A: ${warnings[0]}\n`);
  });
});

describe('reporters', () => {
  it('reject an invalid specification before anything runs', () => {
    expect(() => parseReporter('xml')).toThrow(UsageError);
    expect(() => parseReporter('html=')).toThrow(/is missing a file name/);
    expect(parseReporter('html=a=b')).toEqual({ kind: 'html', file: 'a=b' });
  });

  it('reject two reporters that write to stdout or to the same file', async () => {
    await expect(captureOutput([{ kind: 'json' }, { kind: 'junit' }])).rejects.toThrow(
      /both print/,
    );
    const file = pathTo('same');
    const sameFileRun = captureOutput([
      { kind: 'html', file },
      { kind: 'junit', file },
    ]);
    await expect(sameFileRun).rejects.toThrow(/would write/);
  });

  it('print text in addition to writing files, and create missing folders', async () => {
    const file = pathTo('deep/er/report.html');
    const { code, out } = await captureOutput([{ kind: 'html', file }]);
    expect([code, out]).toEqual([1, 'text\n']);
    expect(readFileSync(file, 'utf8')).toMatch(/^<!doctype html>/);
  });

  it('report a file that cannot be written, and still write the other outputs', async () => {
    writeFileSync(pathTo('file'), '');
    mkdirSync(pathTo('folder'));
    const good = pathTo('good.xml');
    const { out, err } = await captureOutput([
      { kind: 'html', file: pathTo('file/below.html') },
      { kind: 'github', file: pathTo('folder') },
      { kind: 'junit', file: good },
      { kind: 'json' },
    ]);
    expect(JSON.parse(out)).toMatchObject({ verdict: 'violation' });
    expect(readFileSync(good, 'utf8')).toMatch(/<testsuites/);
    expect(err.match(/cannot write [^]*?\nnext: /g)).toHaveLength(2);
    expect(readdirSync(folder).filter((name) => name.endsWith('.part'))).toEqual([]);
  });

  it('exit with 3 if the run passed but a file cannot be written', async () => {
    writeFileSync(pathTo('plain'), '');
    const sinks = { stdout: { write: () => true }, stderr: { write: () => true } };
    const passed = { ...fullOutcome(), exitCode: 0 };
    const file = pathTo('plain/below');
    expect(await printOutcome(passed, [{ kind: 'json', file }], sinks)).toBe(3);
    expect(await printOutcome(fullOutcome(), [{ kind: 'json', file }], sinks)).toBe(1);
  });

  it('give text and editors the final exit code, whatever the order of the reporters', async () => {
    writeFileSync(pathTo('plain'), '');
    const passed = { ...fullOutcome(), exitCode: 0, ending: { summary: '1 model' } };
    const reporters = [
      { kind: 'text', file: pathTo('out.txt') },
      { kind: 'editor', file: pathTo('editor.txt') },
      { kind: 'editor' },
      { kind: 'json', file: pathTo('plain/below') },
    ] as const;
    let printed = '';
    const stdout = { write: (text: string) => (printed += text), isTTY: true };
    await printOutcome(passed, reporters, { stdout });
    expect(printed).toMatch(/\nERROR \(exit 3\)\n$/);
    expect(readFileSync(pathTo('editor.txt'), 'utf8')).toBe(printed);
    expect(readFileSync(pathTo('out.txt'), 'utf8')).toMatch(/\nERROR: .* \(exit 3\)\n$/);
  });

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

  it('annotate on stderr under GitHub Actions, so that stdout stays the same', async () => {
    const summary = pathTo('summary.md');
    const environment = { GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: summary };
    const onGithub = await captureOutput([{ kind: 'json' }], environment);
    const elsewhere = await captureOutput([{ kind: 'json' }]);
    expect(onGithub.out).toBe(elsewhere.out);
    expect([onGithub.err, elsewhere.err]).toEqual([githubAnnotations(fullOutcome()), '']);
    expect(readFileSync(summary, 'utf8')).toMatch(/^### bisim verify/);
    const explicit = await captureOutput([{ kind: 'github' }], environment);
    expect([explicit.out, explicit.err]).toEqual([githubAnnotations(fullOutcome()), '']);
  });
});
