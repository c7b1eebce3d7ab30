/** Tests the reader of logs that have one state on each line. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { UsageError } from '../../../../conformance/base/errors/usageError.ts';
import type { Recording } from '../../../../conformance/project/recording/recording.ts';
import { StateLogReader } from '../../../../conformance/project/recording/stateLogReader.ts';
import { traceFormat } from '../../../../conformance/project/recording/traceFormat.ts';

function read(...lines: readonly unknown[]): Recording {
  const reader = new StateLogReader({
    name: 'log',
    modelValues: new Set(),
    variables: ['clock', 'lastClient'],
    constants: ['Burst'],
  });
  reader.lines(lines.map((line) => (typeof line === 'string' ? line : JSON.stringify(line))));
  reader.end();
  return reader.recording();
}

const first = { clock: 0, lastClient: 'nobody' };
const second = { clock: 1, lastClient: 'ann' };

describe('a log of states', () => {
  it('starts with its first state, and cites the lines of the file', () => {
    const { start, events, gaps } = read('', first, '', { '#meta': { index: 1 }, ...second });
    expect(start).toEqual({ file: 'log', line: 2, values: new Map(Object.entries(first)) });
    expect(events).toMatchObject([{ line: 4, actions: [], changed: { size: 2 } }]);
    expect(gaps).toEqual([]);
  });

  it('only notes a field of the program, but has a gap for an action or a constant', () => {
    expect(read({ ...first, time: 1.5, Burst: 2 }, { ...second, action: 'Take' }).gaps).toEqual([
      expect.objectContaining({ text: 'log: fields that were not read: `Burst`, `action`' }),
      expect.objectContaining({ id: 'suspect-input', text: expect.stringContaining('`time`') }),
    ]);
  });

  it.each([
    [1, [{ clock: 0 }, second]],
    [2, [first, { clock: 1 }]],
  ])('has a gap if line %i lacks a variable that another gives', (line, lines) => {
    expect(read(...lines).gaps).toMatchObject([
      { id: 'unrecorded-value', name: 'lastClient', location: { line } },
    ]);
  });

  it('takes a snapshot and constants from a header', () => {
    const header = { bisim: 'trace', snapshot: true, constants: { Burst: 3 } };
    expect(read(header, first, second)).toMatchObject({
      start: { line: 2, isSnapshot: true },
      constants: new Map([['Burst', 3]]),
    });
  });

  it.each([
    [{ message: 'started' }, 'log:2: the line gives no variable of the spec (clock, lastClient)'],
    [{ clock: 1, last_client: 'ann' }, 'log:2: unknown field `last_client`'],
    [{ clock: 1, lastClient: null }, 'null, which is not a TLA+ value'],
    ['{"lastClient":"ann","lastClient":"bob"}', 'log:2: '],
    [{ bisim: 'trace' }, 'log:2: a header must come before the states'],
  ])('refuses the line %j', (line, message) => {
    expect(() => read(first, line)).toThrow(message);
  });

  it('asks for a state, and not for a header, if it has only a header', () => {
    expect(() => read({ bisim: 'trace' })).toThrow('log:1: the log has no complete state');
  });

  it('yields an event for each further state, or else a usage error', async () => {
    const name = fc.constantFrom('clock', 'lastClient', 'Burst', '#meta', 'bisim', '__proto__');
    const line = fc.oneof(fc.dictionary(name, fc.jsonValue({ maxDepth: 2 })), fc.string());
    await fc.assert(
      fc.property(fc.array(line, { maxLength: 3 }), (lines) => {
        let recording: Recording;
        try {
          recording = read(first, ...lines);
        } catch (error) {
          return error instanceof UsageError;
        }
        const states = lines.filter((each) => typeof each !== 'string' || each.trim() !== '');
        return recording.events.length === states.length;
      }),
      { numRuns: 500 },
    );
  });

  it.each([
    ['{"#meta":{"index":0},"x":1}\n', 'state-log'],
    ['{"states":["up","down"]}\n', 'state-log'],
    ['{"format":"bisim.trace.1","vars":["x"]}\n', 'states'],
  ])('is told from other formats by the start %j', (head, format) => {
    expect(traceFormat(head, { name: 'log', format: 'states' })).toBe(format);
  });

  it('is not confused with an ITF trace on one line', () => {
    const head = '{"vars":["x"],"states":[{"x":1}]}';
    expect(() => traceFormat(head, { name: 'log', format: 'states' })).toThrow('starts as ITF');
  });
});
