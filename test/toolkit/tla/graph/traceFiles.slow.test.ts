/**
 * Tests the trace file formats: the Informal Trace Format (ITF) as written by Bisim, Apalache and
 * Quint, and NDJSON.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { GraphError } from '../../../../conformance/tla/graph/graphError.ts';
import { readItf, writeItf } from '../../../../conformance/tla/graph/traces/itf.ts';
import {
  readNdjsonTrace,
  readNdjsonTraces,
  writeNdjsonTrace,
} from '../../../../conformance/tla/graph/traces/ndjsonTrace.ts';
import type { Trace } from '../../../../conformance/tla/graph/traces/simulation.ts';
import type { NamedTrace, TraceFacts } from '../../../../conformance/tla/graph/traces/traceFile.ts';
import { stateOf } from '../../../../conformance/tla/graph/graph.ts';
import { ValueTable } from '../../../../conformance/tla/value/table.ts';
import { modelValue, type TlaValue } from '../../../../conformance/tla/value/value.ts';
import { anyTrace, plainTrace } from './traceArbitrary.ts';

const fixture = (name: string): string =>
  readFileSync(join(import.meta.dirname, '../../traces', name), 'utf8');

/** The trace's state at index `k`, as JavaScript values. */
function stateAt(trace: Trace, k: number): Record<string, TlaValue> {
  return stateOf({ ...trace, nodeCount: trace.length } as never, k);
}

function traceOf(...rows: Record<string, TlaValue>[]): Trace {
  const values = new ValueTable();
  const variables = Object.keys(rows[0] ?? {});
  const states = rows.flatMap((row) => variables.map((name) => values.intern(row[name]!)));
  const labels = rows.slice(1).map(() => undefined);
  return { variables, values, length: rows.length, states: Int32Array.from(states), labels };
}

/**
 * The code and message of the GraphError that `run` throws. Fails if it throws anything else, or
 * nothing.
 */
function errorTextOf(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (error instanceof GraphError) return `${error.code}: ${error.message} (${error.next})`;
    throw error;
  }
  throw new Error('expected an error, but none was thrown');
}

const formats: Record<
  string,
  { write: (trace: Trace, options: TraceFacts) => string; read: typeof readItf }
> = {
  ITF: { write: writeItf, read: readItf },
  NDJSON: { write: writeNdjsonTrace, read: readNdjsonTrace },
};

for (const [format, { write, read }] of Object.entries(formats)) {
  describe(`a trace as ${format}`, () => {
    it(
      'round-trips with arbitrary values, into a different value table',
      { tags: 'full' },
      async () => {
        await fc.assert(
          fc.property(anyTrace, ({ trace, parameterNames, loop }) => {
            // The `facts` of a trace are free-form text metadata.
            const facts = { source: 'Voting.tla', note: '"quoted" \n' };
            const options = { parameterNames, facts, ...(loop === undefined ? {} : { loop }) };
            const text = write(trace, options);
            const decoded = read(text, { parameterNames });
            expect(plainTrace(decoded)).toEqual(plainTrace(trace));
            expect([decoded.loop, decoded.facts]).toMatchObject([loop, facts]);
            expect(write(decoded, options)).toBe(text);
          }),
          { numRuns: 300 },
        );
      },
    );

    it('preserves integers beyond the safe range exactly', () => {
      const big = 2n ** 70n;
      const text = write(traceOf({ x: big }, { x: -9007199254740993n }), {});
      expect(text).toContain('{"#bigint":"1180591620717411303424"}');
      const decoded = read(text);
      expect([stateAt(decoded, 0), stateAt(decoded, 1)]).toEqual([
        { x: big },
        { x: -9007199254740993n },
      ]);
    });

    it('distinguishes a model value from a string with the same name', () => {
      const a1 = modelValue('a1');
      const withoutClash = write(traceOf({ x: a1 }, { x: 'b' }), {});
      expect(withoutClash).toContain('"x":"a1"');
      expect(stateAt(read(withoutClash), 0)).toEqual({ x: a1 });
      const withClash = read(write(traceOf({ x: a1 }, { x: 'a1' }), {}));
      expect([stateAt(withClash, 0).x, stateAt(withClash, 1).x]).toEqual([a1, 'a1']);
    });

    it('supports values nested as deeply as TLA+ values may be', () => {
      let deep: TlaValue = 1;
      for (let i = 0; i < 995; i++) deep = [new Set([deep]), [deep], { f: deep }][i % 3]!;
      for (let i = 0; i < 3; i++) deep = new Map([[deep, deep]]);
      const decoded = read(write(traceOf({ deep }), {}));
      const table = new ValueTable();
      expect(table.intern(stateAt(decoded, 0).deep!)).toBe(table.intern(deep));
    });

    it('rejects variables that differ from those of the spec', () => {
      const text = write(traceOf({ x: 1, y: 2 }), {});
      expect(errorTextOf(() => read(text, { variables: ['x', 'z'], file: 'a.json' }))).toMatch(
        /^variables: a\.json: its variables are x, y; expected x, z \(Give a trace of this/,
      );
      expect(read(text, { variables: ['y', 'x'] }).variables).toEqual(['y', 'x']);
    });

    it('fails if there are no states', () => {
      expect(errorTextOf(() => read('', {}))).toMatch(/^no-states: /);
      expect(errorTextOf(() => read(write(traceOf(), {})))).toMatch(/^no-states: /);
    });
  });
}

describe('ITF written by Apalache', () => {
  const read = (): NamedTrace =>
    readItf(fixture('apalache.itf.json'), {
      modelValues: ['a1', 'a2', 'None'],
      variables: ['maxBal', 'msgs', 'votes'],
    });

  it('reads its functions, sets, tuples, integers and uninterpreted constants', () => {
    const trace = read();
    const [a1, a2] = [modelValue('a1'), modelValue('a2')];
    expect([trace.length, trace.loop]).toEqual([3, 1]);
    expect(trace.labels).toEqual([undefined, undefined]);
    expect(stateAt(trace, 2)).toEqual({
      maxBal: new Map([
        [a1, 1],
        [a2, -1],
      ]),
      msgs: new Set([{ type: '1a', bal: 1, from: modelValue('None') }]),
      votes: [[0n + 18446744073709551616n, 'v']],
    });
  });

  const traceOf = (...states: object[]): string => JSON.stringify({ vars: ['x'], states });

  it('reads the model values of a cfg, which Apalache writes with a prefix', () => {
    const text = traceOf({ x: ['ModelValue_w1', 'ModelValue_w2'] });
    const trace = readItf(text, { modelValues: ['w1'] });
    expect(stateAt(trace, 0)).toEqual({ x: [modelValue('w1'), 'ModelValue_w2'] });
  });

  it('writes a model value so that a string with its name and a prefix stays a string', () => {
    const trace = readItf(traceOf({ x: [{ '#unserializable': 'w1' }, 'ModelValue_w1'] }));
    expect(stateAt(readItf(writeItf(trace)), 0)).toEqual({
      x: [modelValue('w1'), 'ModelValue_w1'],
    });
  });

  it.each([
    ['the infinite set Nat', [{ x: { '#unserializable': 'Nat' } }]],
    ['states[1] has y', [{ x: 1 }, { x: 1, y: 2 }]],
  ])('refuses a trace with "%s"', (message, states) => {
    expect(() => readItf(traceOf(...states))).toThrow(message);
  });

  it('leaves strings unchanged if no model values are specified', () => {
    const trace = readItf(fixture('apalache.itf.json'));
    expect(Object.keys(stateAt(trace, 0).maxBal as object).sort()).toEqual([
      'a1_OF_ACCEPTOR',
      'a2_OF_ACCEPTOR',
    ]);
  });
});

describe('ITF of a temporal property that Apalache checked', () => {
  /**
   * A trace as `apalache-mc check --temporal=Live` writes it: x, plus the auxiliary variables of
   * the temporal encoding.
   */
  const apalacheTrace = (...x: readonly number[]): string => {
    const rows = x.map((value, index) => ({
      '#meta': { index },
      __InLoop: index > 1,
      __Live_init: false,
      __saved___temporal_t_1: true,
      __saved_x: { '#bigint': `${x[Math.min(index, 1)]}` },
      __temporal_t_1: true,
      __temporal_t_1_unroll: false,
      x: { '#bigint': `${value}` },
    }));
    const vars = Object.keys(rows[0]!).slice(1);
    return JSON.stringify({ '#meta': { format: 'ITF' }, vars, states: rows });
  };

  it('keeps only the variables of the spec, and finds the start of the loop', () => {
    const trace = readItf(apalacheTrace(0, 1, 2, 1), { variables: ['x'] });
    expect([0, 1, 2, 3].map((k) => stateAt(trace, k))).toEqual([0, 1, 2, 1].map((x) => ({ x })));
    expect(trace.loop).toBe(2);
  });

  it('has no loop if its last state does not close one', () => {
    expect(readItf(apalacheTrace(0, 1, 2, 3)).loop).toBeUndefined();
  });

  it('keeps a spec variable whose name resembles an auxiliary variable', () => {
    const itfState = { __InLoop: false, __saved___own: 1, __own: 1 };
    expect(readItf(JSON.stringify({ states: [itfState] })).variables).toEqual(['__own']);
    expect(readItf(JSON.stringify({ states: [{ __x: 1 }] })).variables).toEqual(['__x']);
  });
});

describe('ITF that other tools read', () => {
  const encodeAsItf = (value: string): unknown => {
    const values = new ValueTable();
    const rows = Int32Array.of(values.parse(value));
    const trace = { variables: ['x'], values, length: 1, states: rows, labels: [] };
    const text = writeItf(trace);
    expect(readItf(text, { values }).states).toEqual(rows);
    const [first] = (JSON.parse(text) as { states: { x: unknown }[] }).states;
    return first?.x;
  };

  it('encodes every integer as #bigint, while NDJSON keeps JSON numbers', () => {
    expect(encodeAsItf('<<0, -7>>')).toEqual([{ '#bigint': '0' }, { '#bigint': '-7' }]);
    expect(writeNdjsonTrace(traceOf({ x: 7 }), {})).toContain('"x":7');
  });

  it('encodes a function of strings as a map unless every string is a valid field name', () => {
    expect(encodeAsItf('[a |-> 1, b_2 |-> 2]')).toEqual({
      a: { '#bigint': '1' },
      b_2: { '#bigint': '2' },
    });
    expect(encodeAsItf('("node-1" :> 1 @@ "node-2" :> 2)')).toEqual({
      '#map': [
        ['node-1', { '#bigint': '1' }],
        ['node-2', { '#bigint': '2' }],
      ],
    });
    for (const name of ['', '#set', '1', 'é', 'a b', '__proto__ ']) {
      expect(encodeAsItf(`(${JSON.stringify(name)} :> 1)`)).toEqual({
        '#map': [[name, { '#bigint': '1' }]],
      });
    }
  });

  it('may start with a byte order mark', () => {
    expect(readItf('\ufeff{"states":[{"x":1}]}').variables).toEqual(['x']);
  });
});

describe('ITF written by Quint', () => {
  const parameterNames = { deposit: ['account', 'amount'], withdraw: ['account'] };

  it('reads actions and nondeterministic picks, using the parameter names of the spec', () => {
    const trace = readItf(fixture('quint.itf.json'), { parameterNames });
    expect(trace.variables).toEqual(['balances', 'lastError']);
    expect(trace.labels).toEqual([
      { action: 'deposit', args: ['alice', 40] },
      { action: 'withdraw', args: ['alice'] },
    ]);
    // `named` holds each step with its arguments keyed by parameter name.
    expect([...(trace.named[0]?.args ?? [])]).toEqual([
      ['amount', 40],
      ['account', 'alice'],
    ]);
    expect(stateAt(trace, 1)).toEqual({
      balances: { alice: 40, bob: 0 },
      lastError: { tag: 'None', value: [] },
    });
  });

  it('returns only the action of a step whose picks lack a parameter', () => {
    const names = { ...parameterNames, withdraw: ['account', 'fee'] };
    const { labels, named } = readItf(fixture('quint.itf.json'), { parameterNames: names });
    expect([labels[1], named[1]?.action]).toEqual([{ action: 'withdraw', args: [] }, 'withdraw']);
  });
});

describe('a malformed ITF file', () => {
  const itfWithX = (x: string): string => `{"vars":["x"],"states":[{"x":${x}}]}`;
  for (const [title, text, message] of [
    ['is not JSON', '{"states": [', /bad-trace: t\.json: not JSON/],
    ['is a list', '[]', /not a JSON object/],
    ['has no states', '{"vars":["x"]}', /no "states" array/],
    ['has a number for a state', '{"states":[1]}', /states\[0\] is not an object/],
    [
      'lacks a variable in a later state',
      '{"states":[{"x":1},{"y":1}]}',
      /states\[1\] has no value for x/,
    ],
    ['has null', itfWithX('[1,null]'), /states\[0\]\["x"\]\[1\]: null is not a TLA\+ value/],
    ['has a fraction', itfWithX('1.5'), /"x"\]\["#unserializable"\]: not a TLA\+ value/],
    ['has an infinite set', itfWithX('{"#unserializable":"Int"}'), /infinite|not enumerate/],
    ['has an unknown tag', itfWithX('{"#bag":[]}'), /has no tag "#bag"/],
    [
      'has a tag among record fields',
      itfWithX('{"a":1,"#set":[]}'),
      /tag "#set" cannot be a field of a record/,
    ],
    [
      'has a map entry that is not a pair',
      itfWithX('{"#map":[[1]]}'),
      /expected \[argument, result\]/,
    ],
    ['has a duplicate map key', itfWithX('{"#map":[[1,2],[1,3]]}'), /same argument twice/],
    ['has a #bigint that is not decimal', itfWithX('{"#bigint":"0x10"}'), /expected digits/],
    ['has too many digits', itfWithX(`{"#bigint":"${'9'.repeat(10_001)}"}`), /10000 digits/],
    ['has a lone surrogate', itfWithX('"\\ud800"'), /not well-formed/],
    ['nests too deeply', itfWithX('['.repeat(100_000) + ']'.repeat(100_000)), /nested deeper/],
    [
      'has a loop index that is out of range',
      '{"states":[{"x":1}],"loop":1}',
      /the loop begins at 1/,
    ],
  ] as const) {
    it(`is rejected if it ${title}`, () => {
      expect(errorTextOf(() => readItf(text, { file: 't.json' }))).toMatch(message);
    });
  }

  // ITF allows small integers as JSON numbers, and JSON.parse rounds beyond 2^53.
  it('never rounds: an unsafe integer is read exactly', () => {
    expect(stateAt(readItf(itfWithX('9007199254740993')), 0)).toEqual({ x: 9007199254740993n });
    expect(stateAt(readItf(itfWithX('"9007199254740993.5"')), 0)).toEqual({
      x: '9007199254740993.5',
    });
    expect(errorTextOf(() => readItf(itfWithX('9007199254740991.4')))).toMatch(/bad-value/);
  });

  it('cannot change a prototype through a field named __proto__', () => {
    const trace = readItf('{"states":[{"__proto__":{"action":"x"},"y":{"__proto__":1}}]}');
    expect(trace.variables).toEqual(['__proto__', 'y']);
    expect(Object.keys(stateAt(trace, 0).y as object)).toEqual(['__proto__']);
    expect(({} as { action?: string }).action).toBeUndefined();
  });
});

describe('NDJSON traces', () => {
  it('can be concatenated in one file', () => {
    const text =
      writeNdjsonTrace(traceOf({ x: 1 }, { x: 2 })) + writeNdjsonTrace(traceOf({ y: 3 }));
    const traces = readNdjsonTraces(text);
    expect(traces.map(({ length, variables }) => [length, variables])).toEqual([
      [2, ['x']],
      [1, ['y']],
    ]);
    expect(errorTextOf(() => readNdjsonTrace(text))).toMatch(/holds 2 traces/);
  });

  for (const [title, change, message] of [
    ['the last line is truncated', (t: string) => t.slice(0, -5), /cut-short: .*line 3/],
    ['a line is missing', (t: string) => t.replace(/\n.*/, ''), /its index is 1, not 0/],
    [
      'the header is missing',
      (t: string) => t.replace(/.*\n/, ''),
      /appears before the header line/,
    ],
    [
      'the format version is unknown',
      (t: string) => t.replace('trace.1', 'trace.9'),
      /bisim\.trace\.9/,
    ],
    ['a line is not an object', (t: string) => `${t}7\n`, /line 4 is not a JSON object/],
    ['a line has no state', (t: string) => `${t}{"index":2}\n`, /line 4 has no "state"/],
  ] as const) {
    it(`are rejected if ${title}`, () => {
      const text = writeNdjsonTrace(traceOf({ x: 1 }, { x: 2 }));
      expect(errorTextOf(() => readNdjsonTrace(change(text)))).toMatch(message);
    });
  }
});
