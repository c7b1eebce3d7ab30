/** Compares the throttling of small tables with that of an ideal token bucket, in simulated time. */
import { expect, it } from 'vitest';
import { arrivalPatterns, sendTraffic } from '../../../simulation/capacityTraffic.ts';
import type { Traffic } from '../../../simulation/capacityTraffic.ts';
import { SeededRandom } from '../../../simulation/seededRandom.ts';
import { isLong } from '../../../tier.ts';

/** From an eventually consistent read of a small item to a page of 1 MB and an item of 400 KB. */
const workloads: readonly Pick<Traffic, 'operation' | 'costs'>[] = [
  ...[[0.5], [1.5], [50], [256], [0.5, 1, 128]].map((costs) => ({
    operation: 'read' as const,
    costs,
  })),
  ...[[1], [40], [400], [1, 7, 400]].map((costs) => ({ operation: 'put' as const, costs })),
  ...[[3], [400]].map((costs) => ({ operation: 'update' as const, costs })),
];
/** CI takes every seventh combination, which still includes every value of each dimension. */
const stride = isLong ? 1 : 7;

it.each([1, 5, 100])(
  'throttles a table of %i units at three quarters of its rate at most one percentage point more than an ideal bucket',
  { tags: 'full' },
  async (units) => {
    const combinations = workloads.flatMap((workload) =>
      arrivalPatterns.flatMap((arrivals) =>
        [1, 3].map((endpoints) => ({ ...workload, arrivals, endpoints })),
      ),
    );
    for (let seed = units % stride; seed < combinations.length; seed += stride) {
      // Each simulated second of debt costs time, and 200 such requests already span hours.
      const requests = Math.max(...combinations[seed]!.costs) > 100 * units ? 200 : 1_000;
      const traffic = { ...combinations[seed]!, units, load: 0.75, requests, startsEmpty: true };
      const result = await sendTraffic(traffic, new SeededRandom(seed));
      const points = (100 * (result.throttled - result.ideallyThrottled)) / requests;
      expect(result.failure, `seed ${seed}`).toBeUndefined();
      expect(points, `seed ${seed} of ${JSON.stringify(traffic)}`).toBeLessThanOrEqual(1);
    }
  },
);
