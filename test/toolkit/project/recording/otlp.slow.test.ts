/** Tests reading OpenTelemetry's JSON. The batches have the form that its JavaScript SDK writes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { UsageError } from '../../../../conformance/base/errors/usageError.ts';
import { integerType, stringType } from '../../../../conformance/checks/types/tlaType.ts';
import { TypedDecoder } from '../../../../conformance/checks/validate/decodeByType.ts';
import { readTraces } from '../../../../conformance/checks/validate/readTraces.ts';
import type { MergedTrace } from '../../../../conformance/project/recording/mergeRecordings.ts';
import { OtlpRecordReader } from '../../../../conformance/project/recording/otlpRecordReader.ts';
import { citation } from '../../../../conformance/project/recording/recording.ts';
import { seeded } from '../../../../bench/validate/nodeLogs.ts';
import { ToyProject } from '../../toyProject.ts';

const project = new ToyProject();
afterAll(() => project.remove());

const options = {
  modelValues: new Set<string>(),
  parametersOf: (name: string) => (name === 'Send' ? ['n'] : undefined),
};

async function read(text: string, mapping?: string): Promise<MergedTrace> {
  writeFileSync(join(project.root, 'o.json'), text);
  writeFileSync(join(project.root, 'map.mjs'), mapping ?? '');
  const map = mapping === undefined ? {} : { map: 'map.mjs' };
  const loaded = await readTraces(['o.json'], { ...options, from: project.root, ...map });
  const trace = loaded.traces[0]!;
  // These are reported if another reading of the file does not match.
  const doubts = new Set(loaded.readings.map(({ gap }) => gap));
  return { ...trace, gaps: [...trace.gaps!, ...doubts] };
}

const time = (n: number): string => `${1_700_000_000_000_000_000n + BigInt(n)}`;
const resource = { attributes: [{ key: 'service.name', value: { stringValue: 'a' } }] };
const attributes = (n: number): object[] => [{ key: 'ping.n', value: { intValue: `${n}` } }];
const span = (n: number, name = 'Send'): object => ({
  spanId: `0${n}`,
  name,
  startTimeUnixNano: time(2 * n),
  endTimeUnixNano: time(2 * n + 1),
  attributes: attributes(n),
});
const batch = (...spans: object[]): object => ({
  resourceSpans: [{ resource, scopeSpans: [{ scope: {}, spans }] }],
});
const oneLine = JSON.stringify(batch(span(2), span(1)));
const pretty = JSON.stringify(batch(span(2), span(1)), null, 1);
const numbers = ({ events }: MergedTrace): unknown[] => events.map(({ args }) => args[0]!.get('n'));

const byRecord = `export const otlp = ({ name, attributes }) => ({ action: name, args: { n: attributes['ping.n'] } })`;
const byBatch = `export default (text) => JSON.parse(text).resourceSpans[0].scopeSpans[0].spans.map((s) => ({
  action: s.name, args: { n: Number(s.attributes[0].value.intValue) }, begin: s.startTimeUnixNano, end: s.endTimeUnixNano }))`;

describe.each([
  ['by name', undefined],
  ['by record', byRecord],
  ['by batch', byBatch],
])('spans that are read %s', (_, mapping) => {
  it.each([oneLine, `\n${pretty}\n`])(
    'are ordered to the nanosecond, and cited where they start',
    async (text) => {
      const trace = await read(text, mapping);
      expect(numbers(trace)).toEqual([1, 2]);
      for (const [i, event] of trace.events.entries()) {
        const [, id, column] = /\(span (\d+) at column (\d+)\)$/.exec(citation(event))!;
        const cited = text
          .split('\n')
          .slice(event.line - 1)
          .join('')
          .slice(Number(column) - 1);
        expect([id, cited]).toEqual([
          `0${i + 1}`,
          expect.stringMatching(`^\\{\\s*"spanId": ?"${id}"`),
        ]);
      }
    },
  );
});

describe.each([undefined, byRecord, byBatch])('mapping %#', (mapping) => {
  const lines = (...spans: object[]): string =>
    spans.map((each) => JSON.stringify(batch(each))).join('\n');
  const timed = (n: number, begin: number, end: number): object => ({
    ...span(n),
    startTimeUnixNano: time(begin),
    endTimeUnixNano: time(end),
  });

  it.each([
    [1_000_000, 1_400_000],
    [1_001_000, 401_000],
    [1_000_001, 400_001],
  ])('takes the precision from all starts, of which one is %i', async (start, end) => {
    const { events, notes } = await read(
      lines(timed(1, 0, 400_001), timed(2, start, 2e6)),
      mapping,
    );
    expect(events[0]!.span!.exact!.end).toBe(time(end));
    expect(notes.join().includes('rounded down to')).toBe(end !== 400_001);
  });

  it('skips a resent span, but keeps and reports one that differs', async () => {
    const sent = { ...span(1), traceId: 'ab' };
    const resent = await read(
      lines(sent, { ...sent, traceId: 'AB' }, { ...sent, traceId: 'qw==' }),
      mapping,
    );
    expect([numbers(resent), resent.gaps]).toEqual([[1], []]);
    const changed = await read(lines(sent, { ...sent, attributes: attributes(2) }), mapping);
    expect(numbers(changed)).toEqual([1, 2]);
    expect(changed.gaps).toContainEqual(expect.objectContaining({ id: 'repeated-span' }));
    expect(numbers(await read(lines(span(1), span(1)), mapping))).toEqual([1, 1]);
  });
});

it.each([
  `{"result": ${pretty}}`,
  `{"trace":${oneLine}}`,
  `{"batches":[${oneLine}]}`,
  pretty.replace('resourceSpans', 'batches'),
])('reads a wrapped batch (%#)', async (text) => {
  expect(numbers(await read(text))).toEqual([1, 2]);
});

it('refuses a trace that Tempo has cut short', async () => {
  await expect(read(`{"trace":${oneLine},"status":"PARTIAL"}`)).rejects.toThrow('only a part');
});

const logBatch = (times: number[], fields = {}, timeField = 'timeUnixNano'): object => {
  const record = { eventName: 'Send', attributes: attributes(1), ...fields };
  const logRecords = times.map((n) => ({ ...record, [timeField]: time(n) }));
  return { resourceLogs: [{ resource, scopeLogs: [{ logRecords }] }] };
};

it.each([
  [[0, 1e6], 2, []],
  [[7], 1, []],
  [[1e6], 2, ['repeated-span']],
])('reads a repeated batch of logs at %j as %i events', async (times, count, gapIds) => {
  const { events, gaps } = await read(`${JSON.stringify(logBatch(times))}\n`.repeat(2));
  expect([events.length, gaps!.map(({ id }) => id)]).toEqual([count, gapIds]);
});

it.each([
  ['with several times', [0, 1e6], [0, 1e6, 2e6], 3],
  ['with a fine time', [7], [7, 9], 2],
  ['in a smaller batch', [7, 9], [9], 2],
  ['with one coarse time', [1e6], [1e6, 2e6], 3],
  ['more often than before', [7], [7, 7], 2],
])('reports log records that are repeated %s', async (_, first, second, count) => {
  const text = [first, second].map((times) => JSON.stringify(logBatch(times))).join('\n');
  const { events, gaps } = await read(text);
  expect(events).toHaveLength(count);
  expect(gaps).toMatchObject([{ id: 'repeated-span' }]);
});

it.each([
  ['has the last one', { attributes: [...attributes(7), ...attributes(1)] }],
  [
    'is skipped',
    { attributes: [...attributes(1), { key: 'a', value: { stringValueStrindex: 3 } }] },
  ],
  ['has dropped attributes', { droppedAttributesCount: 2 }],
])('reads a span with the note "%s"', async (note, fields) => {
  const trace = await read(JSON.stringify(batch({ ...span(1), ...fields })));
  expect(numbers(trace)).toEqual([1]);
  expect(trace.notes.join()).toContain(note);
});

it('reports a file that only repeats another', async () => {
  const paths = ['first.json', 'second.json'];
  for (const path of paths) writeFileSync(join(project.root, path), JSON.stringify(logBatch([7])));
  const { traces } = await readTraces(paths, { ...options, from: project.root, merge: true });
  expect(traces[0]!.gaps).toMatchObject([{ id: 'unrecorded-value' }]);
});

const withEmpty = [{ key: 'n', value: { arrayValue: { values: [{}] } } }];
it.each([
  ['links', batch({ ...span(1), links: [{ spanId: '02' }] }), undefined],
  ['empty element', batch({ ...span(1), attributes: withEmpty }), undefined],
  ['bodies', logBatch([1], { body: { stringValue: 'failed' } }), undefined],
  ['observed', logBatch([1], { observedTimeUnixNano: time(1) }, 'otherTime'), undefined],
  ['count as exact', batch(span(0)), 'export const otlp = () => ({ begin: 1, end: 2 })'],
])('notes what it loses: %s', async (note, json, mapping) => {
  expect((await read(JSON.stringify(json), mapping)).notes.join()).toContain(note);
  expect((await read(oneLine, mapping)).notes.join()).not.toContain(note);
});

it('reads a string with millions of escapes', { tags: 'full' }, async () => {
  const traceState = `${'\n'.repeat(7e6)}"{\\`;
  expect(numbers(await read(JSON.stringify(batch({ traceState, ...span(1) }))))).toEqual([1]);
});

it('reads log records, bare 64-bit times and the field names of the schema', async () => {
  const record = {
    time_unix_nano: 0,
    observed_time_unix_nano: 'TIME',
    body: { string_value: 'Send' },
    attributes: attributes(7),
  };
  const logs = { resource_logs: [{ resource, scope_logs: [{ log_records: [record] }] }] };
  const trace = await read(JSON.stringify(logs).replace('"TIME"', time(1)));
  expect(trace.events).toMatchObject([{ process: 'a', span: { exact: { begin: time(1) } } }]);
  expect(numbers(trace)).toEqual([7]);
});

it('reports the spans that gave no event, and a last batch that was cut off', async () => {
  const { gaps } = await read(
    `${JSON.stringify(batch(span(1), span(2, 'GET /')))}\n${oneLine.slice(0, 99)}`,
  );
  expect(gaps!.map(({ id }) => id)).toEqual(['truncated-recording', 'unmapped-lines']);
});

it('reports that it reads a failed span as an event', async () => {
  const { gaps } = await read(JSON.stringify(batch({ ...span(1), status: { code: 2 } })));
  expect(JSON.stringify(gaps)).toContain('`status` (an error, in a span Send)');
});

it('gives a mapping of lines the output between batches, and reports what it drops', async () => {
  const mapping = `export default (text) => text.startsWith('{"resource') ? { action: 'Send', args: { n: 1 } } : null`;
  const trace = await read(
    `${oneLine}\nshutting "down\n{"level":"info"}\n${oneLine}\nbye`,
    mapping,
  );
  expect(trace.events.map(({ line }) => line)).toEqual([1, 4]);
  expect(JSON.stringify(trace.gaps)).toContain('only 2 events for 4 spans');
});

it('takes a quoted integer as an integer only where the spec has no string', () => {
  const decoder = new TypedDecoder(new Set(), () => false);
  decoder.readsQuotedIntegers = true;
  expect([decoder.decode('7', integerType), decoder.decode('7', stringType)]).toEqual([7, '7']);
});

it.each([
  [JSON.stringify(batch(span(1, 'lock.take'))), /no span .* it has "lock.take"/],
  [pretty.replace('"02"', '"02'), /^o.json:\d\d: a string is not closed/],
  [`${oneLine}\n${pretty.slice(0, -1)}`, /^o.json:2: the batch that starts here is not closed/],
  [oneLine.replace(time(2), 'noon'), /^o.json:1 \(span 01 at column \d+\): startTimeUnixNano/],
  [
    oneLine.replace('"intValue":"1"', `"intValue":"${time(1)}"`),
    new RegExp(`span 01.* ${time(1)}`),
  ],
])('refuses bad input with its place (%#)', async (text, message) => {
  await expect(read(text)).rejects.toThrow(message);
});

it('either reads or refuses any damaged batch', () => {
  const random = seeded(1);
  const pieces = ['"', '{', '}', '[', ']', ',', '\n', '\\', 'null', '1e999', '{}', '[]', ''];
  let refused = 0;
  for (let i = 0; i < 500; i++) {
    const tokens = oneLine.match(/"[^"]*"|./g)!;
    const text = tokens.toSpliced(random(tokens.length), random(3), pieces[random(pieces.length)]!);
    const reader = new OtlpRecordReader(undefined, { ...options, name: 'o' });
    try {
      for (const line of text.join('').split('\n')) reader.line(line);
      reader.end();
    } catch (error) {
      expect(error, text.join('')).toBeInstanceOf(UsageError);
      refused += 1;
    }
  }
  expect(refused).toBeGreaterThan(300);
});
