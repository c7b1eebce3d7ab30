import { expect, it } from 'vitest';
import { readSteps } from '../../../src/services/transactions/readSteps.ts';
import { stepsMax } from '../../../src/services/transactions/steps.ts';
import { partitionPrefix } from '../../../src/storage/placement.ts';

const key = partitionPrefix('0123456789abcdef', 'a');
const release = { is: 'release', stamp: '1-a', key, shape: { version: 0 }, decision: 'commit' };
const begin = { is: 'begin', token: 't', stamp: '1-a', parts: [{ table: 'one', key }] };
const read = (steps: unknown): unknown => readSteps(JSON.stringify({ steps }));

it('reads steps as they were written', () => {
  const steps = [release, begin, { is: 'read', key }, { is: 'mark' }];
  expect(read(steps)).toEqual(steps);
});

it.each<[string, unknown]>([
  ['nothing', null],
  ['a kind that there is not', { is: 'constructor' }],
  ['a missing field', { ...release, shape: undefined }],
  ['another decision', { ...release, decision: 'maybe' }],
  ['a stamp that would break a guard apart', { ...release, stamp: '1 a' }],
  ['a key without a place', { ...release, key: 'a' }],
  ['a key that is too long', { ...release, key: key + 'a'.repeat(2_048) }],
  ['a part without a key', { ...begin, parts: [{ table: 'one' }] }],
  ['a step of the ledger with a key', { ...begin, key }],
  ['a toll below nothing', { is: 'read', key, toll: { cost: -1, share: 0, isHeld: true } }],
  ['a copy without a time', { ...release, is: 'merge', copy: { value: null }, marks: [] }],
])('refuses %s', (_, step) => {
  expect(() => read([release, step])).toThrow('step 2 of 2 is not well formed');
});

it('refuses what is no list, and one that is too long', () => {
  expect(() => read({})).toThrow('expected a list');
  expect(() => read(Array(stepsMax + 1).fill(release))).toThrow('expected a list');
});
