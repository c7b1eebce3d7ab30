/**
 * Kills real processes under load. No acknowledged write may be lost, and no read may be stale. One
 * round of each runs by default, and BISIM_LONG=1 runs 5,000 kills and 500 pauses.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';
import { startWorkload } from './workload.ts';
import { isLong, scaled } from '../../tier.ts';

/** The run is divided into slices, so that each has a short history of its own to check. */
const slices = (count: number): number[] =>
  Array.from({ length: isLong ? scaled(count) : 1 }, (_, i) => i + 1);
const rounds = isLong ? 50 : 1;
const nodes = ['n1', 'n2', 'n3'];
const limitMs = 900_000;

let region: ProcessRegion;
beforeAll(async () => {
  region = await startProcessRegion({ groups: 1 });
});
afterAll(() => region.close());

describe('a region under load', { timeout: limitMs }, () => {
  it.each(slices(50))('loses nothing when its leader is killed repeatedly (%i)', async (i) => {
    const workload = startWorkload({ client: region.client, name: `leader-${i}-`, restMs: 0 });
    for (let round = 0; round < rounds; round += 1) {
      for (let writes = 0; writes < 10; writes += 1) await workload.nextWrite();
      region.kill(await region.leaderOf(1), 'SIGKILL');
    }
    await workload.nextWrite();
    const { verdict, reason, operations } = await workload.end();
    expect([verdict, reason]).toEqual(['ok', undefined]);
    expect(operations).toBeGreaterThan(10 * rounds);
  });

  it.each(slices(50))('loses nothing when all its processes are killed at once (%i)', async (i) => {
    const workload = startWorkload({ client: region.client, name: `all-${i}-`, restMs: 0 });
    for (let round = 0; round < rounds; round += 1) {
      await workload.nextWrite();
      for (const node of nodes) region.kill(node, 'SIGKILL');
    }
    await workload.nextWrite();
    const { verdict, reason } = await workload.end();
    expect([verdict, reason]).toEqual(['ok', undefined]);
  });

  it.each(slices(10))(
    'serves no stale read from a leader that was paused beyond its lease (%i)',
    async (i) => {
      const workload = startWorkload({ client: region.client, name: `slept-${i}-`, restMs: 0 });
      for (let round = 0; round < rounds; round += 1) {
        await workload.nextWrite();
        const leader = await region.leaderOf(1);
        region.kill(leader, 'SIGSTOP');
        await workload.nextWrite();
        region.kill(leader, 'SIGCONT');
      }
      const { verdict, reason } = await workload.end();
      expect([verdict, reason]).toEqual(['ok', undefined]);
    },
  );
});
