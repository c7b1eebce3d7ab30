/** A node must not write its identity file after it has released its folder. */
import { expect, it } from 'vitest';
import { OwnIdentity } from '../../../src/services/node/disk/ownIdentity.ts';
import { readIdentity } from '../../../src/storage/identity.ts';
import { realClock } from '../../../src/world/clock.ts';
import { memoryDisk } from '../../../src/world/memoryDisk.ts';
import { threeNodes } from '../region/threeNodes.ts';

const nothing = { mode: 'up', groups: [], replicaOf: () => undefined } as const;

it('does not overwrite the identity of a later start, even while earlier leases may be valid', async () => {
  const disk = memoryDisk();
  const due = new Set<() => void>();
  const after = (_: number, run: () => void) => {
    due.add(run);
    return { cancel: () => void due.delete(run) };
  };
  const started = async (leaseMs: number): Promise<OwnIdentity> => {
    const region = threeNodes({ leaseMs, driftMs: 100 });
    const clock = { ...realClock, after };
    const own = await OwnIdentity.read({ disk, clock, region, node: 'n1', fresh: false });
    await own.keep(nothing);
    return own;
  };
  await (await started(10_000)).close();
  await (await started(2_000)).close();
  const next = await started(2_000);
  expect(due.size).toBe(1);
  for (const run of due) run();
  await next.close();
  expect(await readIdentity(disk)).toMatchObject({ starts: 3, grantMs: 2_100 });
});
