/**
 * Tests which nodes receive the members of new groups. A member is named after its node and that
 * node's disk, as in `n1-dn1`. The placeholder for a node that is down has the disk `none`.
 */
import { describe, expect, it } from 'vitest';
import { chooseNewMembers } from '../../../../../src/services/control/placement/members.ts';
import type { NodeStatus } from '../../../../../src/services/node/status/nodeStatus.ts';
import type { NodeEntry } from '../../../../../src/services/region/regionConfig.ts';
import { nodeOf } from '../../../../../src/services/region/replicaNames.ts';
import { hasDisk } from '../../../../../src/services/region/replicaNames.ts';

const address = { host: '127.0.0.1', port: 1 };
const node = (id: string, zone: string, role: NodeEntry['role'] = 'storage'): NodeEntry => ({
  id,
  zone,
  role,
  address,
  http: address,
});
const nodes = [
  node('n1', 'z1'),
  node('n2', 'z2'),
  node('n3', 'z3'),
  node('n4', 'z1'),
  node('n5', 'z2'),
  node('l1', 'z3', 'log'),
];
const upStatus = (id: string): NodeStatus =>
  ({ node: id, mode: 'up', disk: `d${id}`, groups: [] }) as unknown as NodeStatus;
const statuses = nodes.map(({ id }) => upStatus(id));

const nodesIn = (groups: readonly (readonly string[])[] | undefined): string[][] =>
  (groups ?? []).map((members) => members.map((member) => nodeOf(undefined, member)));

describe('the members of new groups', () => {
  it('are on three nodes in three zones, and are spread evenly', () => {
    const groups = nodesIn(chooseNewMembers(nodes, statuses, 10));
    const zoneOf = (id: string) => nodes.find((entry) => entry.id === id)!.zone;
    for (const ids of groups) expect(new Set(ids.map(zoneOf)).size).toBe(3);
    const membersPerNode = ['n1', 'n4', 'n2', 'n5'].map((id) =>
      groups.flat().filter((holder) => holder === id),
    );
    expect(membersPerNode.map(({ length }) => length)).toEqual([5, 5, 5, 5]);
    const leaderCounts = new Map(groups.map(([leaderNode]) => [leaderNode, 0]));
    for (const [leaderNode] of groups)
      leaderCounts.set(leaderNode, leaderCounts.get(leaderNode)! + 1);
    expect([...leaderCounts.values()]).toEqual([2, 2, 2, 2, 2]);
  });

  it('include a placeholder for a node that is down', () => {
    const threeNodes = nodes.slice(0, 3);
    const [members] = chooseNewMembers(threeNodes, [upStatus('n1'), undefined, upStatus('n3')], 1)!;
    expect(nodesIn([members!])[0]!.sort()).toEqual(['n1', 'n2', 'n3']);
    expect(members!.map(hasDisk)).toEqual([true, true, false]);
  });

  it('avoid a node that is low on space, if its zone has another', () => {
    const lowOnSpaceStatus = (id: string): NodeStatus =>
      ({ ...upStatus(id), terms: { isLow: true } }) as NodeStatus;
    const groups = nodesIn(
      chooseNewMembers(
        nodes,
        statuses.with(0, lowOnSpaceStatus('n1')).with(2, lowOnSpaceStatus('n3')),
        4,
      ),
    );
    expect(new Set(groups.flat())).toEqual(new Set(['n2', 'n3', 'n4', 'n5']));
  });

  it('do not share a zone just because another zone is down', () => {
    const [members] = chooseNewMembers(nodes, ['n1', 'n4', 'n2', 'n5'].map(upStatus), 1)!;
    expect(members).toEqual(['n1-dn1', 'n2-dn2', 'n3-none']);
    const nodesWithN6 = [...nodes, node('n6', 'z1')];
    expect(chooseNewMembers(nodesWithN6, ['n1', 'n4', 'n6'].map(upStatus), 1)).toBeUndefined();
  });

  it('are not chosen if a majority could not start', () => {
    expect(
      chooseNewMembers(nodes.slice(0, 3), [upStatus('n1'), undefined, undefined], 1),
    ).toBeUndefined();
  });
});
