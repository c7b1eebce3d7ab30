/** Tests when the lines of a process keep their order although their times overlap. */
import { expect, it } from 'vitest';
import { causesOf } from '../../../../conformance/project/recording/causes.ts';
import { EventReader } from '../../../../conformance/project/recording/eventReader.ts';
import { groupLanes } from '../../../../conformance/project/recording/lanes.ts';
import type { Recording } from '../../../../conformance/project/recording/recording.ts';

/** `times` has a begin and an end for each event, as in `1-5 2-6`. */
function read(times: string, sequential?: boolean, name = 'log'): Recording {
  const reader = new EventReader({ name, modelValues: new Set() });
  reader.line(JSON.stringify({ bisim: 'trace', version: 1, process: name, sequential }));
  for (const [begin, end] of times.split(' ').map((each) => each.split('-')))
    reader.line(`{"action":"A","begin":${begin},"end":${end}}`);
  return reader.recording();
}

it.each([
  ['5-15 7-17', undefined, 1, '--no-sequential'],
  ['7-17 5-15 9-19', undefined, 1, '--no-sequential'],
  ['0.095-0.105 0.096-0.106 0.297-0.307', undefined, 1, '--no-sequential'],
  [
    '1700000000000000001-1700000000000000011 1700000000000000002-1700000000000000012',
    undefined,
    1,
    'margin',
  ],
  ['5-15 7-18', undefined, 2, 'pass --sequential'],
  ['20-30 5-15 21-31', undefined, 2, 'concurrent'],
  ['5-15 7-18', true, 1, 'as declared'],
  ['5-15 7-17', false, 2, 'concurrent'],
])('%s, declared sequential: %s, has %i lanes and says why', (times, sequential, lanes, note) => {
  const { events, notes } = read(times, sequential);
  expect(groupLanes(events, (event) => event)).toHaveLength(lanes);
  expect(notes).toEqual([expect.stringContaining(note)]);
});

it('orders another process after the lines before one that has ended', () => {
  const causes = causesOf([read('1-50 2-10', true), read('20-30', undefined, 'other')]);
  expect(causes[1]).toEqual([[[{ recording: 0, count: 2 }]]]);
});

it('refuses a sequential process whose times contradict its lines', () => {
  expect(() => read('20-30 5-15', true)).toThrow('log:3: this event ended before log:2 began');
});
