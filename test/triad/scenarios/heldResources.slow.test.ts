/** Tests the simulator's check for leaked resources, with a leak of each kind. */
import { expect, it } from 'vitest';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import { checkAllReleased } from '../../simulation/heldResources.ts';
import type { Machine } from '../../simulation/machine.ts';

/** Each acquires a resource, and returns the function that releases it. */
const acquirers: Record<string, (machine: Machine) => () => unknown> = {
  permit: ({ node }) => {
    const permit = node!.hosting!.copies.outgoing.createPermit();
    permit.acquire(() => undefined);
    return () => permit.release();
  },
  Snapshot: ({ node }) => {
    const snapshot = node!.replicas.get(1)!.calls.snapshot(true)!;
    return () => snapshot.close();
  },
  timer: ({ proc }) => {
    const timer = proc!.clock.every(1_000, () => undefined);
    return () => timer.cancel();
  },
};

it('reports each kind of resource until it is released', () =>
  withRegionFixture(async ({ region, seconds }) => {
    const check = (): Promise<string | undefined> =>
      checkAllReleased(region, async (_, isOver) => {
        await seconds(0.1);
        isOver?.();
      });
    await seconds(1);
    for (const [kind, acquire] of Object.entries(acquirers)) {
      const release = acquire(region.machine('n2'));
      expect(await check()).toMatch(new RegExp(`^n2 .*${kind}`));
      await release();
      expect(await check()).toBeUndefined();
    }
  }));
