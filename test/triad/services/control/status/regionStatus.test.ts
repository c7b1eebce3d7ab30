/** Tests how the status of a region with unhealthy nodes is displayed. */
import { describe, expect, it } from 'vitest';
import { regionSchema } from '../../../../../src/services/region/regionConfig.ts';
import type {
  GroupStatus,
  NodeStatus,
} from '../../../../../src/services/node/status/nodeStatus.ts';
import { controlMetrics } from '../../../../../src/services/control/status/controlMetrics.ts';
import { tableStatuses } from '../../../../../src/services/control/status/tableStatus.ts';
import {
  regionStatus,
  statusText,
} from '../../../../../src/services/control/status/regionStatus.ts';

const ids = ['n1', 'n2', 'n3', 'n4'];
const storage = ['n1-1', 'n2-1', 'n3-1'];
const region = regionSchema.parse({
  region: 'shop',
  control: { port: 1 },
  nodes: ids.map((id, i) => {
    return { id, zone: id, address: { port: 2 + i }, http: { port: 12 + i } };
  }),
  groups: [
    {
      number: 1,
      members: storage.map((replica) => {
        return { replica, node: replica.slice(0, 2), role: 'storage' };
      }),
    },
  ],
});

const group: GroupStatus = {
  group: 1,
  replica: 'n1-1',
  role: 'storage',
  phase: 'follower',
  serving: false,
  leader: 'n1-1',
  epoch: 1,
  members: storage,
  storage,
  copied: 40,
  round: 1,
  log: 40,
  base: 0,
  commit: 40,
  logBallot: { epoch: 1, round: 1, replica: 'n1-1' },
};
const node = (id: string, overrides: Partial<NodeStatus>): NodeStatus => ({
  node: id,
  zone: id,
  region: 'shop',
  mode: 'up',
  peers: [],
  groups: [{ ...group, replica: `${id}-1` }],
  ...overrides,
});
const asLeader = { groups: [{ ...group, phase: 'leader', serving: true }] } as const;

describe('the status of a region', () => {
  it('shows which nodes are unhealthy and why, and which replicas are read-only, damaged or copying', () => {
    const copyingReplica = {
      ...group,
      replica: 'n4-abc',
      epoch: 0,
      members: [],
      storage: [],
      copied: 12,
    };
    const status = regionStatus(region, [
      node('n1', asLeader),
      node('n2', { mode: 'readOnly', reasons: ['its disk is full'], damaged: [] }),
      node('n3', { mode: 'quarantined', reasons: ['it is damaged'], damaged: [1], groups: [] }),
      node('n4', { groups: [copyingReplica] }),
    ]);
    expect(statusText(status).split('\n').slice(2)).toEqual([
      '  node      zone      state     replicas  leads',
      '  n1        n1        up        1         1',
      '  n2        n2        readOnly  1         0',
      '  n3        n3        damaged   0         0',
      '  n4        n4        up        1         0',
      '',
      '  n2: its disk is full',
      '  n3: it is damaged',
      '',
      '  group     leader    commit    members',
      '  1         n1        40        n1 leader, n2 follower read-only, n3 damaged, n4 copying, 12 so far',
      '',
    ]);
  });

  it('warns against wiping a node while a log replica substitutes for a storage replica', () => {
    const withLogReplica = { epoch: 2, storage: ['n1-1', 'n2-1'] };
    const groups = [{ ...asLeader.groups[0], ...withLogReplica }];
    const status = regionStatus(region, [node('n1', { groups }), undefined, undefined, undefined]);
    expect(statusText(status)).toContain(
      'a replica of a group is missing: do not wipe any node until',
    );
  });

  const regionWithSharedZone = {
    ...region,
    nodes: region.nodes.with(3, { ...region.nodes[3]!, zone: 'n3' }),
  };

  it('names a group with a majority in one zone, in text and metrics, while that lasts', async () => {
    const nextConfiguration = {
      epoch: 2,
      members: ['n4-a', 'n2-1', 'n3-1'],
      storage: ['n2-1', 'n3-1'],
    };
    const status = regionStatus(regionWithSharedZone, [
      node('n2', { groups: [{ ...group, ...nextConfiguration }] }),
    ]);
    expect(statusText(status)).toContain('zone n3 holds a majority of group 1, so acknowledged');
    const metrics = controlMetrics();
    const series = 'triad_group_majority_in_zone{group="1",zone="n3"} 1';
    expect(await metrics(status)).toContain(series);
    const healthy = regionStatus(
      regionWithSharedZone,
      ['n1', 'n2', 'n3'].map((id) => node(id, {})),
    );
    expect(healthy.zoneWarnings).toBeUndefined();
    expect(await metrics(healthy)).not.toContain(series);
  });

  it('says why a member that is down or leaving is not replaced', () => {
    const warnings = (config: typeof region, ...up: string[]) =>
      regionStatus(
        config,
        up.map((id) => node(id, {})),
      ).zoneWarnings;
    const blockedWarning = [
      expect.stringMatching(/^no node can replace n1 in group 1 .* add a node in n1/),
    ];
    expect(warnings(regionWithSharedZone, 'n2', 'n3')).toEqual(blockedWarning);
    expect(warnings(regionWithSharedZone, 'n1', 'n2')).toBeUndefined();
    const nodes = regionWithSharedZone.nodes.with(0, {
      ...regionWithSharedZone.nodes[0]!,
      leaving: true,
    });
    expect(warnings({ ...regionWithSharedZone, nodes }, 'n1', 'n2', 'n3')).toEqual(blockedWarning);
  });

  it('is still shown if nodes report few fields or do not respond', () => {
    const status = regionStatus(region, [
      node('n1', asLeader),
      node('n2', {}),
      undefined,
      undefined,
    ]);
    expect(status.nodes.map(({ up, reasons }) => [up, reasons])).toEqual([
      [true, []],
      [true, []],
      [false, []],
      [false, []],
    ]);
    expect(status.groups[0]?.members.map(({ phase, readOnly }) => [phase, readOnly])).toEqual([
      ['leader', false],
      ['follower', false],
      ['down', false],
    ]);
    expect(statusText(status)).toContain('n1 leader, n2 follower, n3 down\n');
  });

  it('shows the leaders of each table’s partitions, and the state of the metadata service', () => {
    // `parts` are a table's initial partitions, and `owners` its current ones after splits.
    const parts = ['', 'M'].map((from, i) => ({ from, group: i + 1 }));
    const ownersAfterSplit = [
      { group: 1, from: '', until: 'F', generation: 2 },
      { group: 3, from: 'F', until: 'M', generation: 2 },
      { group: 2, from: 'M', until: null, generation: 1 },
    ];
    const records = [
      { id: 'a', name: 'carts', status: 'ACTIVE', parts, owners: ownersAfterSplit },
      { id: 'b', name: 'older', status: 'ACTIVE' },
      { id: 'c', name: 'prices', status: 'CREATING', parts: parts.slice(0, 1) },
    ];
    // The callbacks return a group's leader, a table's splits in progress, and a partition's size.
    const tables = tableStatuses(
      records,
      (number) => ['', 'n1', 'n2', 'n1'][number]!,
      (id) => (id === 'a' ? 1 : 0),
      (id, group) => (id === 'a' ? 10 * group : undefined),
    );
    expect(tables.map(({ bytes }) => bytes)).toEqual([60, undefined]);
    const metadataStats = {
      partitions: 4,
      bytes: 5_000,
      asked: 7,
      digest: 1,
      news: 4,
      nodes: ['n1'],
    };
    const metadata = [
      { node: 'm1', up: true, ...metadataStats },
      { node: 'm2', up: false },
    ];
    const text = statusText({ ...regionStatus(region, []), tables, metadata });
    expect(text.split('\n').slice(-9)).toEqual([
      '',
      '  tables    parts',
      '  ACTIVE    3         carts, led by n1 2, n2 1; 1 splitting',
      '  CREATING  1         prices, led by n1',
      '',
      '  metadata  state',
      '  m1        up        4 partitions in 5 KB, 7 lookups',
      '  m2        down',
      '',
    ]);
  });
});
