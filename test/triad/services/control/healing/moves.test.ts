/**
 * Tests the planning of replica moves between nodes. Replicas move until the nodes hold even
 * numbers of them, and then stop moving. A group's `writes` is its write rate in capacity units per
 * second.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { planMoves, movesMax } from '../../../../../src/services/control/healing/moves.ts';
import type { GroupPlacement } from '../../../../../src/services/control/healing/moves.ts';
import type { NodeEntry } from '../../../../../src/services/region/regionConfig.ts';
import { forAll } from '../../../../forAll.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const address = { host: '127.0.0.1', port: 1 };
const makeNode = (id: string, zone: string, overrides: Partial<NodeEntry> = {}): NodeEntry => {
  return { id, zone, role: 'storage', address, http: address, ...overrides };
};
const isAlwaysReachable = (): boolean => true;

/** Applies the planned moves repeatedly, until none are planned. */
function applyMovesUntilStable(
  nodes: readonly NodeEntry[],
  groups: readonly GroupPlacement[],
): { readonly groups: readonly GroupPlacement[]; readonly rounds: number } {
  for (let rounds = 0; ; rounds += 1) {
    const planned = planMoves(nodes, groups, isAlwaysReachable);
    if (planned.size === 0) return { groups, rounds };
    expect(planned.size).toBeLessThanOrEqual(movesMax);
    groups = groups.map((group) => {
      const move = planned.get(group.number);
      if (move === undefined) return group;
      const remaining = group.nodes.filter((node) => node !== move.from);
      expect([remaining.length, remaining.includes(move.to.id)]).toEqual([
        group.nodes.length - 1,
        false,
      ]);
      return { ...group, nodes: [...remaining, move.to.id] };
    });
    if (rounds > groups.length * nodes.length) throw new Error('the moves do not terminate');
  }
}

const countReplicasOn = (groups: readonly GroupPlacement[], id: string): number =>
  groups.filter(({ nodes }) => nodes.includes(id)).length;
const countZones = (nodes: readonly NodeEntry[], { nodes: holders }: GroupPlacement): number =>
  new Set(nodes.filter(({ id }) => holders.includes(id)).map(({ zone }) => zone)).size;

describe('moves', () => {
  const regionArbitrary = fc
    .array(fc.integer({ min: 1, max: 3 }), { minLength: 3, maxLength: 8 })
    .chain((zones) => {
      const nodes = zones.map((zone, i) => makeNode(`n${i + 1}`, `z${zone}`));
      const holders = fc.shuffledSubarray(nodes, { minLength: 3, maxLength: 3 });
      return fc.tuple(fc.constant(nodes), fc.array(holders, { minLength: 1, maxLength: 30 }));
    });

  forAll([regionArbitrary], { seed, numRuns: 200 })(
    'terminate, and never reduce the number of zones of a group',
    ([nodes, holders]) => {
      const groupsBefore = holders.map((groupNodes, i) => ({
        number: i + 1,
        nodes: groupNodes.map(({ id }) => id),
        writes: (i % 3) * 500,
      }));
      const { groups } = applyMovesUntilStable(nodes, groupsBefore);
      for (const [i, group] of groups.entries()) {
        expect(countZones(nodes, group)).toBeGreaterThanOrEqual(
          countZones(nodes, groupsBefore[i]!),
        );
      }
    },
  );

  const threeNodeIds = ['n1', 'n2', 'n3'];
  const initialGroups = Array.from({ length: 20 }, (_, i) => ({
    number: i + 1,
    nodes: threeNodeIds,
  }));

  it('give a new node an even share where zones allow', () => {
    const nodes = [...threeNodeIds, 'n4'].map((id) => makeNode(id, id));
    const { groups } = applyMovesUntilStable(nodes, initialGroups);
    expect(nodes.map(({ id }) => countReplicasOn(groups, id))).toEqual([15, 15, 15, 15]);
  });

  it('relieve a node with too many writes, within its zone, although replica counts are even', () => {
    const nodes = [...threeNodeIds.map((id) => makeNode(id, id)), makeNode('n4', 'n1')];
    const groupsBefore = initialGroups
      .slice(0, 16)
      .map(({ number }) =>
        number <= 8
          ? { number, nodes: threeNodeIds, writes: 1_000 }
          : { number, nodes: ['n4', 'n2', 'n3'] },
      );
    const busyGroups = applyMovesUntilStable(nodes, groupsBefore).groups.filter(
      ({ writes }) => writes !== undefined,
    );
    expect(nodes.map(({ id }) => countReplicasOn(busyGroups, id))).toEqual([5, 8, 8, 3]);
  });

  it.each([
    ['a new zone', ['n1', 'n2', 'n3', 'n4'], [20, 20, 0, 20]],
    [
      'a zone with another member, if that has no effect on the guarantee',
      ['a', 'a', 'b', 'a'],
      [20, 20, 0, 20],
    ],
    ['no zone that would gain a quorum', ['n1', 'n2', 'n3', 'n1'], [10, 20, 20, 10]],
  ])('drain a leaving node into %s', (_, zones, expectedReplicaCounts) => {
    const nodes = zones.map((zone, i) => makeNode(`n${i + 1}`, zone, { leaving: i === 2 }));
    const { groups } = applyMovesUntilStable(nodes, initialGroups);
    expect(nodes.map(({ id }) => countReplicasOn(groups, id))).toEqual(expectedReplicaCounts);
  });

  it('are not planned to unreachable nodes, nor in a region of three nodes', () => {
    const nodes = [...threeNodeIds, 'n4'].map((id) => makeNode(id, id));
    expect(planMoves(nodes, initialGroups, () => false).size).toBe(0);
    expect(planMoves(nodes.slice(0, 3), initialGroups, isAlwaysReachable).size).toBe(0);
  });
});

describe('moves in three zones of two nodes', () => {
  const nodes = ['a1', 'a2', 'b1', 'b2', 'c1', 'c2'].map((id) => makeNode(id, id[0]!));
  const nodesWithA1Leaving = nodes.with(0, { ...nodes[0]!, leaving: true });
  const initialGroups = Array.from({ length: 24 }, (_, i) => ({
    number: i + 1,
    nodes: ['a', 'b', 'c'].map((zone, bit) => `${zone}${1 + ((i >> bit) & 1)}`),
  }));

  it('drain a node into its own zone', () => {
    const targets = [
      ...planMoves(nodesWithA1Leaving, initialGroups, isAlwaysReachable).values(),
    ].map(({ to }) => to.id);
    expect(targets).toEqual(Array.from({ length: movesMax }, () => 'a2'));
  });

  it('restore the zone that a group has lost', () => {
    const { groups } = applyMovesUntilStable(nodes, [{ number: 1, nodes: ['b1', 'b2', 'c1'] }]);
    expect(countZones(nodes, groups[0]!)).toBe(3);
  });

  it('give the first node of a new zone at most twice the mean share', () => {
    const unevenZones = ['a1', 'a2', 'a3', 'a4', 'b1', 'b2', 'b3', 'b4', 'c1'].map((id) =>
      makeNode(id, id[0]!),
    );
    const groupsBefore = initialGroups.map(({ number }) => ({ number, nodes: ['a1', 'a2', 'b1'] }));
    expect(countReplicasOn(applyMovesUntilStable(unevenZones, groupsBefore).groups, 'c1')).toBe(
      (2 * 3 * initialGroups.length) / unevenZones.length,
    );
  });

  it('skip groups without a leader, and continue copies that have started', () => {
    const reportedGroups = initialGroups.map((group) => ({
      ...group,
      isStuck: group.number < 9,
      copying: group.number === 23 ? ['a2'] : [],
    }));
    expect([...planMoves(nodesWithA1Leaving, reportedGroups, isAlwaysReachable).keys()]).toEqual([
      23, 9, 11, 13,
    ]);
  });

  it('count the replicas that healing is copying to a node', () => {
    const nodes = ['n1', 'n2', 'n3', 'n4'].map((id) => makeNode(id, id));
    const healthy = [1, 2].map((number) => ({ number, nodes: ['n1', 'n2', 'n3'] }));
    const healing = (copying: readonly string[]) =>
      [3, 4, 5].map((number) => ({ number, nodes: ['n1', 'n2'], isStuck: true, copying }));
    const movesWith = (copying: readonly string[]) =>
      planMoves(nodes, [...healthy, ...healing(copying)], isAlwaysReachable).size;
    expect(movesWith([])).toBe(2);
    expect(movesWith(['n4'])).toBe(1);
  });
});
