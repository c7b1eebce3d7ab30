/** A slow read may detect damage long after the replica that it reads has been rebuilt. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { NodeLink } from '../../../src/services/requests/nodeLink.ts';
import type { Request } from '../../../src/services/requests/requestCodec.ts';
import { ItemsDamaged } from '../../../src/storage/items/itemCodec.ts';
import { ItemSnapshot } from '../../../src/storage/items/itemSnapshot.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';

afterEach(() => void vi.restoreAllMocks());

/**
 * Blocks the next batched read. Returns a function that makes the read fail with a damage error.
 */
function blockNextRead(): () => void {
  let fail = (_: Error): void => undefined;
  const blocked = new Promise<never>((_, reject) => (fail = reject));
  vi.spyOn(ItemSnapshot.prototype, 'batches').mockImplementationOnce(async function* () {
    yield await blocked;
  });
  return () => fail(new ItemsDamaged('a bit of it has flipped'));
}

/** Returns a function that sends an operation on group 1 to n1, as the control plane would. */
function createSender({ region }: RegionFixture): (op: Request['op']) => Promise<unknown> {
  const proc = region.spawnProcess('control');
  const { id, address } = region.config.nodes[0]!;
  const target = { id, address, region: region.config.region, wire: region.network.wireOf(proc) };
  const link = new NodeLink({ ...target, clock: proc.clock, role: 'control' });
  return (op) => link.ask({ group: 1, key: '', op }, 60_000);
}

describe.each<[string, (slot: number) => Request['op']]>([
  [
    'a range read',
    () => ({ kind: 'range', until: 'z', isEventual: true, isReverse: false, itemsMax: 9 }),
  ],
  ['a scrub', (slot) => ({ kind: 'checksum', slot, waitMs: 1_000 })],
])('damage detected by %s', (_, operationAt) => {
  it.each([
    ['is attributed to the replica that was read', false, [1]],
    ['is not attributed to a replica that has replaced it in the meantime', true, []],
  ])('%s', (_, isRebuilt, expectedDamagedGroups) =>
    withRegionFixture(async (fixture) => {
      await fixture.region.clientOn('c0', 10_000).client.put('k', 'v');
      // The region's own range reads come at whole seconds, and must not be the one that is blocked.
      await fixture.seconds(1.4);
      const node = fixture.region.machine('n1').node!;
      const { commit, group } = node.replicas.get(1)!.state;
      const [send, failRead] = [createSender(fixture), blockNextRead()];
      const read = send(operationAt(commit));
      if (isRebuilt) await send({ kind: 'markCorrupt', replica: group.id });
      await fixture.seconds(isRebuilt ? 10 : 0.1);
      expect(node.replicas.get(1)!.state.group.id !== group.id).toBe(isRebuilt);
      failRead();
      await read;
      expect(node.damagedGroups).toEqual(expectedDamagedGroups);
    }),
  );
});
