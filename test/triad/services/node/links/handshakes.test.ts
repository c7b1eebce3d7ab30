/**
 * Tests handshakes between nodes: which node assigns the region's history ID, which nodes adopt it,
 * and which nodes are rejected. The history ID tells apart two regions with the same name. `terms`
 * is the content of a node's handshake.
 *
 * Handshakes also negotiate the data format. `reads` is the newest format that a node can read. A
 * node "pins" a format by recording it on disk, after which no version that cannot read that format
 * may run on the node.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Handshakes } from '../../../../../src/services/node/links/handshakes.ts';
import { NodeIdentity } from '../../../../../src/services/node/disk/nodeIdentity.ts';
import { newHistoryId, readIdentity } from '../../../../../src/storage/identity.ts';
import { realClock } from '../../../../../src/platform/clock.ts';
import { memoryDisk } from '../../../../../src/platform/memoryDisk.ts';
import { ids, threeNodes } from '../../region/threeNodes.ts';
import { forAll } from '../../../../forAll.ts';

const leaseSettings = { leaseMs: 2_000, driftMs: 100 };
const region = threeNodes(leaseSettings);
const emptyLog = { mode: 'up', groups: [], replicaIdOf: () => undefined } as const;

/** `fresh` means that the region is new. `overrides` changes the node's copy of the config. */
async function startNode(node: string, fresh: boolean, overrides = {}, disk = memoryDisk()) {
  const common = { region: { ...region, ...overrides }, node, fresh, clock: realClock };
  const identity = await NodeIdentity.read({ ...common, disk });
  await identity.recordStart(emptyLog);
  const [rejectionReasons, announcedHistoryIds]: [string[], string[]] = [[], []];
  /** The nodes whose links have closed. */
  const disconnected = new Set<string>();
  const handshakes = new Handshakes({
    fetchHealth: () => Promise.reject(new Error('every handshake has a version')),
    isConnectedFrom: (other) => !disconnected.has(other),
    ...common,
    own: identity,
    onChanged: () => void announcedHistoryIds.push(handshakes.terms.history),
    onPeerRejected: (reason) => void rejectionReasons.push(reason),
  });
  handshakes.start();
  return { disk, handshakes, rejectionReasons, announcedHistoryIds, disconnected };
}
type Node = Awaited<ReturnType<typeof startNode>>;

/** Delivers the handshake of `from` to `to`, in the way that a node's inbound connection does. */
async function deliverHandshake(
  { handshakes: to }: Node,
  { handshakes: from }: Node,
): Promise<void> {
  const { terms } = from;
  const deliver = (): void => void to.receiveHandshake(terms);
  if (to.mustDefer(terms)) to.defer(deliver);
  else deliver();
  // Wait until the receiver has persisted what it learned.
  for (let turn = 0; turn < 20; turn += 1) await new Promise((resolve) => setImmediate(resolve));
}

const historyOf = ({ handshakes }: Node): string => handshakes.terms.history;

describe('nodes that exchange handshakes', () => {
  const pairArbitrary = fc.tuple(fc.nat({ max: 2 }), fc.nat({ max: 2 }));
  forAll([fc.boolean(), fc.array(pairArbitrary, { maxLength: 8 })], { numRuns: 25 })(
    'agree on one history ID in any order, whether the region is new or predates history IDs',
    async (fresh, order) => {
      const nodes = await Promise.all(ids.map((node) => startNode(node, fresh)));
      const allPairs = ids.flatMap((_, i) => ids.map((__, j) => [i, j] as const));
      for (const [to, from] of [...order, ...allPairs, ...allPairs]) {
        if (to !== from) await deliverHandshake(nodes[to]!, nodes[from]!);
      }
      expect(new Set(nodes.map(historyOf)).size).toBe(1);
      expect(historyOf(nodes[0]!)).not.toBe('');
      expect(
        nodes.flatMap(({ rejectionReasons, handshakes: { refusals } }) => [
          rejectionReasons,
          refusals,
        ]),
      ).toEqual(ids.flatMap(() => [[], []]));
      for (const node of nodes) {
        expect((await readIdentity(node.disk))?.history).toBe(historyOf(node));
      }
    },
  );

  it('use a new format once all can read it and have pinned it, and then need no peer to confirm it', async () => {
    const nodes = [
      await startNode('n1', false),
      await startNode('n2', false),
      await startNode('n3', false),
    ];
    const [n1, n2, n3] = nodes as [Node, Node, Node];
    const reason = () => n1.handshakes.formats.whyNotWritable('transactions');
    const pinnedFormats = () =>
      Promise.all(nodes.map(async ({ disk }) => (await readIdentity(disk))?.formats?.pinned));
    await deliverHandshake(n1, n2);
    expect(reason()).toContain('once every node has pinned it: start n3');
    const formats = { reads: 3, pinned: 0, inUse: 0 };
    n1.handshakes.receiveHandshake({ ...n3.handshakes.terms, formats });
    expect(reason()).toBe(
      'n3 cannot read the format that transactions need: upgrade to this version',
    );
    await deliverHandshake(n1, n3);
    expect(await pinnedFormats()).toEqual([0, 0, 0]);
    expect(reason()).toMatch(/has pinned it$/);
    await deliverHandshake(n1, n3);
    for (const other of [n2, n3]) {
      expect(reason()).toBeDefined();
      await deliverHandshake(other, n1);
      await deliverHandshake(n1, other);
    }
    expect([reason(), await pinnedFormats()]).toEqual([undefined, [4, 4, 4]]);
    const restarted = await startNode('n1', false, {}, n1.disk);
    expect(restarted.handshakes.formats.whyNotWritable('transactions')).toBeUndefined();
    expect(restarted.handshakes.formats.whyNotWritable('streams')).toBeDefined();
  });

  it.each([
    [3, 'n3 cannot read'],
    [7, 'once every node has pinned it'],
  ])(
    'wait for a leaving node that reads format %i only while it is connected',
    async (reads, expectedReason) => {
      const configWithN3Leaving = {
        nodes: region.nodes.map((node) => ({ ...node, leaving: node.id === 'n3' })),
      };
      const [n1, n2] = [
        await startNode('n1', false, configWithN3Leaving),
        await startNode('n2', false, configWithN3Leaving),
      ];
      const reason = () => n1.handshakes.formats.whyNotWritable('transactions');
      const exchange = async (): Promise<void> => {
        reason();
        for (const [to, from] of [
          [n1, n2],
          [n2, n1],
          [n1, n2],
        ] as const)
          await deliverHandshake(to, from);
      };
      for (const { handshakes } of [n1, n2])
        handshakes.formats.receiveAnnouncement('n3', { reads, pinned: 0, inUse: 0 });
      await deliverHandshake(n1, n2);
      await exchange();
      expect(reason()).toContain(expectedReason);
      n1.disconnected.add('n3');
      await exchange();
      expect(reason()).toBeUndefined();
    },
  );

  it('reject a version that cannot read the format in use', async () => {
    const [n1, n2] = [await startNode('n1', true), await startNode('n2', false)];
    const outdatedHandshake = {
      ...n2.handshakes.terms,
      formats: { reads: 3, pinned: 0, inUse: 0 },
    };
    expect(n1.handshakes.receiveHandshake(outdatedHandshake)).toContain(
      'is in use, but n2 only reads up to format 3',
    );
  });

  it('announce only one history ID, however many handshakes arrive while it is being written', async () => {
    const [n1, n2, n3] = [
      await startNode('n1', false),
      await startNode('n2', false),
      await startNode('n3', false),
    ];
    for (const { handshakes } of [n2, n3, n2, n3]) {
      n1.handshakes.receiveHandshake(handshakes.terms);
    }
    await deliverHandshake(n1, n2);
    expect(new Set(n1.announcedHistoryIds)).toEqual(new Set([historyOf(n1)]));
  });

  it('do not adopt the history ID of an older region, even if its node connects first', async () => {
    const [n1, n2] = [await startNode('n1', true), await startNode('n2', true)];
    const olderRegionNode = await startNode('n3', false);
    const olderRegionHandshake = { ...n1.handshakes.terms, history: newHistoryId() };
    olderRegionNode.handshakes.receiveHandshake(olderRegionHandshake);
    await deliverHandshake(olderRegionNode, olderRegionNode);
    await deliverHandshake(n2, olderRegionNode);
    expect([historyOf(n2), n2.handshakes.refusals]).toEqual([
      '',
      [expect.stringContaining("waiting for the region's identity from n1. Start n1.")],
    ]);
    await deliverHandshake(n2, n1);
    expect(historyOf(n2)).toBe(historyOf(n1));
    expect(n2.rejectionReasons).toEqual([
      expect.stringContaining('has data from another region with the same name'),
    ]);
    expect(n2.handshakes.refusals).toEqual(n2.rejectionReasons);
  });

  it('reject a node with different groups, and report that once', async () => {
    const [n1, n2] = [
      await startNode('n1', true),
      await startNode('n2', true, { groups: threeNodes(leaseSettings, 2).groups }),
    ];
    for (let i = 0; i < 3; i += 1) await deliverHandshake(n1, n2);
    expect(n1.rejectionReasons).toEqual([expect.stringContaining('groups is 1 on n1 and 2 on n2')]);
    expect(historyOf(n2)).toBe('');
  });
});
