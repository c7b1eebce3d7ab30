/** Tests that recorders and readers lose no value silently, and claim no more than the times show. */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { LineReader } from '../../../../conformance/checks/linearize/file/lineReader.ts';
import { readTraces } from '../../../../conformance/checks/validate/readTraces.ts';
import { UsageError } from '../../../../conformance/base/errors/usageError.ts';
import { readHistoryFile } from '../../../../conformance/history.ts';
import type { MergedTrace } from '../../../../conformance/project/recording/mergeRecordings.ts';
import { endsBefore } from '../../../../conformance/project/recording/times.ts';
import { ToyProject } from '../../toyProject.ts';

const project = new ToyProject();
afterAll(() => project.remove());
const log = join(project.root, 'log');
const options = { from: project.root, modelValues: new Set<string>(), parametersOf: () => ['n'] };
const header = '{"bisim":"trace","version":1,"process":"p"}';
const built = (path: string): string =>
  JSON.stringify(new URL(`../../../../dist/conformance/${path}.js`, import.meta.url));

async function read(text: string, mapping?: string): Promise<MergedTrace> {
  writeFileSync(log, text);
  writeFileSync(join(project.root, 'map.mjs'), `export default (text) => (${mapping})`);
  return (await readTraces(['log'], { ...options, ...(mapping && { map: 'map.mjs' }) })).traces[0]!;
}

describe('changing a recorded value changes the events, or is refused', () => {
  /** JSON texts of different values, which a careless reader would merge. */
  const scalars = '0 1 -1 1.5 "1" "1.0" "01" "" "a" "A" true "true" false 4294967297'.split(' ');
  const fields = {
    value: fc.constantFrom(...scalars),
    item: fc.constantFrom(...scalars),
    action: fc.constantFrom('A', 'a', 'B'),
    process: fc.constantFrom('p', 'P', '1', '01'),
    time: fc.integer({ min: 100, max: 120 }).map((ns) => `1700000000000000${ns}`),
  };
  type Fields = Record<keyof typeof fields, string>;
  const tagged = (json: string): string => {
    const numberTag = json.includes('.') ? 'double' : 'int';
    return `{"${json.startsWith('"') ? 'string' : /\d/.test(json) ? numberTag : 'bool'}Value":${json}}`;
  };
  const argument = (f: Fields): string => `{"v":${f.value},"w":[${f.item}]}`;
  const event = (f: Fields): string =>
    `{"action":"${f.action}","process":"${f.process}","args":{"n":${f.value}},"changed":{"x":[${f.item}]},"begin":${f.time},"end":${f.time}}`;
  const resource = (f: Fields): string =>
    `"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"${f.process}"}}]}`;
  const attributes = (f: Fields): string =>
    `"attributes":[{"key":"n","value":{"kvlistValue":{"values":[{"key":"v","value":${tagged(f.value)}},{"key":"w","value":{"arrayValue":{"values":[${tagged(f.item)}]}}}]}}}]`;
  const formats: { name: string; line: number; write: (f: Fields) => string; map?: string }[] = [
    { name: 'a recording', line: 3, write: (f) => `${header}\n\n${event(f)}` },
    { name: 'a mapped log', line: 2, write: (f) => `\n${event(f)}`, map: 'JSON.parse(text)' },
    {
      name: 'spans',
      line: 2,
      write: (f) =>
        `{"resourceSpans":[{${resource(f)},"scopeSpans":[{"spans":[\n{"name":"${f.action}","startTimeUnixNano":${f.time},"endTimeUnixNano":"${f.time}",${attributes(f)}}]}]}]}`,
    },
    {
      name: 'log records',
      line: 2,
      write: (f) =>
        `{"resourceLogs":[{${resource(f)},"scopeLogs":[{"logRecords":[\n{"eventName":"${f.action}","timeUnixNano":${f.time},${attributes(f)}}]}]}]}`,
    },
    {
      name: 'ITF',
      line: 1,
      write: (f) =>
        `{"vars":["x"],"states":[{"x":0},{"x":[${argument(f)},"${f.action}","${f.process}","${f.time}"]}]}`,
    },
  ];

  it.each(formats)('in $name', { tags: 'full' }, async ({ line, write, map }) => {
    const eventsOf = (f: Fields): Promise<MergedTrace['events'] | undefined> =>
      read(write(f), map).then(
        ({ events }) => events,
        (error: Error) => {
          expect(error instanceof UsageError || error.message.startsWith('log'), error.stack).toBe(
            true,
          );
          return undefined;
        },
      );
    const keys = fc.constantFrom(...(Object.keys(fields) as (keyof Fields)[]));
    const property = fc.property(
      fc.record(fields),
      fc.record(fields),
      keys,
      async (written, other, key) => {
        const before = await eventsOf(written);
        fc.pre(before !== undefined && written[key] !== other[key]);
        expect(before).toMatchObject([{ file: 'log', line }]);
        expect(await eventsOf({ ...written, [key]: other[key] })).not.toEqual(before);
      },
    );
    await fc.assert(property, { seed: Number(process.env['BISIM_SEED'] ?? 1), numRuns: 60 });
  });
});

it.each([
  ['01Z', '01.999Z', false],
  ['01Z', '02.000Z', true],
  ['01.5Z', '01.55Z', true],
  ['01.500Z', '01.500999Z', false],
  ['01.500000001Z', '01.500000002+00:00', true],
])(
  'logs and histories agree whether second %s precedes %s: %s',
  { tags: 'full' },
  async (a, b, isOrdered) => {
    const dates = [a, b].map((second) => `2026-02-03T09:00:${second}`);
    const { events } = await read(dates.join('\n'), '{ process: text, begin: text, end: text }');
    const [first, second] = events.toSorted((x, y) => x.line - y.line);
    expect(endsBefore(first!.span!, second!.span!)).toBe(isOrdered);
    const reader = new LineReader({});
    for (const [process, date] of dates.entries())
      reader.line(JSON.stringify({ process, op: 'get', status: 'ok', invoke: date, return: date }));
    const { invoke, end, tickNs } = reader.columns();
    expect(end[0]! < invoke[1]!).toBe(isOrdered);
    if (!isOrdered) expect(tickNs).toBeGreaterThan(0);
  },
);

it('reports a gap if whole seconds excuse a stale read', { tags: 'full' }, () => {
  const operations = [
    { process: 0, op: 'put', value: 1, return: '2026-02-03T09:00:01Z' },
    { process: 1, op: 'get', result: null, return: '2026-02-03T09:00:01.5Z' },
  ].map((each) => JSON.stringify({ ...each, key: 'k', status: 'ok', invoke: each.return }));
  writeFileSync(log, operations.join('\n'));
  const args = ['dist/conformance/cli.js', 'linearize', log, '--model', 'kv'];
  const { stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  expect(stdout).toMatch(/^Gaps.*\n( .*\n)* +\[coarse-times\]/m);
});

it('keeps lines with one date in order, and reports a field that is always undefined', async () => {
  const mapping = `{ action: 'A', args: JSON.parse(text).args, begin: new Date(0), end: new Date(0) }`;
  expect(await read('{"args":{}}\n{}', mapping)).toMatchObject({
    events: [{ lane: 0 }, { lane: 0 }],
    gaps: [],
  });
  expect((await read('{}', mapping)).gaps).toMatchObject([{ id: 'unrecorded-value' }]);
});

it('does not join a restart to the events before a recorder failed', async () => {
  const run = `${header}\n{"action":"A"}\n`;
  const { events, doubts } = await read(`${run}{"bisim":"stopped","reason":"ENOSPC"}\n${run}`);
  expect([events.length, doubts!.length]).toEqual([1, 1]);
});

describe.skipIf(process.platform === 'win32')('a file that cannot grow', () => {
  function stderrOf(program: string): string {
    writeFileSync(log, '');
    const script = 'ulimit -f 2; exec "$0" --input-type=module -e "$1"';
    return spawnSync('sh', ['-c', script, process.execPath, program], {
      cwd: project.root,
      encoding: 'utf8',
    }).stderr;
  }

  it.each([0, 1e6])(
    'makes a recording with batches of %i bytes inconclusive',
    { tags: 'full' },
    async (bytes) => {
      const stderr = stderrOf(`import { createRecorder } from ${built('recorder')};
      const recorder = createRecorder({ file: 'log', process: 'p', batchBytes: ${bytes} });
      for (let i = 0; i < 100; i++) recorder.record('A');`);
      expect(stderr).toContain('log is incomplete: EFBIG');
      expect((await readTraces(['log'], options)).traces[0]!.doubts).toHaveLength(1);
    },
  );

  it('leaves a history that only recovery reads', async () => {
    const stderr =
      stderrOf(`import { createHistoryRecorder } from ${built('checks/linearize/file/recorder')};
      const recorder = createHistoryRecorder({ to: 'log' });
      for (let i = 0; i < 100; i++) recorder.invoke({ process: i, op: 'get' });`);
    expect(stderr).toContain('EFBIG');
    await expect(readHistoryFile(log)).rejects.toThrow('the recorder could not write');
    await expect(readHistoryFile(log, { recover: true })).resolves.toBeDefined();
  });
});

it.each([
  ['an unclosed string', `${header}\n{"action":"`, 'x', 20e6, ''],
  ['many small values', `${header}\n{"args":{"n":[`, '{},', 4e6, '1]}}\n'],
  ['a batch of many spans', '\n{"resourceSpans":[{"spans":[', '{},', 3e5, '{}]}]}'],
  ['a batch of many lines', '\n{"resourceSpans":[', '{},\n', 8e6, '{}]}'],
])(
  'refuses %s with its line, under a small heap',
  { tags: 'full' },
  (_, start, piece, count, end) => {
    writeFileSync(log, start + piece.repeat(count) + end);
    const program = `import { readRecording } from ${built('project/recording/readRecording')};
    await readRecording('log', { name: 'log', modelValues: new Set() });`;
    const args = ['--max-old-space-size=256', '--input-type=module', '-e', program];
    const { stderr } = spawnSync(process.execPath, args, { cwd: project.root, encoding: 'utf8' });
    expect(stderr).toMatch(/log:2: .* is longer than/);
  },
);
