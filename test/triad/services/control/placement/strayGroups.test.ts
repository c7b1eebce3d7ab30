/**
 * Tests the cleanup of stray groups, which are groups that nodes host but that no table record
 * lists. Some are dropped, and others are kept because they may be newer than the records.
 *
 * "Remains" are a group's damaged data on a node that has no replica of it. A member is "in doubt"
 * if it may have lost the tail of its log, and "overdue" once that has lasted too long. In a
 * record, the phase `made` means created, `ending` being deleted, and `ended` deleted.
 */
import { expect, it, vi } from 'vitest';
import type { Range } from '../../../../../src/protocol/split.ts';
import { StrayGroups } from '../../../../../src/services/control/placement/strayGroups.ts';
import type { Placement } from '../../../../../src/services/metadata/placements.ts';
import type {
  GroupStatus,
  NodeStatus,
} from '../../../../../src/services/node/status/nodeStatus.ts';
import { configuredGroupsMax } from '../../../../../src/storage/placement.ts';
import { rangeText } from '../../../../../src/storage/rangeText.ts';

const [rootGroup, childGroup] = [configuredGroupsMax + 1, configuredGroupsMax + 2];
const members = ['n1-a', 'n2-a', 'n3-a'];
const rootRange: Range = {
  table: 't',
  group: rootGroup,
  from: '',
  until: null,
  generation: 1,
  child: null,
};
const childRange: Range = { ...rootRange, group: childGroup, from: 'V', generation: 2, base: 7 };

function node(id: string, groupNumbers: readonly number[], disk = 'a'): NodeStatus {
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
    copied: 9,
    round: 1,
    logBallot: { epoch: 1, round: 1, replica: 'n1-1' },
    log: 9,
    base: 0,
    commit: 9,
  });
  return {
    node: id,
    zone: id,
    region: 'r',
    mode: 'up',
    peers: [],
    disk,
    groups: groupNumbers.map(status),
  };
}

const withRemains = (id: string, group = rootGroup): NodeStatus => ({
  ...node(id, []),
  remains: [group],
});
const withOverdueMember = (id: string, group = rootGroup): NodeStatus => ({
  ...node(id, []),
  overdue: node(id, [group]).groups,
});

const record = (table: Placement['table'], phase: 'made' | 'ending' | 'ended'): Placement => ({
  id: 't',
  table,
  parts: [''],
  groups: [{ number: rootGroup, from: '', phase, members }],
});

/**
 * Runs three cleanup passes, and returns the dropped groups and the logged errors. No pass may
 * change a record.
 */
async function runPasses(
  records: readonly Placement[],
  statuses: readonly (NodeStatus | undefined)[],
  areRangeQueriesUnanswered = false,
) {
  const [dropped, errors] = [new Set<number>(), [] as unknown[]];
  const change = vi.fn();
  // An overdue member, which has been in doubt for too long, reports no key range.
  const reportedRange = (id: string, group: number): string | null =>
    statuses.some(
      (status) => status?.node === id && status.groups.some((hosted) => hosted.group === group),
    )
      ? rangeText(group === rootGroup ? rootRange : childRange)
      : null;
  const strays = new StrayGroups({
    nodes: {
      ask: (_, group) => (dropped.add(group), Promise.resolve('unsent')),
      rangeText: (id, group) =>
        Promise.resolve(areRangeQueriesUnanswered ? undefined : reportedRange(id, group)),
    },
    placements: { change },
    logger: { warn: vi.fn(), error: (fields: unknown) => void errors.push(fields) },
  });
  for (let i = 0; i < 3; i += 1) await strays.reconcile(records, statuses);
  expect(change).not.toHaveBeenCalled();
  return { dropped: [...dropped], errors };
}

const noAction = { dropped: [], errors: [] };
const hostedOnOneNode = [node('n1', [rootGroup, childGroup]), node('n2', []), node('n3', [])];
const hostedOnTwoNodes = [
  node('n1', [rootGroup, childGroup]),
  node('n2', [rootGroup, childGroup]),
  node('n3', []),
];

it('drops a node’s groups of a table that was deleted while the node was down', async () => {
  expect(await runPasses([], hostedOnOneNode)).toEqual({
    dropped: [rootGroup, childGroup],
    errors: [],
  });
});

it('drops deleted groups, and the unlisted groups of a table that is being deleted', async () => {
  expect((await runPasses([record('deleting', 'ended')], hostedOnTwoNodes)).dropped).toEqual([
    rootGroup,
    childGroup,
  ]);
  expect((await runPasses([record('deleting', 'ending')], hostedOnTwoNodes)).dropped).toEqual([
    childGroup,
  ]);
});

it('keeps the groups of a table whose record is lost, and logs that once', async () => {
  const errors = [rootGroup, childGroup].map((group) => ({ group, table: 't' }));
  expect(await runPasses([], hostedOnTwoNodes)).toEqual({ dropped: [], errors });
});

it('keeps a minority of replicas if the other members lost their disks, so that the group can be recovered', async () => {
  expect(await runPasses([], [hostedOnOneNode[0]!, node('n2', [], 'new')])).toEqual(noAction);
});

it('keeps a child whose parent has lost the split, and leaves its key range with the parent', async () => {
  const records = [record('active', 'made')];
  expect(await runPasses(records, hostedOnOneNode)).toEqual(noAction);
  expect((await runPasses(records, hostedOnTwoNodes)).errors).toEqual([
    { group: childGroup, table: 't' },
  ]);
});

it('drops no group whose table cannot be queried', async () => {
  expect(await runPasses([], hostedOnOneNode, true)).toEqual(noAction);
});

it('drops damaged remains on one node, but keeps them if they may be a majority of the members', async () => {
  const remainsOnOneNode = [withRemains('n1'), node('n2', []), node('n3', [])];
  const remainsOnTwoNodes = [withRemains('n1'), withRemains('n2'), node('n3', [])];
  expect(await runPasses([], remainsOnOneNode)).toEqual({ dropped: [rootGroup], errors: [] });
  expect(await runPasses([record('active', 'made')], remainsOnOneNode)).toEqual(noAction);
  expect(await runPasses([], remainsOnTwoNodes)).toMatchObject({
    dropped: [],
    errors: [{ group: rootGroup }],
  });
  expect((await runPasses([record('deleting', 'ended')], remainsOnTwoNodes)).dropped).toEqual([
    rootGroup,
  ]);
});

it('counts damaged remains together with an intact replica', async () => {
  const keptWithError = { dropped: [], errors: [{ group: childGroup, table: 't' }] };
  const nodeWithIntactReplica = node('n3', [childGroup]);
  expect(
    await runPasses(
      [],
      [withRemains('n1', childGroup), withRemains('n2', childGroup), nodeWithIntactReplica],
    ),
  ).toEqual(keptWithError);
  expect(
    await runPasses([], [withRemains('n1', childGroup), node('n2', []), nodeWithIntactReplica]),
  ).toEqual(keptWithError);
  // Two other nodes may have held members that this replica has not heard of, but one node is no
  // majority.
  expect(
    await runPasses(
      [],
      [withRemains('n4', childGroup), withRemains('n5', childGroup), nodeWithIntactReplica],
    ),
  ).toEqual(keptWithError);
  expect(
    (await runPasses([], [withRemains('n4', childGroup), node('n2', []), nodeWithIntactReplica]))
      .dropped,
  ).toEqual([childGroup]);
});

it('counts a member that has long been in doubt as a replica', async () => {
  expect((await runPasses([], [withOverdueMember('n1'), node('n2', [])])).dropped).toEqual([
    rootGroup,
  ]);
  expect(
    (await runPasses([], [withOverdueMember('n1'), withOverdueMember('n2'), node('n3', [])]))
      .dropped,
  ).toEqual([]);
});

it.each([
  ['remains', withRemains('n1', childGroup)],
  ['an overdue member', withOverdueMember('n1', childGroup)],
])(
  'keeps a group whose table is unknown while a node is unresponsive or another stray group is alive: %s',
  async (_, n1) => {
    const records = [record('active', 'made')];
    expect(await runPasses(records, [n1, node('n2', []), undefined])).toEqual(noAction);
    expect(await runPasses([], [n1, node('n2', [rootGroup]), node('n3', [rootGroup])])).toEqual({
      dropped: [],
      errors: [{ group: rootGroup, table: 't' }, { group: childGroup }],
    });
    expect((await runPasses(records, [n1, node('n2', []), node('n3', [])])).dropped).toEqual([
      childGroup,
    ]);
  },
);
