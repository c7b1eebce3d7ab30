/**
 * Tests reading traces that other tools wrote, and reading logs through a mapping: a user's module
 * that converts each log line to events.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import { MappedReader } from '../../../../conformance/project/recording/mappedReader.ts';
import type { MergedTrace } from '../../../../conformance/project/recording/mergeRecordings.ts';
import { assumedFormatText } from '../../../../conformance/project/recording/traceFormat.ts';
import {
  readTraces,
  type LoadedTraces,
} from '../../../../conformance/checks/validate/readTraces.ts';
import { ToyProject } from '../../toyProject.ts';

const project = new ToyProject();
afterAll(() => project.remove());

function readLogs(
  logs: Record<string, string | Buffer>,
  mapping?: string,
  map = 'map.ts',
): Promise<LoadedTraces> {
  for (const [name, content] of Object.entries({ ...logs, [map]: mapping ?? '' }))
    writeFileSync(join(project.root, name), content);
  const options = { from: project.root, modelValues: new Set<string>(), constants: ['Acceptors'] };
  return readTraces(Object.keys(logs), { ...options, ...(mapping !== undefined && { map }) });
}

const traceOf = async (log: string, mapping?: string): Promise<MergedTrace> =>
  (await readLogs({ log }, mapping)).traces[0]!;
/** Formats each event as its line number in the log, followed by its actions. */
const stepTexts = ({ events }: MergedTrace): string[] =>
  events.map(({ line, actions }) => `${line} ${actions.join()}`);
const identityMapping = 'export default (text) => JSON.parse(text)';
const firstLetterMapping =
  'export default (text) => (/^[A-Z]/.test(text) ? { action: text[0] } : null)';

describe('a mapping', () => {
  it('can skip a line, yield several events for a line, and delay an event until the end', async () => {
    const trace = await traceOf(
      'A B\r\n\r\n# noise\r\nlate\r\nC',
      `let held;
      export default function* (text, { line }) {
        if (text === 'late') held = { action: 'Late', line };
        else if (text[0] !== '#') for (const action of text.split(' ')) yield { action };
      }
      export const end = () => held;`,
    );
    expect(stepTexts(trace)).toEqual(['1 A', '1 B', '5 C', '4 Late']);
    expect(trace.notes).toEqual(['log: the mapping returned nothing for 2 of 4 lines']);
  });

  const openGapLines = ({ gaps = [] }: MergedTrace): string[] =>
    gaps.flatMap(({ id, location, accepted }) => (accepted ? [] : `${id} ${location?.line}`));
  const reading = (value: string, field: string): string =>
    `let sum = 0; export default (t) => ({ action: 'A', changed: { ${field}: ${value} } })`;
  const lastNumber = String.raw`Number(/-?\d+$/.exec(t)[0])`;

  it.each([
    ['one digit', 'set 1\nset 20', String.raw`Number(/\d/.exec(t)[0])`, 2],
    ['no sign', 'set 1\nset -2', `Math.abs(${lastNumber})`, 2],
    ['its own count', 'inc n=5\ninc n=6', '++sum', 1],
    ['a fixed name', 'ann took it\nbob took it', '"ann"', 2],
    ['a string as a boolean', 'on=true\non=false', 'Boolean(t.slice(3))', 2],
    ['part of a batch', '[{"v":1}]\n[{"v":2},{"v":3}]', 'JSON.parse(t)[0].v', 2],
    ['no fraction', 'add 5 total 5\nadd 2 total 7.5', 'parseInt(t.slice(12))', 2],
    ['its own total', 'add 5 total 5\nadd 2 total 8', '(sum += Number(t[4]))', 2],
    ['all but a counter', '1 set 1\n2 set 7\n3 set 2', lastNumber, undefined],
    ['one of two records', '{"old":{"n":0},"new":{"n":1}}', 'JSON.parse(t).new.n', undefined],
  ])('that reads %s has a note only if it loses a value', async (_, log, value, line) => {
    const trace = await traceOf(log, reading(value, log.includes('total') ? 'total' : 'n'));
    expect(openGapLines(trace)).toEqual(line ? [`suspect-input ${line}`] : []);
  });

  it.each([
    ['10:02 ann Took 1', ['suspect-input 2']],
    ['10:02 ann took -1', ['suspect-input 2']],
    ['10:02 ann pinged 1', []],
  ])('that skips "%s" has a note if it maps similar lines', async (text, expected) => {
    const mapping = String.raw`export default (t) => (/took \d/.test(t) ? { action: 'A' } : null)`;
    expect(openGapLines(await traceOf(`10:01 ann took 1\n${text}`, mapping))).toEqual(expected);
  });

  it.each([
    ['held', []],
    ['[]', ['unmapped-lines 3']],
  ])('that is one line behind and ends with %s has the gaps %j', async (rest, expected) => {
    const trace = await traceOf(
      'A\nB\nC\n',
      `let held = [];
      export default (action, { line }) => held.splice(0, 1, { action, line });
      export const end = () => ${rest};`,
    );
    expect(openGapLines(trace)).toEqual(expected);
  });

  it('collects header fields until the first event', async () => {
    const log = '{"header":{"state":{"y":{"#set":[1]}},"snapshot":true}}\n{"action":"A"}\n';
    const header = '{ state: { x: new Map([[1n, new Set([2])]]) }, constants: { N: 3 } }';
    const { starts, constants } = await traceOf(
      log,
      `${identityMapping}; export const header = ${header}`,
    );
    expect(starts[0]!.isSnapshot).toBe(true);
    expect(Object.fromEntries(starts[0]!.values)).toEqual({
      x: new Map([[1, new Set([2])]]),
      y: new Set([1]),
    });
    expect([...constants]).toEqual([['N', 3]]);
  });

  it.each([
    ['map.ts', 'export default'],
    ['map.mjs', 'export default'],
    ['map.cjs', 'module.exports ='],
  ])('in %s has separate state for each log', async (map, exported) => {
    const { traces } = await readLogs(
      { a: 'x\nx\n', b: 'x\n' },
      `let n = 0; ${exported} () => ({ action: 'A' + ++n })`,
      map,
    );
    expect(traces.map(stepTexts)).toEqual([['1 A1', '2 A2'], ['1 A1']]);
  });

  it('changes the cache key when code that it imports changes', async () => {
    const keyWith = async (action: string): Promise<string> => {
      project.write({ 'name.ts': `export const action = '${action}'` });
      return (
        await readLogs(
          { log: 'x\n' },
          "import { action } from './name.ts'; export default () => ({ action })",
        )
      ).key;
    };
    const key = await keyWith('A');
    expect(await keyWith('B')).not.toBe(key);
    expect(await keyWith('A')).toBe(key);
  });

  it.each([
    ['text.no.such', /the mapping threw TypeError.*\(map\.ts:2\)\n {2}on "second"/],
    ['({ action: undefined })', /action is undefined/],
    ["({ action: 'A', args: { p: text.typo } })", /args\.p is undefined/],
    ["({ action: 'A', changed: { x: Number(text) } })", /changed\.x is NaN/],
    ["({ action: 'A', changed: { x: new Date() } })", /an instance of Date/],
    ["({ action: 'A', p: 1 })", /unknown field "p"/],
    ['({ header: {} })', /before the first event/],
    ['text', /found a string/],
    ['Promise.reject(new Error())', /must be synchronous/],
    ['(function* () { for (;;) yield; })()', /more than 200000 events/],
  ])('that returns %s fails with the line of the log', async (result, message) => {
    const trace = traceOf(
      'first\n\nsecond',
      `export default (text) => text === 'first' ? { action: 'A' } :\n${result}`,
    );
    await expect(trace).rejects.toThrow(message);
    await expect(trace).rejects.toThrow(/^log:3: /);
  });

  it('is stopped at the line where it hangs', () => {
    const map = (text: string): undefined => {
      while (text === 'endless');
    };
    const options = { name: 'log', modelValues: new Set<string>(), lineMsMax: 500 };
    const reader = new MappedReader({ path: 'map.ts', map }, options);
    expect(() => reader.lines(['a', 'endless', 'b'])).toThrow('log:2: the mapping did not return');
  });

  it('must be a function', async () => {
    await expect(traceOf('x\n', 'export const map = 1')).rejects.toThrow('is not a function');
  });

  it('may throw on a truncated last line, but not on a complete one', async () => {
    const log = '{"action":"A"}\n{"act';
    expect((await traceOf(log, identityMapping)).notes).toEqual([
      expect.stringContaining('log:2: skipped a truncated line'),
    ]);
    await expect(traceOf(`${log}\n`, identityMapping)).rejects.toThrow('log:2: the mapping threw');
  });

  it.each(['A\rB\rC', 'A\rB\rC\r', 'A\nB\rC\n', 'A\rB\r\nC\r\n', 'A\r\r\nB\r\r\nC'])(
    'receives three lines of the log %j',
    async (log) => {
      expect(stepTexts(await traceOf(log, firstLetterMapping))).toEqual(['1 A', '2 B', '3 C']);
    },
  );

  it('receives each state of a progress bar as a line, and the event that replaces it', async () => {
    const trace = await traceOf('0%\r50%\rA\nB\n', firstLetterMapping);
    expect(stepTexts(trace)).toEqual(['3 A', '4 B']);
  });
});

it('reads the other files although an ITF trace has no states', async () => {
  const { traces } = await readLogs({
    'a.json': '{"vars":["x"],"states":[]}',
    'b.json': '{"vars":["x"],"states":[{"x":0},{"x":1}]}',
  });
  expect(traces.map(({ events }) => events.length)).toEqual([0, 1]);
});

it('lists the fields of a recording that were not read', async () => {
  const event = {
    action: 'A',
    chnged: {},
    procss: 'q',
    Begin: 1,
    'a\nb': 1,
    changed: { x: { '#change': [{ path: [1], put: 2 }] } },
  };
  const lines = [{ bisim: 'trace', version: 1, process: 'p', State: {} }, event, event];
  const { notes } = await traceOf(lines.map((line) => JSON.stringify(line)).join('\n'));
  expect(notes).toEqual([
    'log: fields that were not read: `State` (header), `procss`, `Begin`, `path` (#change)',
    'log: fields that seem unrelated to the spec were not read: `chnged`, `a\\nb`',
  ]);
});

describe.each(['quint', 'apalache'])(
  'a trace in the Informal Trace Format (ITF) from %s',
  (tool) => {
    const fixture = readFileSync(new URL(`../../traces/${tool}.itf.json`, import.meta.url), 'utf8');
    // Validation is limited to 32-bit integers.
    const text = fixture.replace(/\d{10,}/g, '7');

    it('is recognized whatever its name and encoding', async () => {
      const { traces } = await readLogs({
        'a.itf.json': text,
        b: gzipSync(text),
        c: `\ufeff${text}`,
      });
      const events = (JSON.parse(text) as { states: unknown[] }).states.length - 1;
      expect(traces.map((trace) => trace.events.length)).toEqual([events, events, events]);
    });

    it('is unchanged by the identity mapping', async () => {
      const plain = await traceOf(text);
      const notes = [...plain.notes, assumedFormatText('log', 'itf')];
      expect(await traceOf(text, identityMapping)).toEqual({ ...plain, notes });
    });
  },
);

it('reads the constants of the spec from the params of an ITF trace, and lists the unused params', async () => {
  const itf = (Acceptors: unknown): string =>
    JSON.stringify({
      vars: ['x'],
      params: ['Acceptors', 'Other'],
      states: [{ Acceptors, Other: 1, x: 0 }],
    });
  const { constants, notes } = await traceOf(itf({ '#set': ['a'] }));
  expect([...constants]).toEqual([['Acceptors', new Set(['a'])]]);
  expect(notes).toEqual([
    'log: fields that seem unrelated to the spec were not read: `Other` (params)',
  ]);
  expect((await traceOf(itf({ '#unserializable': 'Nat' }))).notes[0]).toContain('`Acceptors`');
});
