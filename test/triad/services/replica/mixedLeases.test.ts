/**
 * While a rolling restart changes `leaseMs`, two nodes must never serve one group at the same time.
 */
import { afterEach, expect, it } from 'vitest';
import { SteppedRegion } from './steppedRegion.ts';

let region: SteppedRegion;
afterEach(() => region.close());

/**
 * Advances time until a node other than `isolatedNode` serves the group, and returns the elapsed
 * milliseconds.
 */
async function msUntilServed(isolatedNode: string): Promise<number> {
  for (let ms = 0; ms < 30_000; ms += 10) {
    const serving = region.serving(1);
    expect([ms, serving.length]).toEqual([ms, Math.min(1, serving.length)]);
    if (serving.some((node) => node !== isolatedNode)) return ms;
    await region.advance(10);
  }
  throw new Error('no node serves the group');
}

it.each([
  ['longer', 500, 2_500],
  ['shorter', 2_500, 500],
])(
  'a lease that becomes %s is never relied on after it has expired',
  async (_, oldLeaseMs, newLeaseMs) => {
    for (const changedNodes of [1, 2]) {
      region = await SteppedRegion.start(1, oldLeaseMs);
      await region.advance(2 * oldLeaseMs);
      for (let restarts = 0; restarts < changedNodes; restarts += 1) {
        await region.restart(['n3', 'n2'][restarts]!, newLeaseMs);
        await region.advance(200);
      }
      const [leader = ''] = region.serving(1);
      expect(leader).not.toBe('');
      region.cut(leader);
      await msUntilServed(leader);
      expect(region.serving(1)).not.toContain(leader);
      region.healNetwork();
      await region.advance(2 * Math.max(oldLeaseMs, newLeaseMs));
      expect(region.serving(1)).toHaveLength(1);
      if (changedNodes === 1) await region.close();
    }
  },
);

it('a leader configured with a longer lease than the others grant uses theirs', async () => {
  region = await SteppedRegion.start(1, 500);
  await region.advance(1_000);
  await region.restart('n1', 5_000);
  await region.advance(2_000);
  const [leader = ''] = region.serving(1);
  region.nodes.get(leader)!.replicas.get(1)!.relinquish();
  await region.advance(7_000);
  expect(region.serving(1)).toEqual(['n1']);
  region.cut('n1');
  // Only n1 has to wait out the longer lease that it granted to the previous leader.
  expect(await msUntilServed('n1')).toBeLessThan(5_000);
});

it('a region keeps serving while each of its nodes gets a new lease duration', async () => {
  region = await SteppedRegion.start(1, 500);
  await region.advance(2_000);
  for (const node of ['n1', 'n2', 'n3']) {
    await region.restart(node, 3_000);
    await msUntilServed('');
    await region.advance(3_500);
    let stepsWithLeader = 0;
    for (let ms = 0; ms < 3_000; ms += 10) {
      stepsWithLeader += region.serving(1).length;
      await region.advance(10);
    }
    expect([node, stepsWithLeader]).toEqual([node, 300]);
  }
});
