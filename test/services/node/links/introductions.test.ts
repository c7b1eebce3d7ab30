/**
 * Tests handshakes between nodes: which node assigns the region's history ID, which nodes adopt it,
 * and which nodes are rejected.
 */
import { fc, it } from '@fast-check/vitest';
import { describe, expect } from 'vitest';
import { Introductions } from '../../../../src/services/node/links/introductions.ts';
import { OwnIdentity } from '../../../../src/services/node/disk/ownIdentity.ts';
import { newHistory, readIdentity } from '../../../../src/storage/identity.ts';
import { realClock } from '../../../../src/world/clock.ts';
import { memoryDisk } from '../../../../src/world/memoryDisk.ts';
import { ids, threeNodes } from '../../region/threeNodes.ts';

const times = { leaseMs: 2_000, driftMs: 100 };
const region = threeNodes(times);
const nothing = { mode: 'up', groups: [], replicaOf: () => undefined } as const;

async function begun(node: string, fresh: boolean, changed = {}, disk = memoryDisk()) {
  const of = { region: { ...region, ...changed }, node, fresh, clock: realClock };
  const own = await OwnIdentity.read({ ...of, disk });
  await own.keep(nothing);
  const [refused, announced]: [string[], string[]] = [[], []];
  /** The nodes whose links have closed. */
  const gone = new Set<string>();
  const introductions = new Introductions({
    speaks: (other) => !gone.has(other),
    ...{ ...of, own, changed: () => void announced.push(introductions.terms.history) },
    refused: (why) => void refused.push(why),
  });
  introductions.begin();
  return { disk, introductions, refused, announced, gone };
}
type Node = Awaited<ReturnType<typeof begun>>;

/** Delivers the handshake of `from` to `to`, in the way that a node's inbound connection does. */
async function meets({ introductions: to }: Node, { introductions: from }: Node): Promise<void> {
  const { terms } = from;
  const hear = (): void => void to.meet(terms.node, terms);
  if (to.isEarly(terms)) to.later(hear);
  else hear();
  // Wait until the receiver has persisted what it learned.
  for (let turn = 0; turn < 20; turn += 1) await new Promise((done) => setImmediate(done));
}

const historyOf = ({ introductions }: Node): string => introductions.terms.history;

describe('nodes that exchange handshakes', () => {
  const pair = fc.tuple(fc.nat({ max: 2 }), fc.nat({ max: 2 }));
  it.prop([fc.boolean(), fc.array(pair, { maxLength: 8 })], { numRuns: 25 })(
    'agree on one history ID in any order, whether the region is new or predates history IDs',
    async (fresh, order) => {
      const nodes = await Promise.all(ids.map((node) => begun(node, fresh)));
      const all = ids.flatMap((_, i) => ids.map((__, j) => [i, j] as const));
      for (const [to, from] of [...order, ...all, ...all]) {
        if (to !== from) await meets(nodes[to]!, nodes[from]!);
      }
      expect(new Set(nodes.map(historyOf)).size).toBe(1);
      expect(historyOf(nodes[0]!)).not.toBe('');
      expect(
        nodes.flatMap(({ refused, introductions: { refusals } }) => [refused, refusals]),
      ).toEqual(ids.flatMap(() => [[], []]));
      for (const node of nodes) {
        expect((await readIdentity(node.disk))?.history).toBe(historyOf(node));
      }
    },
  );

  it('use a new format once all can read it and have pinned it, and then need no peer to confirm it', async () => {
    const nodes = [await begun('n1', false), await begun('n2', false), await begun('n3', false)];
    const [n1, n2, n3] = nodes as [Node, Node, Node];
    const why = () => n1.introductions.formats.whyNot('transactions');
    const kept = () =>
      Promise.all(nodes.map(async ({ disk }) => (await readIdentity(disk))?.formats?.pinned));
    await meets(n1, n2);
    expect(why()).toContain('once every node has pinned it: start n3');
    n1.introductions.meet('n3', undefined);
    expect(why()).toBe('n3 cannot read the format that transactions need: upgrade to this version');
    await meets(n1, n3);
    expect(await kept()).toEqual([0, 0, 0]);
    expect(why()).toMatch(/has pinned it$/);
    await meets(n1, n3);
    for (const other of [n2, n3]) {
      expect(why()).toBeDefined();
      await meets(other, n1);
      await meets(n1, other);
    }
    expect([why(), await kept()]).toEqual([undefined, [4, 4, 4]]);
    const again = await begun('n1', false, {}, n1.disk);
    expect(again.introductions.formats.whyNot('transactions')).toBeUndefined();
    expect(again.introductions.formats.whyNot('streams')).toBeDefined();
  });

  it.each([
    [3, 'n3 cannot read'],
    [7, 'once every node has pinned it'],
  ])(
    'wait for a leaving node that reads format %i only while it is connected',
    async (reads, said) => {
      const leaving = {
        nodes: region.nodes.map((node) => ({ ...node, leaving: node.id === 'n3' })),
      };
      const [n1, n2] = [await begun('n1', false, leaving), await begun('n2', false, leaving)];
      const why = () => n1.introductions.formats.whyNot('transactions');
      const exchange = async (): Promise<void> => {
        why();
        for (const [to, from] of [
          [n1, n2],
          [n2, n1],
          [n1, n2],
        ] as const)
          await meets(to, from);
      };
      for (const { introductions } of [n1, n2])
        introductions.formats.hear('n3', { reads, pinned: 0, inUse: 0 });
      await meets(n1, n2);
      await exchange();
      expect(why()).toContain(said);
      n1.gone.add('n3');
      await exchange();
      expect(why()).toBeUndefined();
    },
  );

  it('reject a version that cannot read the format in use', async () => {
    const [n1, n2] = [await begun('n1', true), await begun('n2', false)];
    const behind = { ...n2.introductions.terms, formats: { reads: 3, pinned: 0, inUse: 0 } };
    expect(n1.introductions.meet('n2', behind)).toContain(
      'is in use, but n2 only reads up to format 3',
    );
    expect(n1.introductions.meet('n3', undefined)).toContain('n3 only reads up to format 0');
  });

  it('keep using every format that earlier versions among them may have written', async () => {
    const [n1, n2] = [await begun('n1', false), await begun('n2', false)];
    const { formats: _, ...earlier } = n2.introductions.terms;
    for (const node of ['n2', 'n3']) n1.introductions.meet(node, { ...earlier, node });
    await expect.poll(() => n1.introductions.formats.whyNot('streams')).toBeUndefined();
  });

  it('announce only one history ID, however many handshakes arrive while it is being written', async () => {
    const [n1, n2, n3] = [
      await begun('n1', false),
      await begun('n2', false),
      await begun('n3', false),
    ];
    for (const { introductions } of [n2, n3, n2, n3]) {
      n1.introductions.meet(introductions.terms.node, introductions.terms);
    }
    await meets(n1, n2);
    expect(new Set(n1.announced)).toEqual(new Set([historyOf(n1)]));
  });

  it('do not adopt the history ID of an older region, even if its node connects first', async () => {
    const [n1, n2] = [await begun('n1', true), await begun('n2', true)];
    const old = await begun('n3', false);
    const founder = { ...n1.introductions.terms, history: newHistory() };
    old.introductions.meet('n1', founder);
    await meets(old, old);
    await meets(n2, old);
    expect([historyOf(n2), n2.introductions.refusals]).toEqual([
      '',
      [expect.stringContaining("waiting for the region's identity from n1. Start n1.")],
    ]);
    await meets(n2, n1);
    expect(historyOf(n2)).toBe(historyOf(n1));
    expect(n2.refused).toEqual([
      expect.stringContaining('has data from another region with the same name'),
    ]);
    expect(n2.introductions.refusals).toEqual(n2.refused);
  });

  it('reject a node with different groups, and report that once', async () => {
    const [n1, n2] = [
      await begun('n1', true),
      await begun('n2', true, { groups: threeNodes(times, 2).groups }),
    ];
    for (let times = 0; times < 3; times += 1) await meets(n1, n2);
    expect(n1.refused).toEqual([expect.stringContaining('groups is 1 on n1 and 2 on n2')]);
    expect(historyOf(n2)).toBe('');
  });
});
