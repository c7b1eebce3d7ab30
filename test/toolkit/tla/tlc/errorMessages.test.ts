/**
 * Tests the parsing of TLC's error messages. Each message is reproduced as TLC 2.18 prints it,
 * between markers that hold its numeric code and its severity (0 is information, 1 an error and 4 a
 * state).
 */
import { describe, expect, it } from 'vitest';
import { FrameReader } from '../../../../conformance/tla/tlc/frames.ts';
import { TlcReader } from '../../../../conformance/tla/tlc/outputParser.ts';
import type { TlcOutput } from '../../../../conformance/tla/tlc/result.ts';

const startMarker = (code: number, severity: number): string =>
  `@!@!@STARTMSG ${code}:${severity} @!@!@`;
const endMarker = (code: number): string => `@!@!@ENDMSG ${code} @!@!@`;
/** Formats a message whose lines may contain nested messages. */
const framedMessage = (code: number, severity: number, ...lines: string[]): string =>
  [startMarker(code, severity), ...lines, endMarker(code), ''].join('\n');
/** Formats the nested message in which TLC wraps the text of an exception. */
const nestedReason = (code: number, text: string): string =>
  [startMarker(code, 0), text, endMarker(code)].join('\n');
const emptyHeadReason = nestedReason(2184, 'Attempted to apply Head to the empty sequence.');
const errorPositions = (...positions: string[]): string =>
  framedMessage(
    2103,
    1,
    'The error occurred when TLC was evaluating the nested',
    'expressions at the following positions:',
    ...positions,
    '',
    '',
  );
const unexpectedException = [
  'TLC threw an unexpected exception.',
  'This was probably caused by an error in the spec or model.',
  'See the User Output or TLC Console for clues to what happened.',
];
const state = (number: number, text: string): string =>
  framedMessage(2217, 4, `${number}: <Initial predicate>`, text, '');

function parseOutput(text: string, exitCode: number): TlcOutput {
  const reader = new TlcReader();
  const frames = new FrameReader((event) => reader.handleEvent(event));
  frames.push(Buffer.from(framedMessage(2262, 0, 'TLC2 Version 2.18 of 20 March 2023') + text));
  frames.end();
  return reader.finish(exitCode);
}

it('reports the expected token and the line of a cfg syntax error', () => {
  const output = framedMessage(
    1000,
    1,
    ...unexpectedException,
    'The exception was a tlc2.tool.ConfigFileException',
    ': TLC found an error in the configuration file at line 3',
    'It was expecting = or <-, but did not find it.',
  );
  expect(parseOutput(output, 255)).toMatchObject({
    kind: 'config',
    message:
      'TLC found an error in the configuration file at line 3\nIt was expecting = or <-, but did not find it.',
  });
});

it('reports which variable an initial state lacks', () => {
  const output = framedMessage(
    1000,
    1,
    'current state is not a legal state',
    'While working on the initial state:',
    '/\\ x = 0',
    '/\\ y = null',
  );
  expect(parseOutput(output, 255).message).toBe(
    'current state is not a legal state: Init gives no value to y',
  );
});

describe('an error whose reason is a nested message', () => {
  it('reports the reason, invariant and behaviour for an invariant in a later state', () => {
    const output = framedMessage(2111, 1, 'Evaluating invariant Inv failed.', emptyHeadReason);
    const behaviour =
      framedMessage(2121, 1, 'The behavior up to this point is:') + state(1, 'x = <<>>');
    expect(parseOutput(output + behaviour, 76)).toMatchObject({
      verdict: 'error',
      kind: 'evaluation',
      property: 'Inv',
      message: 'Evaluating invariant Inv failed.\nAttempted to apply Head to the empty sequence.',
      trace: [{ state: { x: '<<>>' } }],
    });
  });

  it('reports the reason and location for an invariant in an initial state', () => {
    const output = framedMessage(1000, 1, emptyHeadReason);
    const positions = errorPositions(
      '0. Line 4, column 9 to line 4, column 16 in K',
      '1. Line 6, column 8 to line 6, column 14 in K',
    );
    expect(parseOutput(output + positions, 75)).toMatchObject({
      kind: 'evaluation',
      message: 'Attempted to apply Head to the empty sequence.',
      location: { file: 'K.tla', line: 6, column: 8 },
    });
  });

  it('is extracted from the middle of a line, after a Java exception name', () => {
    const output = framedMessage(
      1000,
      1,
      ...unexpectedException,
      'The exception was a java.lang.RuntimeException',
      `: tlc2.tool.EvalException: ${emptyHeadReason}`,
    );
    expect(parseOutput(output, 255).message).toBe('Attempted to apply Head to the empty sequence.');
  });

  it('includes the state that follows it', () => {
    const head = 'While working on the initial state:';
    const output = framedMessage(
      2102,
      1,
      emptyHeadReason,
      head,
      '/\\ x = <<>>',
      '/\\ y = { 1,',
      '  2 }',
      '',
    );
    expect(parseOutput(output, 255)).toMatchObject({
      kind: 'evaluation',
      message: 'Attempted to apply Head to the empty sequence.',
      trace: [{ state: { x: '<<>>', y: '{ 1,\n  2 }' } }],
    });
  });

  it('reports the reason and location for an ASSUME', () => {
    const head = 'Evaluating assumption line 4, col 8 to line 4, col 21 of module K failed.';
    expect(parseOutput(framedMessage(2105, 1, head, emptyHeadReason), 10)).toMatchObject({
      verdict: 'error',
      kind: 'evaluation',
      message: `${head}\nAttempted to apply Head to the empty sequence.`,
      location: { file: 'K.tla', line: 4, column: 8 },
    });
  });

  it.each([
    ['an invariant', 2111, ['Evaluating invariant Inv failed.'], 76],
    [
      'a random walk',
      1000,
      [...unexpectedException, 'The exception was a tlc2.tool.EvalException'],
      255,
    ],
    ['Init', 1000, [], 75],
  ])('is a violation if it is a failed Assert in %s', (_where, code, lines, exitCode) => {
    const assert =
      'The first argument of Assert evaluated to FALSE; the second argument was:\n"big"';
    const output = framedMessage(code, 1, ...lines, nestedReason(2132, assert));
    const result = parseOutput(output, exitCode);
    expect(result).toMatchObject({ verdict: 'violation', kind: 'assert' });
    expect(result.message).toContain(assert);
  });
});

describe('an error whose reason is plain text', () => {
  const text = 'A non-function (an integer) was applied as a function.';
  const location = 'line 6, col 8 to line 6, col 11 of module K';
  const initialStateError = framedMessage(
    2102,
    1,
    text,
    location,
    'While working on the initial state:',
    'x = 0',
    '',
  );

  it('reports the reason, location and state for an initial state', () => {
    expect(
      parseOutput(
        initialStateError + errorPositions('0. Line 4, column 9 to line 4, column 13 in K'),
        75,
      ),
    ).toMatchObject({
      verdict: 'error',
      kind: 'evaluation',
      message: `${text}\n${location}`,
      location: { file: 'K.tla', line: 6, column: 8 },
      trace: [{ state: { x: '0' } }],
    });
  });

  it('is an error even if a depth-first search exits with 0', () => {
    const statistics = framedMessage(2204, 0, '1 states generated, 1 distinct states found.');
    expect(parseOutput(initialStateError + statistics, 0)).toMatchObject({
      verdict: 'error',
      kind: 'evaluation',
    });
  });

  it("omits TLC's boilerplate around an exception, but keeps what TLC was doing", () => {
    const words = ['In applying the function', '<<1>>,', 'the first argument is:', '0'];
    const activity = 'The error occurred when TLC was computing the set of next states.';
    const exception = 'The exception was a java.lang.RuntimeException';
    const output = framedMessage(
      1000,
      1,
      ...unexpectedException.slice(0, 2),
      activity,
      exception,
      `: ${words.join('\n')}`,
    );
    expect(parseOutput(output, 255).message).toBe([...words, activity].join('\n'));
  });

  it('explains infinite recursion without including the stack trace', () => {
    const name = 'java.lang.StackOverflowError';
    const stack = Array.from({ length: 1_000 }, () => '\tat tlc2.tool.impl.Tool.eval(Tool.java:1)');
    const output = framedMessage(
      1000,
      1,
      ...unexpectedException,
      `The exception was a ${name}`,
      name,
      ...stack,
      '',
    );
    const { message = '' } = parseOutput(output, 75);
    expect(message).toContain('recursive function definition');
    expect(message.length).toBeLessThan(400);
  });

  it('keeps the name of an exception that is not an error in the spec', () => {
    const name = 'java.lang.NullPointerException';
    const output = framedMessage(
      1000,
      1,
      ...unexpectedException,
      `The exception was a ${name}`,
      ': "x" is null',
    );
    expect(parseOutput(output, 255).message).toContain(`${name}\n: "x" is null`);
  });

  it('is reported once if TLC prints it twice', () => {
    const repeatedMessage = `TLC was unable to fingerprint.\n\nReason:\n${text}\n${location}`;
    expect(
      parseOutput(initialStateError + framedMessage(2147, 1, repeatedMessage), 75).message,
    ).toBe(repeatedMessage);
  });

  it('is a warning if it follows a violation, for example when the trace cannot be recovered', () => {
    const lost = 'Failed to recover the next state from its fingerprint.';
    const text =
      framedMessage(2110, 1, 'Invariant Inv is violated.') + framedMessage(2117, 1, lost);
    expect(parseOutput(text, 12)).toMatchObject({ verdict: 'violation', warnings: [lost] });
  });
});

describe('the coverage of an action that is a disjunction', () => {
  const coverageOutput = (...texts: string[]): string =>
    [
      framedMessage(2201, 0, 'The coverage statistics at 2026-12-18 03:44:54'),
      ...texts.map((text) => framedMessage(2772, 0, text)),
      framedMessage(2202, 0, 'End of statistics.'),
    ].join('');
  const reset = '<Reset line 6, col 1 to line 6, col 5 of module K';

  it('sums its disjuncts, using only the last statistics', () => {
    const text =
      coverageOutput(`${reset} (6 13 6 27)>: 0:1`) +
      coverageOutput(`${reset} (6 13 6 27)>: 1:1`, `${reset} (7 13 7 27)>: 0:2`);
    expect(parseOutput(text, 0).coverage).toMatchObject([
      { action: 'Reset', module: 'K', distinct: 1, generated: 3, location: { line: 6, column: 1 } },
    ]);
  });

  it('comes from the last complete statistics if TLC was stopped while printing the next', () => {
    const incomplete = framedMessage(2201, 0, 'The coverage statistics at 2026-12-18 03:45:54');
    expect(parseOutput(coverageOutput(`${reset}>: 3:4`) + incomplete, 0).coverage).toMatchObject([
      { generated: 4 },
    ]);
  });
});

describe('a Java with a different locale', () => {
  it.each(['1.234', '1\u202f234', '1\u00a0234', "1'234", '1’234', '1,234'])(
    'prints %s, which is parsed as 1234',
    (count) => {
      const words = `${count} states generated, ${count} distinct states found, 0 states left on queue.`;
      const counts = parseOutput(
        framedMessage(2200, 0, `Progress(7) at 2026-12-18 03:44:54: ${words}`),
        0,
      );
      expect(counts).toMatchObject({ depth: 7, generated: 1234, distinct: 1234, queue: 0 });
    },
  );
});

describe('printed output of the spec', () => {
  it('excludes the lines that Java and the distributed server print at startup', () => {
    const reader = new TlcReader();
    const frames = new FrameReader((event) => reader.handleEvent(event));
    const java = 'OpenJDK 64-Bit Server VM warning: Sharing is not supported here';
    const server = 'TLC2 TLC Server Version 2.18 of 20 March 2023';
    frames.push(Buffer.from(`${java}\n${server}\n<<"mine", 1>>\n`));
    frames.end();
    expect(reader.finish(0)).toMatchObject({ version: '2.18', prints: ['<<"mine", 1>>'] });
  });
});
