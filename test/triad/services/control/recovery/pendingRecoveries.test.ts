/**
 * Tests which groups need a forced recovery, and how to recover them, given the statuses of the
 * nodes. The result has `plans` for groups to rebuild from one replica, `waiting` for groups that
 * can continue once a member is declared lost, and `stuck` for groups that cannot be recovered yet.
 * In a waiting group, `left` lists the surviving nodes, and `silent` the lost nodes that do not
 * respond.
 */
import { expect, it } from 'vitest';
import { findGroupsToRecover } from '../../../../../src/services/control/recovery/pendingRecoveries.ts';
import type {
  GroupStatus,
  NodeStatus,
} from '../../../../../src/services/node/status/nodeStatus.ts';
import { configuredGroupsMax } from '../../../../../src/storage/placement.ts';
import { threeNodes } from '../../region/threeNodes.ts';

const region = { ...threeNodes({ leaseMs: 1_000, driftMs: 10, inMemory: false }, 1), groups: [] };
const [parent, child] = [configuredGroupsMax + 1, configuredGroupsMax + 2];
const members = ['n1-a', 'n2-a', 'n3-a'];

/**
 * Builds a node's status. For each group, its replica is `healthy`, is in doubt because it
 * may have lost the tail of its log (`doubtful`), or has been in doubt for too long (`overdue`).
 */
function node(
  id: string,
  replicaStates: Record<number, 'healthy' | 'doubtful' | 'overdue'>,
): NodeStatus {
  const groupsIn = (...kinds: string[]): number[] =>
    Object.entries(replicaStates).flatMap(([group, kind]) =>
      kinds.includes(kind) ? Number(group) : [],
    );
  const status = (group: number): GroupStatus => ({
    group,
    replica: `${id}-a`,
    role: 'storage',
    phase: 'follower',
    serving: false,
    leader: '',
    epoch: 1,
    members,
    storage: members,
    copied: 5,
    round: 1,
    logBallot: { epoch: 1, round: 1, replica: 'n1-1' },
    log: 5,
    base: 0,
    commit: 5,
  });
  return {
    node: id,
    zone: id,
    region: region.region,
    mode: 'up',
    peers: [],
    groups: groupsIn('healthy', 'doubtful').map(status),
    doubtful: groupsIn('doubtful'),
    overdue: groupsIn('overdue').map(status),
    damaged: groupsIn('overdue'),
  };
}

const noRecovery = { plans: [], waiting: [], stuck: [] };
const withoutN3 = { group: parent, members: ['n3-a'], lost: ['n3'], left: ['n1', 'n2'] };

it.each([
  ['healthy', 'doubtful'],
  ['healthy', 'overdue'],
  ['overdue', 'overdue'],
] as const)(
  'abandons the third member if the other two are %s and %s',
  (firstState, secondState) => {
    const survivors = [node('n1', { [parent]: firstState }), node('n2', { [parent]: secondState })];
    const expectedResult = (silent: string[]) => ({
      ...noRecovery,
      waiting: [{ ...withoutN3, silent }],
    });
    expect(findGroupsToRecover(region, [...survivors, undefined])).toEqual(expectedResult(['n3']));
    expect(findGroupsToRecover(region, [...survivors, node('n3', {})])).toEqual(expectedResult([]));
  },
);

it('leaves alone a group that can elect a leader', () => {
  const [n1, n2] = [node('n1', { [parent]: 'healthy' }), node('n2', { [parent]: 'healthy' })];
  expect(findGroupsToRecover(region, [n1, n2, undefined])).toEqual(noRecovery);
  const inDoubt = ['n2', 'n3'].map((id) => node(id, { [parent]: 'doubtful' }));
  expect(findGroupsToRecover(region, [n1, ...inDoubt])).toEqual(noRecovery);
});

it('does not force a group whose member may be waiting for a parent that is in doubt', () => {
  const n1 = node('n1', { [parent]: 'healthy', [child]: 'healthy' });
  const result = findGroupsToRecover(region, [
    n1,
    node('n2', { [parent]: 'overdue' }),
    node('n3', {}),
  ]);
  expect([result.plans, result.waiting.length]).toEqual([[], 1]);
  expect(result.stuck).toEqual([{ group: child, why: expect.stringContaining('again') as string }]);
});

const fiveMembers = ['n1', 'n2', 'n3', 'n4', 'n5'].map((id) => `${id}-a`);
const logFromRound = (round: number) => ({
  logBallot: { epoch: 1, round, replica: `n${round}-a` },
});

it.each([
  ['of a later leader', { log: 9, ...logFromRound(1) }, { log: 6, ...logFromRound(2) }],
  [
    'that is longer, if both have the same leader',
    { log: 6, ...logFromRound(2) },
    { log: 7, commit: 4, ...logFromRound(2) },
  ],
])('recovery continues from the log %s', (_, worseLog, betterLog) => {
  const survivors = [worseLog, betterLog].map((log, i) => {
    const { groups, ...rest } = node(`n${i + 1}`, { [parent]: 'healthy' });
    return {
      ...rest,
      groups: [{ ...groups[0]!, members: fiveMembers, storage: fiveMembers, ...log }],
    };
  });
  const { plans } = findGroupsToRecover(region, [...survivors, node('n3', {})]);
  expect(plans.map(({ from }) => from)).toEqual(['n2']);
});
