/** Tests the JSON of transaction steps and answers, which nodes of other releases also read. */
import { expect, it } from 'vitest';
import {
  encodeAnswer,
  encodeStep,
  encodeSteps,
  parseAnswers,
  parseSteps,
} from '../../../../src/services/transactions/stepCodec.ts';
import { stepsMax } from '../../../../src/services/transactions/steps.ts';
import type { Answer, Step } from '../../../../src/services/transactions/steps.ts';
import { partitionPrefix } from '../../../../src/storage/placement.ts';

const key = partitionPrefix('0123456789abcdef', 'a');
const releaseStep = { is: 'release', stamp: '1-a', key, shape: { version: 0 }, decision: 'commit' };
const beginStep = { is: 'begin', token: 't', stamp: '1-a', parts: [{ table: 'one', key }] };
const parse = (steps: unknown): unknown => parseSteps(JSON.stringify({ steps }));

it.each<[Step, string]>([
  [{ kind: 'mark' }, '{"is":"mark"}'],
  [{ kind: 'read', key }, `{"is":"read","key":${JSON.stringify(key)}}`],
  [
    { kind: 'begin', token: 't', stamp: '1-a', parts: [{ table: 'one', key }] },
    JSON.stringify(beginStep),
  ],
  [
    {
      kind: 'prepare',
      token: 't',
      stamp: '1-a',
      key,
      change: '{}',
      isCheck: false,
      charge: { cost: 2, share: 3, isEnforced: true },
      returnsItem: true,
      shape: { version: 0 },
    },
    `{"is":"prepare","token":"t","stamp":"1-a","key":${JSON.stringify(key)},"change":"{}",` +
      '"isCheck":false,"toll":{"cost":2,"share":3,"isHeld":true},"tellsSeen":true,' +
      '"shape":{"version":0}}',
  ],
])('encodes and parses a step as released nodes do: %#', (step, text) => {
  expect(encodeStep(step)).toBe(text);
  expect(parseSteps(encodeSteps([text]))).toEqual([step]);
});

it('encodes and parses an answer as released nodes do', () => {
  const answer: Answer = { kind: 'locked', by: { token: 't', stamp: '1-a' } };
  const text = '{"is":"locked","by":{"token":"t","stamp":"1-a"}}';
  expect(encodeAnswer(answer)).toBe(text);
  expect(parseAnswers(`[${text}]`)).toEqual([answer]);
});

it.each<[string, unknown]>([
  ['null', null],
  ['an unknown kind', { is: 'constructor' }],
  ['a kind under its name in memory', { kind: 'mark' }],
  ['a kind that is inherited', JSON.parse('{"__proto__":{"kind":"mark"}}')],
  ['a list', [{ is: 'mark' }]],
  ['a missing field', { ...releaseStep, shape: undefined }],
  ['an unknown decision', { ...releaseStep, decision: 'maybe' }],
  ['a timestamp that contains the field separator', { ...releaseStep, stamp: '1 a' }],
  ['a key without a key hash', { ...releaseStep, key: 'a' }],
  ['a key that is too long', { ...releaseStep, key: key + 'a'.repeat(2_048) }],
  ['a part without a key', { ...beginStep, parts: [{ table: 'one' }] }],
  ['a ledger step with a key', { ...beginStep, key }],
  ['a negative capacity charge', { is: 'read', key, toll: { cost: -1, share: 0, isHeld: true } }],
  [
    'a replicated item without a timestamp',
    { ...releaseStep, is: 'merge', copy: { value: null }, marks: [] },
  ],
])('rejects %s', (_, step) => {
  expect(() => parse([releaseStep, step])).toThrow('step 2 of 2 is not well formed');
});

it('rejects a value that is not a list, and a list that is too long', () => {
  expect(() => parse({})).toThrow('expected a list');
  expect(() => parse(Array(stepsMax + 1).fill(releaseStep))).toThrow('expected a list');
});
