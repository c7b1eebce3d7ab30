/**
 * Splits a table's groups on real processes while clients write and read. Every acknowledged write
 * must be applied exactly once, and no read may be stale. BISIM_LONG=1 runs 50,000 operations and 20
 * splits, in 2 minutes.
 */
import { expect, it, onTestFinished } from 'vitest';
import type { RegionStatus } from '../../../src/services/control/status/regionStatus.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { evenBoundaries } from '../../../src/storage/placement.ts';
import { allStorage, allUp, memberOn } from './members.ts';
import type { Members } from './members.ts';
import { createPlacedTable } from './placedTable.ts';
import { startProcessRegion } from './processRegion.ts';
import type { ProcessRegion, ProcessRegionOptions } from './processRegion.ts';
import { startWorkload } from './workload.ts';
import { longestWriteMs } from './writePauses.ts';
import { isLong } from '../../tier.ts';

const [splits, operations] = isLong ? [20, 50_000] : [12, 1_200];
const nodes = ['n1', 'n2', 'n3'];
const limitMs = 900_000;

/**
 * Wipes a node and waits until it hosts all groups again. Losing a second disk before that would
 * exceed the fault tolerance.
 */
async function wipeAndRebuild(
  region: ProcessRegion,
  node: string,
  newestGroup: number,
): Promise<void> {
  await region.wipe(node);
  const isHealed = (members: Members): boolean =>
    memberOn(members, node) !== undefined && allUp(members) && allStorage(members);
  const unhealedGroups = async (): Promise<unknown> => {
    const { groups } = (await fetchPage(region.dev.region.control, '/status')) as RegionStatus;
    // The control plane learns of splits that it did not initiate with a short delay.
    if (!groups.some(({ group }) => group === newestGroup)) return [newestGroup];
    return groups.filter(({ members }) => !isHealed(members));
  };
  await expect.poll(unhealedGroups, { timeout: 60_000 }).not.toEqual([]);
  await expect.poll(unhealedGroups, { timeout: 60_000, interval: 250 }).toEqual([]);
}

/**
 * Runs after each split. Returns whether the next split will be unaffected by an injected fault.
 */
type AfterSplit = (region: ProcessRegion, split: { i: number; child: number }) => Promise<boolean>;

async function splitUnderLoad(
  options: Pick<ProcessRegionOptions, 'hosts'>,
  afterSplit: AfterSplit,
) {
  const region = await startProcessRegion({ groups: 1, ...options });
  onTestFinished(() => region.close());
  const table = await createPlacedTable(region, 'music');
  onTestFinished(() => table.close());
  const workload = startWorkload({ client: table.client, name: 'split', clients: 8, restMs: 0 });
  const splitPoints = evenBoundaries(splits + 1).slice(1);
  const splitIntervals: [number, number][] = [];
  let isUndisturbed = false;
  for (const [i, splitPoint] of splitPoints.entries()) {
    while (workload.history.length < (operations / splits) * i) await workload.nextWrite();
    const fromMs = performance.now();
    const { child } = await table.splitter.split('music', splitPoint);
    await workload.nextWrite();
    // Measure only the splits whose duration no injected crash has affected.
    if (isUndisturbed) splitIntervals.push([fromMs, performance.now()]);
    isUndisturbed = await afterSplit(region, { i, child });
    await workload.nextWrite();
  }
  while (workload.history.length < operations) await workload.nextWrite();
  const { verdict, reason } = await workload.end();
  expect([verdict, reason]).toEqual(['ok', undefined]);
  expect(new Set(table.items.groupsOf('0123456789abcdef')).size).toBe(splits + 1);
  const longestWritesMs = splitIntervals.map((time) =>
    Math.round(longestWriteMs(workload.history, time)),
  );
  const summary = `${workload.history.length} operations`;
  process.stderr.write(
    `${summary}; in each split a write took at most, in ms: ${longestWritesMs.join(' ')}\n`,
  );
}

it('a table neither loses nor repeats a write while its groups split', { timeout: limitMs }, () =>
  splitUnderLoad({}, async (region, { i, child }) => {
    // Inject a fault after every fourth split. That split and the next are not timed.
    if (i % 4 !== 3) return i % 4 !== 2;
    if (i % 8 === 7) await wipeAndRebuild(region, nodes[i % nodes.length]!, child);
    // Kill all nodes at once, so that each loses whatever it had not persisted.
    else for (const node of nodes) region.kill(node, 'SIGKILL');
    return false;
  }),
);

it(
  'a table neither loses nor repeats a write while groups split and replicas move to another node',
  { timeout: limitMs },
  async () => {
    const zones = { n1: 'z1', n2: 'z2', n3: 'z3', n4: 'z3' };
    const hosts = Object.entries(zones).map(([id, zone]) => ({
      id,
      zone,
      role: 'storage' as const,
    }));
    /** For each group, the node that hosts it in the zone with two nodes. */
    const nodeOf = new Map<number, string>();
    let moves = 0;
    await splitUnderLoad({ hosts }, async ({ dev: { region } }, { child }) => {
      await fetchPage(region.control, '/placing');
      const isBalanced = async (): Promise<boolean> => {
        const { groups } = (await fetchPage(region.control, '/status')) as RegionStatus;
        for (const { group, members } of groups) {
          const node = memberOn(members, 'n3') === undefined ? 'n4' : 'n3';
          if ((nodeOf.get(group) ?? node) !== node) moves += 1;
          nodeOf.set(group, node);
        }
        const groupsOnN3 = [...nodeOf.values()].filter((node) => node === 'n3').length;
        const allHaveLeaders = groups.every(({ leader }) => leader !== '');
        return allHaveLeaders && nodeOf.has(child) && Math.abs(nodeOf.size - 2 * groupsOnN3) < 2;
      };
      await expect.poll(isBalanced, { timeout: 60_000, interval: 250 }).toBe(true);
      return true;
    });
    process.stderr.write(`${moves} replicas have moved\n`);
    expect(moves).toBeGreaterThanOrEqual(5);
  },
);
