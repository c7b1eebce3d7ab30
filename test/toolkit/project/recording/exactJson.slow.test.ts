// No digit and no key of a trace's JSON is lost in silence.
import { describe, expect, it } from 'vitest';
import { readItf } from '../../../../conformance/tla/graph/traces/itf.ts';
import { readNdjsonTrace } from '../../../../conformance/tla/graph/traces/ndjsonTrace.ts';
import { causesOf } from '../../../../conformance/project/recording/causes.ts';
import { EventReader } from '../../../../conformance/project/recording/eventReader.ts';
import { LineOrder } from '../../../../conformance/project/recording/lineOrder.ts';
import type { LogMapping } from '../../../../conformance/project/recording/logMapping.ts';
import { MappedReader } from '../../../../conformance/project/recording/mappedReader.ts';
import type { Recording } from '../../../../conformance/project/recording/recording.ts';
import { repeatedKeys } from '../../../../conformance/base/text/exactJson.ts';
import { randomFrom } from '../../checks/linearize/generator.ts';

const options = { name: 'log', modelValues: new Set(['n1']) };

function read(lines: readonly string[], map?: LogMapping): Recording {
  const reader = map ? new MappedReader({ path: 'map', map }, options) : new EventReader(options);
  reader.lines(map ? lines : ['{"bisim":"trace","version":1,"process":"p"}', ...lines]);
  reader.end();
  return reader.recording();
}

const parseLine: LogMapping = (text) => JSON.parse(text) as never;
const timed = (begin: string, end: string): string =>
  `{"action":"A","begin":${begin},"end":${end}}`;

describe('times that a double would round', () => {
  it.each([
    ['nanoseconds', '17670000000000000', undefined],
    ['fractions of a second', '1767000000.0000000', undefined],
    ['nanoseconds that a mapping has parsed', '17670000000000000', parseLine],
  ])('keep their order as %s', (_, prefix, map) => {
    const at = (begin: string, end: string): string => timed(prefix + begin, prefix + end);
    const { events, notes } = read([at('50', '70'), at('01', '20'), at('20', '60')], map);
    const causes = causesOf(events.map((event) => ({ events: [event] })));
    expect(causes.flat()).toEqual([[[{ recording: 1, count: 1 }]], [], []]);
    expect(events.map(({ lane }) => lane)).toEqual([0, 1, 1]);
    expect(notes).toEqual([expect.stringContaining('count as concurrent')]);
    const order = new LineOrder();
    order.add(events[0]!, undefined);
    expect(events.map((event) => order.mustPrecede(event))).toEqual([false, true, false]);
  });

  it('must begin before they end', () => {
    expect(() => read([timed('1767000000000000020', '1767000000000000001')])).toThrow(
      'log:2: begin is 1767000000000000020 and end 1767000000000000001',
    );
  });

  it('cause a note if a mapping computed them', () => {
    const { notes } = read(['A'], (action) => ({ action, begin: 2 ** 60, end: 2 ** 61 }));
    expect(notes).toEqual([expect.stringMatching(/^log:1: .* beyond 2\^53/)]);
  });
});

it.each(['4294967301', '9007199254740993', '5.00000000000000000001', '1e-400', '1e400'])(
  'refuses the value %s, except in a field that is not read',
  (number) => {
    expect(() => read([`{"changed":{"x":${number}}}`])).toThrow(`log:2: x is ${number}`);
    expect(read([`{"action":"A","id":${number}}`]).events).toHaveLength(1);
  },
);

describe('a repeated key', () => {
  it.each([
    ['{"action":"A","action":"B"}', 'the key "action" occurs twice'],
    [
      '{"action":"A","args":{"n":[{"a":1,"\\u0061":2}]}}',
      '"a" occurs twice in one object within "args"',
    ],
    ['{"changed":{"x":{"#map":[["n1",1],["n1",1]]}}}', 'the key n1 occurs twice'],
    ['{"changed":{"x":{"#map":[[1,1],[{"#bigint":"1"},2]]}}}', 'the key 1 occurs twice'],
    ['{"changed":{"x":{"#map":[[{"#set":[1,2]},1],[{"#set":[2,1]},2]]}}}', '{1, 2} occurs twice'],
    ['{"changed":{"x":{"#map":[[[7],1],[{"#map":[[1,7]]},2]]}}}', '<<7>> occurs twice'],
  ])('is an error in %s', (line, message) => {
    expect(() => read([line])).toThrow(message);
  });

  it('causes one note in fields that are not read, and in a mapped log', () => {
    const line = '{"action":"A","level":1,"level":2}';
    expect(read([line, line]).notes.filter((note) => note.includes('twice'))).toHaveLength(1);
    expect(read([`12:00 ${line}`], () => ({ action: 'A' })).notes.join()).toContain('"level"');
  });

  it('is an error in a trace of states', () => {
    const state = '{"x":1,"x":2}';
    expect(() => readItf(`{"vars":["x"],"states":[${state}]}`)).toThrow('"x" occurs twice');
    const text = `{"format":"bisim.trace.1","vars":["x"]}\n{"state":${state}}`;
    expect(() => readNdjsonTrace(text)).toThrow('line 2: the key "x" occurs twice');
  });

  it('is found wherever random JSON has one, and nowhere else', () => {
    const texts = ['"a"', '"\\u0061"', '"\\\\"', '"\\",\\"a\\":"', '"{"', '"]"', '""'];
    let total = 0;
    for (let seed = 1; seed <= 2000; seed++) {
      const random = randomFrom(seed);
      const expected: string[] = [];
      const generate = (depth: number): string => {
        const [kind, length, keys] = [depth === 0 ? 0 : random(4), random(4), new Set<string>()];
        if (kind === 0) return texts[random(texts.length)]!;
        if (kind === 1) return `[${Array.from({ length }, () => generate(depth - 1)).join(' , ')}]`;
        const members = Array.from({ length }, () => {
          const text = generate(0);
          const key = JSON.parse(text) as string;
          if (keys.has(key)) expected.push(key);
          keys.add(key);
          return `${text} :${generate(depth - 1)}`;
        });
        return `{ ${members.join()}}`;
      };
      const json = generate(4);
      expect(
        repeatedKeys(json).map(({ key }) => key),
        json,
      ).toEqual(expected);
      total += expected.length;
    }
    expect(total).toBeGreaterThan(500);
  });
});
