// Tests the reader of the trace files that TLC writes in simulation mode. In the sample file, `act`
// is an auxiliary variable that records the action and arguments of each step.

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  SimulationReader,
  type SimulationOptions,
} from '../../../../conformance/tla/graph/traces/simulation.ts';
import { errorCodeOf } from './graphs.ts';

const sampleTrace = `---------------- MODULE sim/t_0_1 -----------------
STATE_1 == 
/\\ yy = "q\\"u\\\\"
/\\ x = 1
/\\ act = <<"Init">>


STATE_2 == 
/\\ yy = { [ name |-> "aaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
    other |-> <<1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13>> ],
  [ name |-> "/\\\\ x = 5",
    other |-> <<1>> ] }
/\\ x = 0
/\\ act = <<"Accept", <<"r1", 2>>>>


STATE_3 == 
/\\ yy = {}
/\\ x = 1
/\\ act = <<"Crash", <<>>>>


=================================================
`;

const bytes = (text: string): Uint8Array => Buffer.from(text, 'utf8');
const read = (text: string, options: SimulationOptions = {}) =>
  new SimulationReader(options).read(bytes(text));

describe('SimulationReader', () => {
  it('reads the states, and turns the auxiliary action variable into labels', () => {
    const trace = read(sampleTrace, { actionVariable: 'act' });
    expect(trace.variables).toEqual(['yy', 'x']);
    expect(trace.length).toBe(3);
    expect(Array.from(trace.states, (id) => trace.values.value(id))).toEqual([
      'q"u\\',
      1,
      new Set([
        { name: 'a'.repeat(29), other: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13] },
        { name: '/\\ x = 5', other: [1] },
      ]),
      0,
      new Set(),
      1,
    ]);
    expect(trace.labels).toEqual([
      { action: 'Accept', args: ['r1', 2] },
      { action: 'Crash', args: [] },
    ]);
  });

  it('leaves steps unlabelled if the trace has no auxiliary variable', () => {
    const trace = read(sampleTrace);
    expect(trace.variables).toEqual(['yy', 'x', 'act']);
    expect(trace.labels).toEqual([undefined, undefined]);
  });

  it('reads a module with one variable, Windows line endings, and the action comments of newer TLC versions', () => {
    const text =
      '---- MODULE u ----\nSTATE_1 == \nx = 1\n\n\n\\* <Step line 5, col 12 of module S>\nSTATE_2 == \nx = {}\n\n\n====\n';
    for (const variant of [text, text.replaceAll('\n', '\r\n')]) {
      const trace = read(variant);
      expect(trace.length).toBe(2);
      expect(Array.from(trace.states, (id) => trace.values.format(id))).toEqual(['1', '{}']);
      expect(trace.labels).toEqual([{ action: 'Step', args: [] }]);
    }
  });

  it('reads several files into one value table, with the same column order', () => {
    const reader = new SimulationReader({ actionVariable: 'act', variables: ['x', 'yy'] });
    const first = reader.read(bytes(sampleTrace));
    const second = reader.read(bytes(sampleTrace));
    expect(second.values).toBe(first.values);
    expect(second.states).toEqual(first.states);
    expect(first.variables).toEqual(['x', 'yy']);
    expect(first.values.value(first.states[0]!)).toBe(1);
  });

  it.each([
    ['an empty file', '', 'bad-trace'],
    ['a truncated file', sampleTrace.slice(0, -50), 'bad-trace'],
    ['a file without states', '---- MODULE u ----\n====\n', 'bad-trace'],
    ['an invalid value', sampleTrace.replace('x = 0', 'x = ]'), 'bad-value'],
    ['a state that lacks a variable', sampleTrace.replace('/\\ x = 0\n', ''), 'variables'],
    ['a malformed auxiliary variable', sampleTrace.replace('<<"Crash", <<>>>>', '7'), 'bad-trace'],
    ['a malformed line', sampleTrace.replace('/\\ x = 0', 'x: 0'), 'bad-value'],
  ])('rejects %s', async (_, text, code) => {
    expect(await errorCodeOf(() => read(text, { actionVariable: 'act' }))).toBe(code);
  });

  it(
    'throws only GraphError on arbitrary corruption, and rejects every truncation',
    { tags: 'slow' },
    async () => {
      // The last 50 characters are the line that closes the module.
      for (let length = 0; length < sampleTrace.length - 50; length++) {
        expect(
          await errorCodeOf(() => read(sampleTrace.slice(0, length), { actionVariable: 'act' })),
        ).not.toBe('no error');
      }
      await fc.assert(
        fc.property(
          fc.nat({ max: sampleTrace.length }),
          fc.string({ maxLength: 3 }),
          async (at, text) => {
            await errorCodeOf(() =>
              read(sampleTrace.slice(0, at) + text + sampleTrace.slice(at + text.length), {
                actionVariable: 'act',
              }),
            );
          },
        ),
        { numRuns: 1000 },
      );
    },
  );
});
