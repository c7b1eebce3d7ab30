/** Tests the queue against an array with `push` and `shift` as the reference model. */
import * as fc from 'fast-check';
import { describe, expect } from 'vitest';
import { Queue } from '../../../src/platform/queue.ts';
import { forAll } from '../../forAll.ts';
import { isLong } from '../../tier.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const steps = fc.array(
  fc.oneof(
    { weight: 4, arbitrary: fc.record({ add: fc.nat({ max: 9 }) }) },
    { weight: 3, arbitrary: fc.constant('shift' as const) },
    { weight: 1, arbitrary: fc.record({ removeAll: fc.nat({ max: 9 }) }) },
  ),
  { maxLength: 60 },
);

describe('a queue', () => {
  forAll([steps], { seed, numRuns: isLong ? 1_000 : 300 })(
    'behaves like an array that is consumed from the front',
    (operations) => {
      const queue = new Queue<number>();
      let array: number[] = [];
      for (const step of operations) {
        if (step === 'shift') expect(queue.shift()).toBe(array.shift());
        else if ('add' in step) {
          queue.add(step.add);
          array.push(step.add);
        } else {
          const isKept = (value: number): boolean => value !== step.removeAll;
          queue.retainIf(isKept);
          array = array.filter(isKept);
        }
        expect([queue.length, queue.first, [...queue]]).toEqual([array.length, array[0], array]);
        const indexes = [-1, ...array.keys(), array.length];
        expect(indexes.map((at) => queue.at(queue.start + at))).toEqual([
          undefined,
          ...array,
          undefined,
        ]);
      }
    },
  );
});
