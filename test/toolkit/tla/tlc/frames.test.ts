// Tests splitting TLC's output into frames and plain lines. A frame is one message between the
// markers `@!@!@STARTMSG code:severity @!@!@` and `@!@!@ENDMSG code @!@!@`. Its `reasons` are the
// codes of the messages nested in it, and it is `closed` if its end marker was seen.

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { FrameReader, type FrameEvent } from '../../../../conformance/tla/tlc/frames.ts';
import { forAll } from '../../../forAll.ts';

function read(...chunks: (string | Uint8Array)[]): FrameEvent[] {
  const events: FrameEvent[] = [];
  const reader = new FrameReader((event) => events.push(event));
  for (const chunk of chunks) reader.push(typeof chunk === 'string' ? Buffer.from(chunk) : chunk);
  reader.end();
  return events;
}

const frame = (code: number, lines: string[], closed = true, severity = 0): FrameEvent => ({
  type: 'frame',
  code,
  severity,
  lines,
  reasons: [],
  closed,
});
const line = (text: string): FrameEvent => ({ type: 'line', text });

describe('FrameReader', () => {
  it('separates messages from the lines between them', () => {
    const text =
      '@!@!@STARTMSG 2262:0 @!@!@\nTLC2 Version\n@!@!@ENDMSG 2262 @!@!@\nParsing file X\n@!@!@STARTMSG 2217:4 @!@!@\n1: <Init>\nx = 0\n\n@!@!@ENDMSG 2217 @!@!@\n';
    expect(read(text)).toEqual([
      frame(2262, ['TLC2 Version']),
      line('Parsing file X'),
      frame(2217, ['1: <Init>', 'x = 0', ''], true, 4),
    ]);
  });

  it('emits an unterminated message as unclosed', () => {
    expect(read('@!@!@STARTMSG 2110:1 @!@!@\nInvariant X')).toEqual([
      frame(2110, ['Invariant X'], false, 1),
    ]);
  });

  it('closes a message when the next one starts', () => {
    expect(
      read('@!@!@STARTMSG 1:0 @!@!@\na\n@!@!@STARTMSG 2:0 @!@!@\n@!@!@ENDMSG 2 @!@!@\n'),
    ).toEqual([frame(1, ['a'], false), frame(2, [])]);
  });

  it('merges nested messages into the enclosing one, even if they start in the middle of a line', () => {
    const inner = (text: string): string =>
      `@!@!@STARTMSG 2184:0 @!@!@\n${text}\n@!@!@ENDMSG 2184 @!@!@`;
    const text = `a\n: x: ${inner(`b\n${inner('c')}`)}; d\ne`;
    const whole = `@!@!@STARTMSG 1000:1 @!@!@\n${text}\n@!@!@ENDMSG 1000 @!@!@\nafter\n`;
    expect(read(whole)).toEqual([
      { ...frame(1000, ['a', ': x: b', 'c', '; d', 'e'], true, 1), reasons: [2184, 2184] },
      line('after'),
    ]);
  });

  it('closes an error whose end marker is missing when a state starts', () => {
    const text = '@!@!@STARTMSG 1:1 @!@!@\na\n@!@!@STARTMSG 2217:4 @!@!@\n@!@!@ENDMSG 2217 @!@!@\n';
    expect(read(text)).toEqual([frame(1, ['a'], false, 1), frame(2217, [], true, 4)]);
  });

  it('treats an end marker with a different code as text', () => {
    const text = '@!@!@STARTMSG 1:0 @!@!@\n@!@!@ENDMSG 2 @!@!@\n@!@!@ENDMSG 1 @!@!@\n';
    expect(read(text)).toEqual([frame(1, ['@!@!@ENDMSG 2 @!@!@'])]);
  });

  it('treats markers inside a line and malformed markers as text', () => {
    const text = '"@!@!@STARTMSG 1:0 @!@!@"\n@!@!@STARTMSG x:0 @!@!@\n@!@!@STARTMSG 1:0:2 @!@!@\n';
    expect(read(text).every(({ type }) => type === 'line')).toBe(true);
  });

  it('reads Windows line endings', () => {
    expect(read('@!@!@STARTMSG 1:0 @!@!@\r\na\r\n@!@!@ENDMSG 1 @!@!@\r\n')).toEqual([
      frame(1, ['a']),
    ]);
  });

  const text = fc.string({ unit: 'grapheme', maxLength: 30 }).map((s) => s.replace(/[\r\n]/g, ''));
  const body = text.filter((s) => !s.startsWith('@!@!@'));
  const anyEvent = fc.oneof(
    body.map((each) => line(each)),
    fc
      .record({ code: fc.nat(9999), severity: fc.nat(4), lines: fc.array(body, { maxLength: 5 }) })
      .map(({ code, severity, lines }) => frame(code, lines, true, severity)),
  );
  const formatEvent = (event: FrameEvent): string =>
    event.type === 'line'
      ? `${event.text}\n`
      : [
          `@!@!@STARTMSG ${event.code}:${event.severity} @!@!@`,
          ...event.lines,
          `@!@!@ENDMSG ${event.code} @!@!@`,
          '',
        ].join('\n');

  forAll([fc.array(anyEvent), fc.array(fc.nat(40))])(
    'round-trips events, however the bytes are split into chunks',
    (events, chunkSizes) => {
      const bytes = Buffer.from(events.map(formatEvent).join(''));
      const chunks: Buffer[] = [];
      let at = 0;
      for (const size of chunkSizes) {
        chunks.push(bytes.subarray(at, at + size));
        at = Math.min(bytes.length, at + size);
      }
      expect(read(...chunks, bytes.subarray(at))).toEqual(events);
    },
  );

  forAll([fc.array(fc.uint8Array({ maxLength: 60 }))])(
    'accepts arbitrary bytes without losing a line',
    (chunks) => {
      const whole = Buffer.concat(chunks).toString('utf8');
      const lines = read(...chunks).filter(({ type }) => type === 'line');
      const expected = whole === '' ? 0 : whole.split('\n').length - (whole.endsWith('\n') ? 1 : 0);
      expect(lines).toHaveLength(expected);
    },
  );
});
