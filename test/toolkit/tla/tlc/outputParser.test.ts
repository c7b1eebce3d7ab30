// Tests the parser of TLC's output. The numbers in messages are TLC's message codes, followed by
// the severity (0 is information, 1 an error and 4 a state).

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { FrameReader } from '../../../../conformance/tla/tlc/frames.ts';
import { TlcReader } from '../../../../conformance/tla/tlc/outputParser.ts';
import type { TlcProgress, TlcOutput } from '../../../../conformance/tla/tlc/result.ts';
import { forAll } from '../../../forAll.ts';

/** Formats one message as TLC prints it. */
const message = (code: number, severity: number, text: string): string =>
  `@!@!@STARTMSG ${code}:${severity} @!@!@\n${text}\n@!@!@ENDMSG ${code} @!@!@\n`;

const startupOutput = [
  message(2262, 0, 'TLC2 Version 2.19 of 08 August 2024 (rev: 5a47802)'),
  message(2220, 0, 'Starting SANY...'),
  'Parsing file /w/K.tla\nSemantic processing of module K\n',
  message(2219, 0, 'SANY finished.'),
  message(2185, 0, 'Starting... (2026-11-21 07:13:32)'),
].join('');

function parseOutput(
  text: string,
  exitCode?: number,
  onProgress?: (p: TlcProgress) => void,
): TlcOutput {
  const reader = new TlcReader(onProgress);
  const frames = new FrameReader((event) => reader.handleEvent(event));
  frames.push(Buffer.from(text));
  frames.end();
  return reader.finish(exitCode);
}

const state = (head: string, body: string): string => message(2217, 4, `${head}\n${body}\n`);
const stepLocation = 'line 7, col 8 to line 7, col 49 of module K>';

describe('TlcReader', () => {
  it("keeps a JVM's crash report apart from what the spec has printed", () => {
    const report = '# A fatal error has been detected by the Java Runtime Environment:\n#  SIGBUS';
    expect(parseOutput(`${startupOutput}"mine"\n#\n${report}\n`, 134)).toMatchObject({
      kind: 'crash',
      prints: ['"mine"'],
      warnings: [`Java printed:\n${report}`],
    });
  });

  // TLC 2.18 sometimes exits before its reporter thread has printed the number of states.
  it('accepts a simulation that finished without statistics, but only if it had initial states', () => {
    const simulationOutput = (...more: string[]): string =>
      [message(2188, 0, 'Running Random'), startupOutput, ...more].join('');
    const initialStatesMessage = (states: number): string =>
      message(2269, 0, `Computed ${states} initial states...`);
    const finished = message(2186, 0, 'Finished in 938ms at (2026-11-21 16:23:18)');
    expect(parseOutput(simulationOutput(initialStatesMessage(2), finished), 0)).toMatchObject({
      verdict: 'ok',
      initial: 2,
    });
    for (const text of [
      simulationOutput(initialStatesMessage(2)),
      simulationOutput(finished),
      simulationOutput(initialStatesMessage(0), finished),
    ]) {
      expect(parseOutput(text, 0)).toMatchObject({ verdict: 'error', kind: 'crash' });
    }
    expect(parseOutput(`${startupOutput}${initialStatesMessage(2)}${finished}`, 0).verdict).toBe(
      'error',
    );
  });

  it('reads the counts of a successful run, including thousands separators', () => {
    const progressReports: TlcProgress[] = [];
    const text = [
      startupOutput,
      message(
        2191,
        0,
        'Finished computing initial states: 1,234 states generated, with 1,200 of them distinct at 2026-11-21.',
      ),
      message(
        2200,
        0,
        'Progress(1,002) at 2026-11-21 07:13:32: 1,402,306 states generated (1,052 s/min), 50,816 distinct states found (877 ds/min), 3,100 states left on queue.',
      ),
      message(2193, 0, 'Model checking completed. No error has been found.'),
      message(
        2199,
        0,
        '2402306 states generated, 60816 distinct states found, 0 states left on queue.',
      ),
      message(2194, 0, 'The depth of the complete state graph search is 1,021.'),
    ].join('');
    const result = parseOutput(text, 0, (progress) => progressReports.push(progress));
    expect(result).toMatchObject({
      verdict: 'ok',
      version: '2.19',
      initial: 1200,
      generated: 2_402_306,
      distinct: 60_816,
      queue: 0,
      depth: 1021,
    });
    expect(progressReports).toEqual([
      { phase: 'search', depth: 1002, generated: 1_402_306, distinct: 50_816, queue: 3100 },
    ]);
  });

  it("is ok only if both TLC's output and its exit code report success", () => {
    expect(parseOutput(startupOutput, 0).verdict).toBe('error');
    expect(parseOutput('', 0)).toMatchObject({ verdict: 'error', kind: 'crash' });
    const success = message(2193, 0, 'Model checking completed. No error has been found.');
    expect(parseOutput(startupOutput + success, 12)).toMatchObject({
      verdict: 'violation',
      kind: 'invariant',
    });
    expect(parseOutput(startupOutput + success).verdict).toBe('unknown');
  });

  it('reads an invariant, its trace, and values wrapped over lines', () => {
    const text = [
      startupOutput,
      message(2110, 1, 'Invariant BelowInv is violated.'),
      message(2121, 1, 'The behavior up to this point is:'),
      state('1: <Initial predicate>', '/\\ x = 0\n/\\ msgs = {}'),
      state(
        `2: <Inc ${stepLocation}`,
        '/\\ x = 1\n/\\ msgs = { [type |-> "a"],\n  [type |-> "b = /\\\\"] }',
      ),
    ].join('');
    const result = parseOutput(text, 12);
    expect(result).toMatchObject({ verdict: 'violation', kind: 'invariant', property: 'BelowInv' });
    expect(result.trace).toEqual([
      { state: { x: '0', msgs: '{}' } },
      {
        action: 'Inc',
        location: { file: 'K.tla', line: 7, column: 8 },
        state: { x: '1', msgs: '{ [type |-> "a"],\n  [type |-> "b = /\\\\"] }' },
      },
    ]);
  });

  it('reads the state of a single variable, which has no bullet', () => {
    const text =
      startupOutput +
      message(2110, 1, 'Invariant I is violated.') +
      state('1: <Initial predicate>', 'x = << 1,\n  2 >>');
    expect(parseOutput(text, 12).trace).toEqual([{ state: { x: '<< 1,\n  2 >>' } }]);
  });

  it('reads an invariant and a property that fail in an initial state', () => {
    const readInitialViolation = (code: number, subject: string): TlcOutput =>
      parseOutput(
        startupOutput +
          message(code, 1, `${subject} is violated by the initial state:\n/\\ x = 0\n/\\ y = 1\n`),
        12,
      );
    expect(readInitialViolation(2107, 'Invariant Inv0')).toMatchObject({
      kind: 'invariant',
      property: 'Inv0',
      trace: [{ state: { x: '0', y: '1' } }],
    });
    expect(readInitialViolation(2108, 'Property P')).toMatchObject({
      kind: 'action-property',
      property: 'P',
    });
  });

  it.each([
    [2112, 'Action property Up is violated.', 'action-property', 13],
    [2114, 'Deadlock reached.', 'deadlock', 11],
    [2116, 'Temporal properties were violated.', 'liveness', 13],
    [
      2132,
      'The first argument of Assert evaluated to FALSE; the second argument was:\n"boom"',
      'assert',
      14,
    ],
    [2404, 'Postcondition P is violated.', 'assume', 10],
  ])('message %i is a violation', (code, text, kind, exitCode) => {
    expect(parseOutput(startupOutput + message(code, 1, text), exitCode)).toMatchObject({
      verdict: 'violation',
      kind,
    });
  });

  it('reads liveness counterexamples that end in stuttering or in a cycle', () => {
    const head =
      startupOutput +
      message(2116, 1, 'Temporal properties were violated.\n') +
      message(2264, 1, 'The following behavior constitutes a counter-example:\n') +
      state('1: <Initial predicate>', '/\\ x = 0\n/\\ y = 1');
    expect(parseOutput(head + message(2218, 4, '2: Stuttering'), 13).lasso).toBe('stuttering');
    const cycleResult = parseOutput(
      head + message(2122, 4, `5: Back to state: <Back ${stepLocation}`),
      13,
    );
    // `lasso` is the step to which the cycle returns, and `back` is the action that returns to it.
    expect([cycleResult.lasso, cycleResult.back]).toEqual([5, { action: 'Back' }]);
  });

  it('reports the location of a false ASSUME', () => {
    const text =
      startupOutput +
      message(2104, 1, 'Assumption line 10, col 8 to line 10, col 20 of module K is false.');
    expect(parseOutput(text, 10)).toMatchObject({
      verdict: 'violation',
      kind: 'assume',
      location: { file: 'K.tla', line: 10, column: 8 },
    });
  });

  it('reports the innermost location of an evaluation error', () => {
    const text =
      startupOutput +
      message(2184, 1, 'Attempted to apply Head to the empty sequence.') +
      message(
        2103,
        1,
        'The error occurred when TLC was evaluating the nested\nexpressions at the following positions:\n0. Line 12, column 9 to line 12, column 38 in K\n1. Line 12, column 14 to line 12, column 23 in K\n\n',
      );
    expect(parseOutput(text, 255)).toMatchObject({
      verdict: 'error',
      kind: 'evaluation',
      location: { file: 'K.tla', line: 12, column: 14 },
    });
  });

  it.each([
    [1001, 'Java ran out of memory.', 'memory'],
    [
      1000,
      'TLC threw an unexpected exception.\njava.lang.OutOfMemoryError\n: Java heap space',
      'memory',
    ],
    [
      1000,
      'TLC threw an unexpected exception.\njava.io.IOException: No space left on device',
      'disk',
    ],
    [2127, 'when writing the disk (StatePoolWriter.run): x', 'disk'],
  ])('message %i is inconclusive', (code, text, kind) => {
    const violation = message(2110, 1, 'Invariant I is violated.');
    expect(parseOutput(startupOutput + message(code, 1, text), 153)).toMatchObject({
      verdict: 'unknown',
      kind,
    });
    expect(parseOutput(startupOutput + violation + message(code, 1, text), 12).kind).toBe(kind);
  });

  it('detects a JVM that exited because it ran out of memory', () => {
    const text = `${startupOutput}Terminating due to java.lang.OutOfMemoryError: Java heap space\n`;
    expect(parseOutput(text, 3)).toMatchObject({ verdict: 'unknown', kind: 'memory' });
  });

  it.each([
    [2222, 'The constant parameter N is not assigned a value by the configuration file.'],
    [
      2229,
      'The invariant Zork specified in the configuration file\nis not defined in the specification.',
    ],
  ])('message %i is an error in the cfg', (code, text) => {
    expect(parseOutput(startupOutput + message(code, 1, text), 151)).toMatchObject({
      verdict: 'error',
      kind: 'config',
      message: text,
    });
  });

  const readSanyFailure = (lines: string): TlcOutput =>
    parseOutput(
      message(2220, 0, 'Starting SANY...') +
        lines +
        message(2219, 0, 'SANY finished.') +
        message(3002, 1, 'Parsing or semantic analysis failed.'),
      150,
    );

  it('reports the file, line and message of a syntax error', () => {
    const result = readSanyFailure(
      'Parsing file /w/Bad.tla\n***Parse Error***\nWas expecting "==== or more Module body"\nEncountered "1" at line 5, column 20 and token "+" \n\nResidual stack trace follows:\nModule definition\n',
    );
    expect(result).toMatchObject({
      verdict: 'error',
      kind: 'parse',
      location: { file: 'Bad.tla', line: 5, column: 20 },
    });
    expect(result.message).toContain('Encountered "1"');
  });

  it('reports the file, line and message of a precedence conflict', () => {
    const result = readSanyFailure(
      'Parsing file /w/P.tla\n***Parse Error***\n\n  Precedence conflict between ops % in block line 4, col 15 to line 4, col 15 of module P and +.\n\nResidual stack trace follows:\nExtendableExpr starting at line 4, column 17.\n',
    );
    expect(result).toMatchObject({ location: { file: 'P.tla', line: 4, column: 15 } });
    expect(result.message).toMatch(/^Precedence conflict between ops % .* and \+\.$/);
  });

  it('reports the file, line and message of an unknown operator and of a missing module', () => {
    const semantic = readSanyFailure(
      "Parsing file /w/Bad.tla\nSemantic errors:\n\n*** Errors: 1\n\nline 5, col 14 to line 5, col 14 of module Bad2\n\nUnknown operator: `y'.\n\n",
    );
    expect(semantic).toMatchObject({
      message: "Unknown operator: `y'.",
      location: { file: 'Bad2.tla', line: 5, column: 14 },
    });
    const missing = readSanyFailure(
      'Parsing file /w/Bad3.tla\n\nFatal errors while parsing TLA+ spec in file Bad3\n\ntla2sany.semantic.AbortException\n*** Abort messages: 1\n\nUnknown location\n\nCannot find source file for module Nope imported in module Bad3.\n',
    );
    expect(missing.message).toBe(
      'Cannot find source file for module Nope imported in module Bad3.',
    );
  });

  it("keeps the last coverage of each action, and strips TLC 1.8's parameters from its name", () => {
    const coverageOutput = (...texts: string[]): string =>
      message(2201, 0, 'The coverage statistics at 2026-11-21 07:13:32') +
      texts.map((text) => message(2772, 0, text)).join('') +
      message(2202, 0, 'End of statistics.');
    const location = 'line 33, col 1 to line 33, col 6 of module Voting>';
    const text =
      startupOutput +
      coverageOutput(`<Ask ${location}: 1:2`) +
      coverageOutput(`<Ask ${location}: 1,003:2,007`, `<Answer(s1, b) ${location}: 0:0`);
    expect(parseOutput(text, 0).coverage).toMatchObject([
      { action: 'Ask', module: 'Voting', distinct: 1003, generated: 2007 },
      { action: 'Answer', distinct: 0, generated: 0 },
    ]);
  });

  it("returns what the spec printed, without SANY's output", () => {
    expect(parseOutput(`${startupOutput}<<"shout", 0>>\n<< 1,\n   2 >>\n`, 0).prints).toEqual([
      '<<"shout", 0>>',
      '<< 1,',
      '   2 >>',
    ]);
  });

  const anyMessage = fc.record({
    code: fc.oneof(
      fc.constantFrom(2110, 2116, 2121, 2122, 2190, 2199, 2200, 2217, 2218, 2262, 2772, 3002),
      fc.nat(9999),
    ),
    severity: fc.nat(4),
    text: fc.string({ maxLength: 80 }),
  });
  forAll([fc.array(anyMessage), fc.option(fc.nat(255), { nil: undefined })])(
    'accepts arbitrary messages, and reports ok only if TLC exited with 0',
    (messages, exitCode) => {
      const text = messages.map((each) => message(each.code, each.severity, each.text)).join('');
      const result = parseOutput(text, exitCode);
      if (result.verdict === 'ok') expect(exitCode).toBe(0);
      expect(Number.isNaN(result.distinct + result.generated + result.depth + result.initial)).toBe(
        false,
      );
    },
  );
});
