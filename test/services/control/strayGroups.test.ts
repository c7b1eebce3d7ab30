/**
 * Tests which stray groups, those that no table record lists, are dropped, and which are kept
 * because they may be newer than the records.
 * "Remains" are a group's damaged data on a node that has no replica of it. A member is "in doubt"
 * if it may have lost the tail of its log. In a record, the phase `made` means created, `ending`
 * being deleted, and `ended` deleted.
 */
import { expect, it, vi } from 'vitest';
import type { Range } from '../../../src/protocol/split.ts';
import { StrayGroups } from '../../../src/services/control/strayGroups.ts';
import type { Placement } from '../../../src/services/metadata/placements.ts';
import type { GroupStatus, NodeStatus } from '../../../src/services/node/status/nodeStatus.ts';
import { configuredGroupsMax } from '../../../src/storage/placement.ts';
import { rangeText } from '../../../src/storage/rangeText.ts';

const [root, child] = [configuredGroupsMax + 1, configuredGroupsMax + 2];
const members = ['n1-a', 'n2-a', 'n3-a'];
const unsplit: Range = {
  table: 't',
  group: root,
  from: '',
  until: null,
  generation: 1,
  child: null,
};
const split: Range = { ...unsplit, group: child, from: 'V', generation: 2, base: 7 };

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

const withRemains = (id: string, group = root): NodeStatus => ({
  ...node(id, []),
  remains: [group],
});
const withOverdueMember = (id: string, group = root): NodeStatus => ({
  ...node(id, []),
  overdue: node(id, [group]).groups,
});

const record = (table: Placement['table'], phase: 'made' | 'ending' | 'ended'): Placement => ({
  id: 't',
  table,
  parts: [''],
  groups: [{ number: root, from: '', phase, members }],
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
      (status) => status?.node === id && status.groups.some((one) => one.group === group),
    )
      ? rangeText(group === root ? unsplit : split)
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
const heldByOne = [node('n1', [root, child]), node('n2', []), node('n3', [])];
const heldByTwo = [node('n1', [root, child]), node('n2', [root, child]), node('n3', [])];

it('drops a node’s groups of a table that was deleted while the node was down', async () => {
  expect(await runPasses([], heldByOne)).toEqual({ dropped: [root, child], errors: [] });
});

it('drops deleted groups, and the unlisted groups of a table that is being deleted', async () => {
  expect((await runPasses([record('deleting', 'ended')], heldByTwo)).dropped).toEqual([
    root,
    child,
  ]);
  expect((await runPasses([record('deleting', 'ending')], heldByTwo)).dropped).toEqual([child]);
});

it('keeps the groups of a table whose record is lost, and logs that once', async () => {
  const errors = [root, child].map((group) => ({ group, table: 't' }));
  expect(await runPasses([], heldByTwo)).toEqual({ dropped: [], errors });
});

it('keeps a minority of replicas if the other members lost their disks, so that the group can be recovered', async () => {
  expect(await runPasses([], [heldByOne[0]!, node('n2', [], 'new')])).toEqual(noAction);
});

it('keeps a child whose parent has lost the split, and leaves its key range with the parent', async () => {
  const records = [record('active', 'made')];
  expect(await runPasses(records, heldByOne)).toEqual(noAction);
  expect((await runPasses(records, heldByTwo)).errors).toEqual([{ group: child, table: 't' }]);
});

it('drops no group whose table cannot be queried', async () => {
  expect(await runPasses([], heldByOne, true)).toEqual(noAction);
});

it('drops damaged remains on one node, but keeps them if they may be a majority of the members', async () => {
  const one = [withRemains('n1'), node('n2', []), node('n3', [])];
  const two = [withRemains('n1'), withRemains('n2'), node('n3', [])];
  expect(await runPasses([], one)).toEqual({ dropped: [root], errors: [] });
  expect(await runPasses([record('active', 'made')], one)).toEqual(noAction);
  expect(await runPasses([], two)).toMatchObject({ dropped: [], errors: [{ group: root }] });
  expect((await runPasses([record('deleting', 'ended')], two)).dropped).toEqual([root]);
});

it('counts damaged remains together with an intact replica', async () => {
  const kept = { dropped: [], errors: [{ group: child, table: 't' }] };
  const intact = node('n3', [child]);
  expect(await runPasses([], [withRemains('n1', child), withRemains('n2', child), intact])).toEqual(
    kept,
  );
  expect(await runPasses([], [withRemains('n1', child), node('n2', []), intact])).toEqual(kept);
  // Two other nodes may have held members that this replica has not heard of, but one node is no
  // majority.
  expect(await runPasses([], [withRemains('n4', child), withRemains('n5', child), intact])).toEqual(
    kept,
  );
  expect((await runPasses([], [withRemains('n4', child), node('n2', []), intact])).dropped).toEqual(
    [child],
  );
});

it('counts a member that has long been in doubt as a replica', async () => {
  expect((await runPasses([], [withOverdueMember('n1'), node('n2', [])])).dropped).toEqual([root]);
  expect(
    (await runPasses([], [withOverdueMember('n1'), withOverdueMember('n2'), node('n3', [])]))
      .dropped,
  ).toEqual([]);
});

it.each([
  ['remains', withRemains('n1', child)],
  ['an overdue member', withOverdueMember('n1', child)],
])(
  'keeps a group whose table is unknown while a node is unresponsive or another stray group is alive: %s',
  async (_, n1) => {
    const records = [record('active', 'made')];
    expect(await runPasses(records, [n1, node('n2', []), undefined])).toEqual(noAction);
    expect(await runPasses([], [n1, node('n2', [root]), node('n3', [root])])).toEqual({
      dropped: [],
      errors: [{ group: root, table: 't' }, { group: child }],
    });
    expect((await runPasses(records, [n1, node('n2', []), node('n3', [])])).dropped).toEqual([
      child,
    ]);
  },
);
