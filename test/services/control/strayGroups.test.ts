/** Which groups are dropped that no record wants, and which may be newer than the records. */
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

/** What three looks drop, and tell of as an error. No record is changed here. */
async function looked(
  records: readonly Placement[],
  seen: readonly (NodeStatus | undefined)[],
  isSilent = false,
) {
  const [dropped, told] = [new Set<number>(), [] as unknown[]];
  const change = vi.fn();
  // A member that is overdue answers nothing.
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
    logger: { warn: vi.fn(), error: (about: unknown) => void told.push(about) },
  });
  for (let i = 0; i < 3; i += 1) await strays.seeTo(records, seen);
  expect(change).not.toHaveBeenCalled();
  return { dropped: [...dropped], told };
}

const nothing = { dropped: [], told: [] };
const oneHolds = [node('n1', [root, child]), node('n2', []), node('n3', [])];
const twoHold = [node('n1', [root, child]), node('n2', [root, child]), node('n3', [])];

it('drops what a node has of a table that was deleted while it was away', async () => {
  expect(await looked([], oneHolds)).toEqual({ dropped: [root, child], told: [] });
});

it('drops what has ended, and what is of a table that is being deleted', async () => {
  expect((await looked([record('deleting', 'ended')], twoHold)).dropped).toEqual([root, child]);
  expect((await looked([record('deleting', 'ending')], twoHold)).dropped).toEqual([child]);
});

it('keeps the groups of a table whose record is lost, and says so once', async () => {
  const told = [root, child].map((group) => ({ group, table: 't' }));
  expect(await looked([], twoHold)).toEqual({ dropped: [], told });
});

it('keeps their last copies until they are recovered', async () => {
  expect(await looked([], [oneHolds[0]!, node('n2', [], 'new')])).toEqual(nothing);
});

it('keeps a child whose parent has lost the split, and leaves its places to the parent', async () => {
  const records = [record('active', 'made')];
  expect(await looked(records, oneHolds)).toEqual(nothing);
  expect((await looked(records, twoHold)).told).toEqual([{ group: child, table: 't' }]);
});

it('drops nothing of which it cannot ask whose it is', async () => {
  expect(await looked([], oneHolds, true)).toEqual(nothing);
});

it('drops what remains of a group on one node, and keeps what may be of most members', async () => {
  const one = [left('n1'), node('n2', []), node('n3', [])];
  const two = [left('n1'), left('n2'), node('n3', [])];
  expect(await looked([], one)).toEqual({ dropped: [root], told: [] });
  expect(await looked([record('active', 'made')], one)).toEqual(nothing);
  expect(await looked([], two)).toMatchObject({ dropped: [], told: [{ group: root }] });
  expect((await looked([record('deleting', 'ended')], two)).dropped).toEqual([root]);
});

it('counts remains also beside a whole copy', async () => {
  const kept = { dropped: [], told: [{ group: child, table: 't' }] };
  const whole = node('n3', [child]);
  expect(await looked([], [left('n1', child), left('n2', child), whole])).toEqual(kept);
  expect(await looked([], [left('n1', child), node('n2', []), whole])).toEqual(kept);
  // Members that the copy has not heard of may have been on two other nodes; one is not enough.
  expect(await looked([], [left('n4', child), left('n5', child), whole])).toEqual(kept);
  expect((await looked([], [left('n4', child), node('n2', []), whole])).dropped).toEqual([child]);
});

it('takes a member that has long been in doubt for a copy', async () => {
  expect((await looked([], [overdue('n1'), node('n2', [])])).dropped).toEqual([root]);
  expect((await looked([], [overdue('n1'), overdue('n2'), node('n3', [])])).dropped).toEqual([]);
});

it.each([
  ['remains', left('n1', child)],
  ['an overdue member', overdue('n1', child)],
])('keeps what names no table while a node is silent, or a stray alive: %s', async (_, n1) => {
  const records = [record('active', 'made')];
  expect(await looked(records, [n1, node('n2', []), undefined])).toEqual(nothing);
  expect(await looked([], [n1, node('n2', [root]), node('n3', [root])])).toEqual({
    dropped: [],
    told: [{ group: root, table: 't' }, { group: child }],
  });
  expect((await looked(records, [n1, node('n2', []), node('n3', [])])).dropped).toEqual([child]);
});
