/**
 * While a rolling restart changes `leaseMs`, two nodes must never serve one group at the same time.
 */
import { afterEach, expect, it } from 'vitest';
import { SteppedRegion } from './steppedRegion.ts';

let region: SteppedRegion;
afterEach(() => region.close());

/**
 * Advances time until a node other than `isolated` serves the group, and returns the elapsed
 * milliseconds.
 */
async function untilServed(isolated: string): Promise<number> {
  for (let ms = 0; ms < 30_000; ms += 10) {
    const serving = region.serving(1);
    expect([ms, serving.length]).toEqual([ms, Math.min(1, serving.length)]);
    if (serving.some((node) => node !== isolated)) return ms;
    await region.pass(10);
  }
  throw new Error('no node serves the group');
}

it.each([
  ['longer', 500, 2_500],
  ['shorter', 2_500, 500],
])('a lease that becomes %s is never relied on after it has expired', async (_, before, after) => {
  for (const changedNodes of [1, 2]) {
    region = await SteppedRegion.start(1, before);
    await region.pass(2 * before);
    for (let restarts = 0; restarts < changedNodes; restarts += 1) {
      await region.restart(['n3', 'n2'][restarts]!, after);
      await region.pass(200);
    }
    const [leader = ''] = region.serving(1);
    expect(leader).not.toBe('');
    region.cut(leader);
    await untilServed(leader);
    expect(region.serving(1)).not.toContain(leader);
    region.healNetwork();
    await region.pass(2 * Math.max(before, after));
    expect(region.serving(1)).toHaveLength(1);
    if (changedNodes === 1) await region.close();
  }
});

it('a leader configured with a longer lease than the others grant uses theirs', async () => {
  region = await SteppedRegion.start(1, 500);
  await region.pass(1_000);
  await region.restart('n1', 5_000);
  await region.pass(2_000);
  const [leader = ''] = region.serving(1);
  region.nodes.get(leader)!.replicas.get(1)!.relinquish();
  await region.pass(7_000);
  expect(region.serving(1)).toEqual(['n1']);
  region.cut('n1');
  // Only n1 has to wait out the longer lease that it granted to the previous leader.
  expect(await untilServed('n1')).toBeLessThan(5_000);
});

it('a region keeps serving while each of its nodes gets a new lease duration', async () => {
  region = await SteppedRegion.start(1, 500);
  await region.pass(2_000);
  for (const node of ['n1', 'n2', 'n3']) {
    await region.restart(node, 3_000);
    await untilServed('');
    await region.pass(3_500);
    let served = 0;
    for (let ms = 0; ms < 3_000; ms += 10) {
      served += region.serving(1).length;
      await region.pass(10);
    }
    expect([node, served]).toEqual([node, 300]);
  }
});
