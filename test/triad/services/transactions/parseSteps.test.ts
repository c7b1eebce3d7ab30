/**
 * Tests the validation of the transaction steps that a node receives as JSON. A step's `is` is its
 * kind, `stamp` the transaction's timestamp, `parts` the items of the transaction, and `toll` a
 * capacity charge. The ledger is the table that records each transaction's decision.
 */
import { expect, it } from 'vitest';
import { parseSteps } from '../../../../src/services/transactions/parseSteps.ts';
import { stepsMax } from '../../../../src/services/transactions/steps.ts';
import { partitionPrefix } from '../../../../src/storage/placement.ts';

const key = partitionPrefix('0123456789abcdef', 'a');
const releaseStep = { is: 'release', stamp: '1-a', key, shape: { version: 0 }, decision: 'commit' };
const beginStep = { is: 'begin', token: 't', stamp: '1-a', parts: [{ table: 'one', key }] };
const parse = (steps: unknown): unknown => parseSteps(JSON.stringify({ steps }));

it('parses valid steps unchanged', () => {
  const steps = [releaseStep, beginStep, { is: 'read', key }, { is: 'mark' }];
  expect(parse(steps)).toEqual(steps);
});

it.each<[string, unknown]>([
  ['null', null],
  ['an unknown kind', { is: 'constructor' }],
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
