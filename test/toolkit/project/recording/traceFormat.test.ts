import { expect, it } from 'vitest';
import { startsAsRecording } from '../../../../conformance/project/recording/traceFormat.ts';

it.each([
  ['{"bisim":"trace","version":1', true],
  ['{"action":"Put"}\n{"action":"Take"}', true],
  ['{"host":"a","action":"Put"}\n', true],
  ['[\n  {\n    "bisim": "trace"', true],
  ['{"vars":["x"],"states":[{"#meta":{"action":"Put"},"x":1}]}', false],
  ['{"format":"bisim.trace.1"}\n{"action":"Put"}', false],
  ['STATE_1 ==', false],
])('tells whether %j starts as a recording: %s', (head, expected) => {
  expect(startsAsRecording(head)).toBe(expected);
});
