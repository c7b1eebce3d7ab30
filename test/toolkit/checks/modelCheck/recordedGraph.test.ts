// Tests reading a recorded graph: a state graph that TLC computed, saved in a file with the hash of
// its spec and metadata (`facts`) about the run.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readRecording } from '../../../../conformance/checks/modelCheck/recordedGraph.ts';

const path = join(
  import.meta.dirname,
  '../../../../specs/transaction/recorded/MCTransaction-Token.graph',
);
const original = readFileSync(path);
const edited = (from: RegExp, to: string): Buffer =>
  Buffer.from(original.toString('latin1').replace(from, to), 'latin1');

it.each([
  ['truncated', original.subarray(0, -1)],
  ['edited to have a different spec hash', edited(/"hash":"/, '"hash":"0')],
])('rejects a recorded graph that is %s, and names the file', (_, bytes) => {
  expect(() => readRecording(path, bytes)).toThrow(`${path} is not a recorded graph`);
});

it('preserves the warnings of TLC', () => {
  const withWarning = edited(/"boundedLeaves"/, '"warnings":["beware"],"boundedLeaves"');
  expect(readRecording(path, withWarning).facts.warnings).toEqual(['beware']);
});
