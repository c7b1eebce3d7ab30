/**
 * Tests which groups without a table record are dropped, and which are kept because they may be
 * newer than the records.
 */
import { expect, it, vi } from 'vitest';
import type { Range } from '../../../src/protocol/split.ts';
import { StrayGroups } from '../../../src/services/control/strayGroups.ts';
import type { Placement } from '../../../src/services/metadata/placements.ts';
import type { GroupStatus, NodeStatus } from '../../../src/services/node/status/nodeStatus.ts';
import { placedAfter } from '../../../src/storage/placement.ts';
import { rangeText } from '../../../src/storage/rangeText.ts';

const [root, child] = [placedAfter + 1, placedAfter + 2];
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

function node(id: string, held: readonly number[], disk = 'a'): NodeStatus {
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
  return { node: id, zone: id, region: 'r', mode: 'up', peers: [], disk, groups: held.map(status) };
}

const left = (id: string, group = root): NodeStatus => ({ ...node(id, []), remains: [group] });
const overdue = (id: string, group = root): NodeStatus => ({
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
async function looked(
  records: readonly Placement[],
  seen: readonly (NodeStatus | undefined)[],
  isSilent = false,
) {
  const [dropped, errors] = [new Set<number>(), [] as unknown[]];
  const change = vi.fn();
  // An overdue member, which has been in doubt for too long, reports no key range.
  const said = (id: string, group: number): string | null =>
    seen.some((each) => each?.node === id && each.groups.some((one) => one.group === group))
      ? rangeText(group === root ? unsplit : split)
      : null;
  const strays = new StrayGroups({
    nodes: {
      ask: (_, group) => (dropped.add(group), Promise.resolve('unsent')),
      rangeText: (id, group) => Promise.resolve(isSilent ? undefined : said(id, group)),
    },
    placements: { change },
    logger: { warn: vi.fn(), error: (about: unknown) => void errors.push(about) },
  });
  for (let i = 0; i < 3; i += 1) await strays.seeTo(records, seen);
  expect(change).not.toHaveBeenCalled();
  return { dropped: [...dropped], errors };
}

const nothing = { dropped: [], errors: [] };
const oneHolds = [node('n1', [root, child]), node('n2', []), node('n3', [])];
const twoHold = [node('n1', [root, child]), node('n2', [root, child]), node('n3', [])];

it('drops a node’s groups of a table that was deleted while the node was down', async () => {
  expect(await looked([], oneHolds)).toEqual({ dropped: [root, child], errors: [] });
});

it('drops groups that have ended, and those of a table that is being deleted', async () => {
  expect((await looked([record('deleting', 'ended')], twoHold)).dropped).toEqual([root, child]);
  expect((await looked([record('deleting', 'ending')], twoHold)).dropped).toEqual([child]);
});

it('keeps the groups of a table whose record is lost, and logs that once', async () => {
  const errors = [root, child].map((group) => ({ group, table: 't' }));
  expect(await looked([], twoHold)).toEqual({ dropped: [], errors });
});

it('keeps the last replicas of such groups until they are recovered', async () => {
  expect(await looked([], [oneHolds[0]!, node('n2', [], 'new')])).toEqual(nothing);
});

it('keeps a child whose parent has lost the split, and leaves its key range with the parent', async () => {
  const records = [record('active', 'made')];
  expect(await looked(records, oneHolds)).toEqual(nothing);
  expect((await looked(records, twoHold)).errors).toEqual([{ group: child, table: 't' }]);
});

it('drops no group whose table cannot be queried', async () => {
  expect(await looked([], oneHolds, true)).toEqual(nothing);
});

it('drops damaged remains on one node, but keeps them if they may be a majority of the members', async () => {
  const one = [left('n1'), node('n2', []), node('n3', [])];
  const two = [left('n1'), left('n2'), node('n3', [])];
  expect(await looked([], one)).toEqual({ dropped: [root], errors: [] });
  expect(await looked([record('active', 'made')], one)).toEqual(nothing);
  expect(await looked([], two)).toMatchObject({ dropped: [], errors: [{ group: root }] });
  expect((await looked([record('deleting', 'ended')], two)).dropped).toEqual([root]);
});

it('counts damaged remains together with an intact replica', async () => {
  const kept = { dropped: [], errors: [{ group: child, table: 't' }] };
  const whole = node('n3', [child]);
  expect(await looked([], [left('n1', child), left('n2', child), whole])).toEqual(kept);
  expect(await looked([], [left('n1', child), node('n2', []), whole])).toEqual(kept);
  // Two other nodes may have held members that this replica has not heard of, but one node is no
  // majority.
  expect(await looked([], [left('n4', child), left('n5', child), whole])).toEqual(kept);
  expect((await looked([], [left('n4', child), node('n2', []), whole])).dropped).toEqual([child]);
});

it('counts a member that has long been in doubt as a replica', async () => {
  expect((await looked([], [overdue('n1'), node('n2', [])])).dropped).toEqual([root]);
  expect((await looked([], [overdue('n1'), overdue('n2'), node('n3', [])])).dropped).toEqual([]);
});

it.each([
  ['remains', left('n1', child)],
  ['an overdue member', overdue('n1', child)],
])('keeps a group of no known table while a node is silent or another stray is alive: %s', async (_, n1) => {
  const records = [record('active', 'made')];
  expect(await looked(records, [n1, node('n2', []), undefined])).toEqual(nothing);
  expect(await looked([], [n1, node('n2', [root]), node('n3', [root])])).toEqual({
    dropped: [],
    errors: [{ group: root, table: 't' }, { group: child }],
  });
  expect((await looked(records, [n1, node('n2', []), node('n3', [])])).dropped).toEqual([child]);
});
