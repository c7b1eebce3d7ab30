/** A node must not write its identity file after it has released its folder. */
import { expect, it } from 'vitest';
import { NodeIdentity } from '../../../../src/services/node/disk/nodeIdentity.ts';
import { readIdentity } from '../../../../src/storage/identity.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';
import { threeNodes } from '../region/threeNodes.ts';

const emptyLog = { mode: 'up', groups: [], replicaIdOf: () => undefined } as const;

it('does not overwrite the identity of a later start, even while earlier leases may be valid', async () => {
  const disk = memoryDisk();
  const pendingTimers = new Set<() => void>();
  const after = (_: number, run: () => void) => {
    pendingTimers.add(run);
    return { cancel: () => void pendingTimers.delete(run) };
  };
  const start = async (leaseMs: number): Promise<NodeIdentity> => {
    const region = threeNodes({ leaseMs, driftMs: 100 });
    const clock = { ...realClock, after };
    const identity = await NodeIdentity.read({ disk, clock, region, node: 'n1', fresh: false });
    await identity.recordStart(emptyLog);
    return identity;
  };
  await (await start(10_000)).close();
  await (await start(2_000)).close();
  const thirdStart = await start(2_000);
  expect(pendingTimers.size).toBe(1);
  for (const run of pendingTimers) run();
  await thirdStart.close();
  // `grantMs` is the longest lease that the node may have granted, including clock drift.
  expect(await readIdentity(disk)).toMatchObject({ starts: 3, grantMs: 2_100 });
});
