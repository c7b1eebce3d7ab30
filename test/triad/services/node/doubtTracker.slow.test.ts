/**
 * Tests groups whose members' logs have torn tails, which `tear` simulates. Such a member is "in
 * doubt": it cannot know whether the missing records had been durable.
 *
 * The region has three nodes and two groups, and runs in simulated time: `advance` advances the clock,
 * `cut` isolates a node, and `serving` lists the nodes that lead a group.
 */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { nodeHealth } from '../../../../src/services/node/status/nodeHealth.ts';
import type { RecordHeader } from '../../../../src/storage/log/record.ts';
import { SteppedRegion } from '../replica/steppedRegion.ts';
import { tear } from './tear.ts';

const leaseMs = 1_000;
const resolved = Promise.resolve();

describe('a group whose logs have torn tails', () => {
  let region: SteppedRegion;
  beforeEach(async () => {
    region = await SteppedRegion.start(2, leaseMs);
    await region.advance(3_000);
    const pendingWrite = region.client('before', 10_000).put('k', 'v');
    await region.advance(3_000);
    await pendingWrite;
  });
  afterEach(() => region.close());

  const readTestKey = async (): Promise<string | null> => {
    const value = region.client('after', 10_000).get('k');
    await region.advance(2_000);
    return value;
  };
  const inDoubtCountsByNode = (): unknown =>
    [...region.nodes.values()].map(({ hosting }) => hosting!.doubts.waitingReplicas.length);

  it.each([
    ['all', ['n1', 'n2', 'n3']],
    ['two', ['n1', 'n3']],
    ['one', ['n2']],
  ])('serves again with %s of them torn, and then has no member in doubt', async (_, tornNodes) => {
    await region.restartAll(leaseMs, async (disk, node) => {
      if (tornNodes.includes(node)) await tear(disk);
    });
    expect(inDoubtCountsByNode()).toEqual(
      ['n1', 'n2', 'n3'].map((id) => (tornNodes.includes(id) ? 2 : 0)),
    );
    await region.advance(10_000);
    expect([await readTestKey(), inDoubtCountsByNode()]).toEqual(['v', [0, 0, 0]]);
    await region.restartAll(leaseMs, () => Promise.resolve());
    expect(inDoubtCountsByNode()).toEqual([0, 0, 0]);
    await region.advance(5_000);
    expect(await readTestKey()).toBe('v');
  });

  it('waits for the third member if two logs are torn and that member is unreachable', async () => {
    await region.restartAll(leaseMs, async (disk, node) => {
      if (node !== 'n2') await tear(disk);
    });
    region.cut('n2');
    await region.advance(10_000);
    expect(region.serving(1)).toEqual([]);
    // A replica stays in doubt across another restart.
    await region.restartAll(leaseMs, () => resolved);
    await region.advance(10_000);
    expect([region.serving(1), inDoubtCountsByNode()]).toEqual([[], [2, 0, 2]]);
    region.healNetwork();
    await region.advance(10_000);
    expect(await readTestKey()).toBe('v');
  });

  it.each([
    ['both', ['n1', 'n3']],
    ['one', ['n3']],
  ])(
    'continues with two members, %s of them torn, once the third is declared lost',
    async (_, tornNodes) => {
      await region.restartAll(leaseMs, (disk, node) =>
        tornNodes.includes(node) ? tear(disk) : resolved,
      );
      region.cut('n2');
      await region.advance(20_000);
      expect(region.serving(1)).toEqual([]);
      const context = { peerCount: 2, lacking: new Map([[1, 'lost' as const]]) };
      expect(nodeHealth(region.nodes.get('n3')!, context).reasons).toEqual([
        expect.stringMatching(/group 1 is truncated.*Do not wipe it.*triad recover/),
      ]);
      const [n1, n2] = region.nodes.get('n2')!.replicas.get(1)!.state.group.members;
      for (const node of ['n1', 'n3']) {
        const { doubts } = region.nodes.get(node)!.hosting!;
        expect(doubts.proceedWithout(1, [n1!, n2!])).toBe(false);
        expect(doubts.proceedWithout(1, [n2!])).toBe(true);
      }
      await region.advance(10_000);
      expect([region.serving(1).length, region.serving(2).length]).toEqual([1, 0]);
    },
  );

  it('counts a replica that had become a member but had not yet learned of its membership', async () => {
    const hostingOf = (node: string) => region.nodes.get(node)!.hosting!;
    const { members } = region.replicasOf(1)[0]!.state.group;
    await hostingOf('n3').retire(1, members[2]!, 1);
    await region.advance(5_000);
    const [leader] = region.serving(1) as [string];
    const nextMembers = [...members.slice(0, 2), (await hostingOf('n3').build(1, leader))!];
    await region.advance(2_000);
    region.cut('n3');
    const replica = region.nodes.get(leader)!.replicas.get(1)!;
    expect(replica.reconfigure({ epoch: 1, members: nextMembers, storage: nextMembers })).toBe(
      true,
    );
    await region.advance(5_000);
    expect(region.replicasOf(1).map(({ state }) => state.epoch)).toEqual([2, 2, 0]);
    await region.restartAll(leaseMs, (disk) => tear(disk));
    region.healNetwork();
    await region.advance(12_000);
    expect([region.serving(1).length, inDoubtCountsByNode()]).toEqual([1, [0, 0, 0]]);
  });

  it.each([
    ['soon', 5_000, 2],
    ['late', 20_000, 0],
  ])(
    'takes back a member in doubt that returns %s to a group with a leader',
    { tags: 'full' },
    async (_, downMs, expectedInDoubt) => {
      await region.restartAll(leaseMs, (disk, node) => (node === 'n3' ? tear(disk) : resolved));
      region.cut('n3');
      await region.advance(downMs);
      expect([region.serving(1).length, inDoubtCountsByNode()]).toEqual([
        1,
        [0, 0, expectedInDoubt],
      ]);
      region.healNetwork();
      await region.advance(8_000);
      expect([await readTestKey(), inDoubtCountsByNode()]).toEqual(['v', [0, 0, 0]]);
      expect(region.replicasOf(1)[2]?.state.epoch).toBe(1);
    },
  );

  it('does not replace a waiting member in doubt because of a stale build request', async () => {
    await region.restartAll(leaseMs, (disk) => tear(disk));
    const { hosting } = region.nodes.get('n3')!;
    const member = hosting!.doubts.replicaOf(1);
    expect(await hosting!.build(1, 'n1')).toBeUndefined();
    await region.advance(10_000);
    expect([hosting!.replicas.get(1) === member, await readTestKey()]).toEqual([true, 'v']);
  });

  it('retires a member in doubt on request, and no longer reports its log as damaged', async () => {
    await region.restartAll(leaseMs, (disk, node) => (node === 'n3' ? tear(disk) : resolved));
    const { hosting } = region.nodes.get('n3')!;
    const { id } = hosting!.doubts.replicaOf(1)!.state.group;
    expect(await hosting!.retire(1, id, 1)).toBe(true);
    expect([hosting!.doubts.replicaOf(1), hosting!.damagedGroups]).toEqual([undefined, []]);
  });

  it('trusts nothing in a log that has lost a record known to be durable', async () => {
    const isDurable = (header: RecordHeader, last: RecordHeader): boolean =>
      header.group === 1 && header.position <= last.durableThrough;
    await region.restartAll(leaseMs, (disk, node) =>
      node === 'n3' ? tear(disk, isDurable) : resolved,
    );
    expect([inDoubtCountsByNode(), region.nodes.get('n3')!.damagedGroups]).toEqual([
      [0, 0, 0],
      [1],
    ]);
    await region.advance(5_000);
    expect([await readTestKey(), region.replicasOf(1)[2]]).toEqual(['v', undefined]);
  });
});
