import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readRecording } from '../../../conformance/check/recordedGraph.ts';

const path = join(
  import.meta.dirname,
  '../../../specs/transaction/recorded/MCTransaction-Token.graph',
);
const whole = readFileSync(path);
const edited = (from: RegExp, to: string): Buffer =>
  Buffer.from(whole.toString('latin1').replace(from, to), 'latin1');

it.each([
  ['cut short', whole.subarray(0, -1)],
  ['given the hash of another spec', edited(/"hash":"/, '"hash":"0')],
])('refuses a recording that is %s, by its name', (_, bytes) => {
  expect(() => readRecording(path, bytes)).toThrow(`${path} is not a recorded graph`);
});

it('keeps what TLC has warned of', () => {
  const warned = edited(/"boundedLeaves"/, '"warnings":["beware"],"boundedLeaves"');
  expect(readRecording(path, warned).facts.warnings).toEqual(['beware']);
});
