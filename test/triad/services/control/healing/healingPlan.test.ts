/**
 * Tests which changes the healer requests for the statuses that nodes report. It must request one
 * change at a time, and never a harmful one.
 *
 * A log replica holds the log but no items, so it can quickly stand in for a failed member. `build`
 * makes a node copy a new replica from `source`, and `retire` deletes a replica. A replica in epoch
 * 0 is not yet a member, and `copied` is the number of slots that it holds. A member is "in doubt"
 * if it may have lost the tail of its log. "Remains" are a group's damaged data on a node that has
 * no replica of that group.
 */
import { describe, expect, it } from 'vitest';
import { HealingPlanner, lagMax } from '../../../../../src/services/control/healing/healingPlan.ts';
import type { PolledNode } from '../../../../../src/services/control/healing/polledRegion.ts';
import type { RegionConfig } from '../../../../../src/services/region/regionConfig.ts';
import type { GroupStatus } from '../../../../../src/services/node/status/nodeStatus.ts';
import { buildHandshakeInfo } from '../../../../../src/services/region/handshakeInfo.ts';
import { restartGraceMs } from '../../../../../src/services/replica/copying/logRetention.ts';
import type { LogMode } from '../../../../../src/storage/log/log.ts';
import { newReplicaName } from '../../../../../src/services/region/newReplicaName.ts';
import { nodeOf } from '../../../../../src/services/region/replicaNames.ts';

const failureTimeoutMs = 1_000;
const host = '127.0.0.1';
const nodes = ['n1', 'n2', 'n3', 'l1'].map((id, i) => ({
  id,
  zone: `z${i + 1}`,
  role: id === 'l1' ? ('log' as const) : ('storage' as const),
  address: { host, port: 1 + i },
  http: { host, port: 11 + i },
}));
const memberEntries = ['n1', 'n2', 'n3'].map((node) => {
  return { replica: `${node}-1`, node, role: 'storage' as const };
});
const region: RegionConfig = {
  region: 'local',
  control: { host, port: 20 },
  nodes,
  groups: [{ number: 1, members: memberEntries }],
  leaseMs: 1_000,
  driftMs: 50,
  inMemory: false,
};

const initialMembers = ['n1-1', 'n2-1', 'n3-1'];

function replica(id: string, overrides: Partial<GroupStatus> = {}): GroupStatus {
  return {
    group: 1,
    replica: id,
    role: 'storage',
    phase: 'follower',
    serving: false,
    leader: 'n1-1',
    epoch: 1,
    members: initialMembers,
    storage: initialMembers,
    copied: 9,
    base: 0,
    round: 1,
    logBallot: { epoch: 1, round: 1, replica: 'n1-1' },
    log: 9,
    commit: 9,
    ...overrides,
  };
}

/**
 * Plans the healing of a region. `statuses` gives each node's replicas, or the number of
 * milliseconds for which the node has been down. Returns the requested changes, each with the node
 * that receives it, and whether the region is healthy.
 */
function planHealing(
  statuses: Record<string, readonly GroupStatus[] | number>,
  {
    modes = {},
    regionConfig = region,
    damagedNodes = [],
    nodesInDoubt = [],
    nodesWithRemains = [],
    nodesLowOnSpace = [],
  }: {
    readonly modes?: Record<string, LogMode>;
    readonly regionConfig?: RegionConfig;
    readonly damagedNodes?: readonly string[];
    readonly nodesInDoubt?: readonly string[];
    readonly nodesWithRemains?: readonly string[];
    readonly nodesLowOnSpace?: readonly string[];
  } = {},
): unknown {
  const isDown = (member: string): boolean => typeof statuses[member.split('-')[0]!] === 'number';
  const withSilent = (status: GroupStatus): GroupStatus =>
    status.serving ? { ...status, silent: status.members.filter(isDown) } : status;
  const polledNodes = new Map<string, PolledNode>(
    regionConfig.nodes.map(({ id, zone }) => {
      const groups = statuses[id] ?? [];
      if (typeof groups === 'number') return [id, { status: undefined, downMs: groups }];
      const { [id]: mode = 'up' } = modes;
      const damaged = damagedNodes.includes(id) ? [1] : [];
      const doubtful = nodesInDoubt.includes(id) ? [1] : [];
      const common = { node: id, zone, region: 'local', mode, peers: [] };
      const status = {
        ...common,
        groups: groups.map(withSilent),
        damaged,
        doubtful,
        remains: nodesWithRemains.includes(id) ? [1] : [],
        ...(nodesLowOnSpace.includes(id) && {
          terms: { ...buildHandshakeInfo(regionConfig, id, ''), isLow: true },
        }),
      };
      return [id, { status, downMs: 0 }];
    }),
  );
  const healing = new HealingPlanner(regionConfig, polledNodes, failureTimeoutMs);
  const requests = healing.plan().map(({ node, op }) => [node, op]);
  return { requests, isHealthy: healing.isHealthy };
}

const leader = replica('n1-1', { serving: true, phase: 'leader' });
const follower = replica('n3-1');

describe('a group with a missing member', () => {
  it('is left alone until the member has been down for long enough, and while it has no leader', () => {
    const n2 = [replica('n2-1')];
    expect(planHealing({ n1: [leader], n2, n3: [follower] })).toEqual({
      requests: [],
      isHealthy: true,
    });
    expect(planHealing({ n1: [leader], n2: failureTimeoutMs - 1, n3: [follower] })).toEqual({
      requests: [],
      isHealthy: true,
    });
    expect(planHealing({ n1: [replica('n1-1')], n2: failureTimeoutMs, n3: [follower] })).toEqual({
      requests: [],
      isHealthy: false,
    });
  });

  it('gets a log replica, which catches up first and is then proposed for the observed epoch', () => {
    const build = ['l1', { kind: 'build', source: 'n1' }];
    expect(planHealing({ n1: [leader], n2: failureTimeoutMs, n3: [follower] })).toEqual({
      requests: [build],
      isHealthy: false,
    });
    const newcomer = replica('l1-a', { epoch: 0, members: [], storage: [], copied: 8 });
    const leaderFarAhead = replica('n1-1', { serving: true, commit: 9 + lagMax });
    expect(
      planHealing({ n1: [leaderFarAhead], n2: failureTimeoutMs, n3: [follower], l1: [newcomer] }),
    ).toEqual({
      requests: [build],
      isHealthy: false,
    });
    const change = { epoch: 1, members: ['n1-1', 'l1-a', 'n3-1'], storage: ['n1-1', 'n3-1'] };
    expect(
      planHealing({ n1: [leader], n2: failureTimeoutMs, n3: [follower], l1: [newcomer] }),
    ).toEqual({
      requests: [['n1', { kind: 'reconfigure', ...change }]],
      isHealthy: false,
    });
  });

  it('keeps its log replica until the replacement has the items, however short the log is', () => {
    const epoch = { epoch: 2, members: ['n1-1', 'l1-a', 'n3-1'], storage: ['n1-1', 'n3-1'] };
    const planWithProgress = (copied: number, base = 0) =>
      planHealing({
        n1: [replica('n1-1', { ...epoch, serving: true, base })],
        n2: [replica('n2-a', { epoch: 0, members: [], storage: [], copied })],
        n3: [replica('n3-1', epoch)],
        l1: [replica('l1-a', epoch)],
      });
    for (const plan of [planWithProgress(0), planWithProgress(4), planWithProgress(7, 8)])
      expect(plan).toMatchObject({ requests: [['n2', { kind: 'build', source: 'n1' }]] });
    expect(planWithProgress(8, 8)).toMatchObject({ requests: [['n1', { kind: 'reconfigure' }]] });
  });

  it('gets a log replica at once if the node is up but has lost its replica', () => {
    expect(planHealing({ n1: [leader], n2: [], n3: [follower] })).toEqual({
      requests: [['l1', { kind: 'build', source: 'n1' }]],
      isHealthy: false,
    });
  });

  // The initial replicas of all groups on a node have the same name.
  it('gets a log replica if the node has only a same-named replica of another group', () => {
    const otherGroupReplica = replica('n2-1', { group: 2 });
    const quarantined = { n2: 'quarantined' } as const;
    expect(
      planHealing(
        { n1: [leader], n2: [otherGroupReplica], n3: [follower] },
        { modes: quarantined },
      ),
    ).toEqual({
      requests: [['l1', { kind: 'build', source: 'n1' }]],
      isHealthy: false,
    });
  });

  it('gets a log replica at once if a node’s disk is full, and sends that node no requests', () => {
    const statuses = { n1: [leader], n2: [replica('n2-1')], n3: [follower] };
    const fullDiskModes = { n2: 'readOnly' } as const;
    expect(planHealing(statuses, { modes: fullDiskModes })).toEqual({
      requests: [['l1', { kind: 'build', source: 'n1' }]],
      isHealthy: false,
    });
    const members = ['n1-1', 'l1-a', 'n3-1'];
    const storage = ['n1-1', 'n3-1'];
    const nextConfiguration = { epoch: 2, members, storage };
    const statusesAfterChange = {
      n1: [{ ...leader, ...nextConfiguration }],
      n2: [replica('n2-1')],
      n3: [{ ...follower, ...nextConfiguration }],
      l1: [replica('l1-a', { role: 'log', ...nextConfiguration })],
    };
    expect(planHealing(statusesAfterChange, { modes: fullDiskModes })).toEqual({
      requests: [],
      isHealthy: false,
    });
    expect(planHealing({ ...statusesAfterChange, n2: [] })).toEqual({
      requests: [['n2', { kind: 'build', source: 'n1' }]],
      isHealthy: false,
    });
    // A log that is damaged elsewhere still accepts the writes of a new replica.
    expect(
      planHealing({ ...statusesAfterChange, n2: [] }, { modes: { n2: 'quarantined' } }),
    ).toEqual({
      requests: [['n2', { kind: 'build', source: 'n1' }]],
      isHealthy: false,
    });
  });

  it('gets a storage replica if no host for a log replica is left', () => {
    expect(planHealing({ n1: [leader], n2: [], n3: [follower], l1: 5 })).toEqual({
      requests: [['n2', { kind: 'build', source: 'n1' }]],
      isHealthy: false,
    });
  });
});

describe('a group with damaged replicas', () => {
  const allUp = { n1: [leader], n2: [replica('n2-1')], n3: [follower] };
  const retireRequest = (node: string): unknown => {
    return [node, { kind: 'retire', replica: `${node}-1`, epoch: 1 }];
  };

  it('replaces one while both others are healthy, and then retires it so that it can be rebuilt', () => {
    const build = ['l1', { kind: 'build', source: 'n1' }];
    expect(planHealing(allUp, { damagedNodes: ['n3'] })).toEqual({
      requests: [build],
      isHealthy: false,
    });
    const newcomer = replica('l1-2', { epoch: 0, members: [], storage: [], copied: 9 });
    const members = ['n1-1', 'n2-1', 'l1-2'];
    const change = { epoch: 1, members, storage: ['n1-1', 'n2-1'] };
    expect(planHealing({ ...allUp, l1: [newcomer] }, { damagedNodes: ['n3'] })).toEqual({
      requests: [['n1', { kind: 'reconfigure', ...change }]],
      isHealthy: false,
    });
    const laterConfiguration = { ...change, epoch: 2 };
    const statusesAfterReplacement = {
      n1: [replica('n1-1', { ...laterConfiguration, serving: true, phase: 'leader' })],
      n2: [replica('n2-1', laterConfiguration)],
      n3: [follower],
      l1: [replica('l1-2', { ...laterConfiguration, role: 'log' })],
    };
    expect(planHealing(statusesAfterReplacement, { damagedNodes: ['n3'] })).toEqual({
      requests: [retireRequest('n3')],
      isHealthy: false,
    });
  });

  it('retires the damaged replica first if no other node can host the group', () => {
    const regionConfig = { ...region, nodes: nodes.filter(({ id }) => id !== 'l1') };
    expect(planHealing(allUp, { regionConfig, damagedNodes: ['n3'] })).toEqual({
      requests: [retireRequest('n3')],
      isHealthy: false,
    });
  });

  it.each([
    ['two are damaged', allUp, {}, ['n2', 'n3']],
    ['all of them are damaged', allUp, {}, ['n1', 'n2', 'n3']],
    ['another node does not answer', { ...allUp, n2: 10 }, {}, ['n3']],
    ['the disk of another node is full', allUp, { n2: 'readOnly' as const }, ['n1']],
  ])('keeps the damaged replicas if %s', (_, statuses, modes, damagedNodes) => {
    const { requests, isHealthy } = planHealing(statuses, { modes, damagedNodes }) as {
      requests: readonly [string, { readonly kind: string }][];
      isHealthy: boolean;
    };
    expect(requests.filter(([, { kind }]) => kind === 'retire')).toEqual([]);
    expect(isHealthy).toBe(false);
  });

  it('retires a damaged log replica, but only while both other members are intact', () => {
    const configuration = {
      epoch: 2,
      members: ['n1-1', 'n2-1', 'l1-2'],
      storage: ['n1-1', 'n2-1'],
    };
    const statuses = {
      n1: [replica('n1-1', { ...configuration, serving: true, phase: 'leader' })],
      n2: [replica('n2-1', configuration)],
      n3: failureTimeoutMs,
      l1: [replica('l1-2', { ...configuration, role: 'log' })],
    };
    expect(planHealing(statuses, { damagedNodes: ['l1'] })).toEqual({
      requests: [['l1', { kind: 'retire', replica: 'l1-2', epoch: 2 }]],
      isHealthy: false,
    });
    expect(planHealing(statuses, { damagedNodes: ['l1', 'n2'] })).toEqual({
      requests: [],
      isHealthy: false,
    });
  });

  it('counts as unhealthy while a member is in doubt', () => {
    expect(planHealing(allUp, { nodesInDoubt: ['n2'] })).toEqual({
      requests: [],
      isHealthy: false,
    });
  });

  it('keeps a damaged replica while another member is in doubt and needs all others to recover', () => {
    expect(planHealing(allUp, { damagedNodes: ['n3'], nodesInDoubt: ['n2'] })).toEqual({
      requests: [],
      isHealthy: false,
    });
  });

  it('rebuilds a damaged replica on the same node although another is free, which also repairs that node', () => {
    const n4 = { ...nodes[0]!, id: 'n4', zone: 'z4' };
    const laterConfiguration = {
      epoch: 2,
      members: ['l1-2', 'n2-1', 'n3-1'],
      storage: ['n2-1', 'n3-1'],
    };
    const statuses = {
      n1: [],
      n2: [replica('n2-1', { ...laterConfiguration, serving: true, phase: 'leader' })],
      n3: [replica('n3-1', laterConfiguration)],
      l1: [replica('l1-2', { ...laterConfiguration, role: 'log' })],
    };
    const regionConfig = { ...region, nodes: [n4, ...nodes] };
    const build = { kind: 'build', source: 'n2' };
    expect(planHealing(statuses, { regionConfig, damagedNodes: ['n1'] })).toEqual({
      requests: [['n1', build]],
      isHealthy: false,
    });
    expect(planHealing(statuses, { regionConfig })).toEqual({
      requests: [['n4', build]],
      isHealthy: false,
    });
  });

  it('keeps the second damaged replica while the first is rebuilt, and then replaces it', () => {
    const laterConfiguration = {
      epoch: 2,
      members: ['l1-2', 'n2-1', 'n3-1'],
      storage: ['n2-1', 'n3-1'],
    };
    const withLogReplica = {
      n1: [replica('n1-7', { epoch: 0, members: [], storage: [], copied: 0 })],
      n2: [replica('n2-1', { ...laterConfiguration, serving: true, phase: 'leader' })],
      n3: [replica('n3-1', laterConfiguration)],
      l1: [replica('l1-2', { ...laterConfiguration, role: 'log' })],
    };
    expect(JSON.stringify(planHealing(withLogReplica, { damagedNodes: ['n3'] }))).not.toContain(
      'retire',
    );
    const rebuiltConfiguration = {
      epoch: 3,
      members: ['n1-7', 'n2-1', 'n3-1'],
      storage: ['n1-7', 'n2-1', 'n3-1'],
    };
    const statusesAfterChange = {
      n1: [replica('n1-7', rebuiltConfiguration)],
      n2: [replica('n2-1', { ...rebuiltConfiguration, serving: true, phase: 'leader' })],
      n3: [replica('n3-1', rebuiltConfiguration)],
    };
    const requests = [['l1', { kind: 'build', source: 'n2' }]];
    expect(planHealing(statusesAfterChange, { damagedNodes: ['n3'] })).toEqual({
      requests,
      isHealthy: false,
    });
  });
});

describe('a group with a log replica', () => {
  const members = ['n1-1', 'l1-a', 'n3-1'];
  const currentConfiguration = { epoch: 2, members, storage: ['n1-1', 'n3-1'] };
  const n1 = [replica('n1-1', { ...currentConfiguration, serving: true })];
  const [n3, l1] = [
    [replica('n3-1', currentConfiguration)],
    [replica('l1-a', { ...currentConfiguration, role: 'log' })],
  ];

  it('retires a removed replica that is too far behind, and then builds a storage replica there', () => {
    const leaderWithTruncatedLog = [{ ...n1[0]!, base: 10 }];
    expect(planHealing({ n1: leaderWithTruncatedLog, n2: [replica('n2-1')], n3, l1 })).toEqual({
      requests: [['n2', { kind: 'retire', replica: 'n2-1', epoch: 1 }]],
      isHealthy: false,
    });
    expect(planHealing({ n1, n2: [], n3, l1 })).toEqual({
      requests: [['n2', { kind: 'build', source: 'n1' }]],
      isHealthy: false,
    });
    const newcomer = replica('n2-b', { epoch: 0, members: [], storage: [] });
    const change = {
      epoch: 2,
      members: ['n1-1', 'n2-b', 'n3-1'],
      storage: ['n1-1', 'n3-1', 'n2-b'],
    };
    expect(planHealing({ n1, n2: [newcomer], n3, l1 })).toEqual({
      requests: [['n1', { kind: 'reconfigure', ...change }]],
      isHealthy: false,
    });
  });

  describe('and a node that has returned', () => {
    const statuses = { n1, n2: [replica('n2-1')], n3, l1 };
    const describeRequests = (result: unknown): string[] =>
      (result as { requests: [string, { kind: string }][] }).requests.map(
        ([node, { kind }]) => `${kind} ${node}`,
      );
    const regionWithSpareNode = { ...region, nodes: [{ ...nodes[1]!, id: 'n4' }, ...nodes] };

    it('resumes from its old replica, even if another node is free', () => {
      const requests = [
        ['n2', { kind: 'rebuildFromItems', replica: 'n2-1', epoch: 1, source: 'n1' }],
      ];
      expect(planHealing(statuses)).toEqual({ requests, isHealthy: false });
      expect(planHealing(statuses, { regionConfig: regionWithSpareNode })).toEqual({
        requests,
        isHealthy: false,
      });
    });

    it('copies nothing elsewhere while that node may be restarting', () => {
      expect(
        describeRequests(
          planHealing(
            { ...statuses, n2: restartGraceMs - 1 },
            { regionConfig: regionWithSpareNode },
          ),
        ),
      ).toEqual([]);
      expect(
        describeRequests(
          planHealing({ ...statuses, n2: restartGraceMs }, { regionConfig: regionWithSpareNode }),
        ),
      ).toEqual(['build n4']);
    });

    it('copies to a node that has free space, but resumes on one that has none', () => {
      const planWithLowSpace = (nodeStatuses: typeof statuses, node: string) =>
        planHealing(nodeStatuses, { regionConfig: regionWithSpareNode, nodesLowOnSpace: [node] });
      expect(describeRequests(planWithLowSpace({ ...statuses, n2: [] }, 'n2'))).toEqual([
        'build n4',
      ]);
      expect(describeRequests(planWithLowSpace({ ...statuses, n2: [] }, 'n4'))).toEqual([
        'build n2',
      ]);
      expect(describeRequests(planWithLowSpace(statuses, 'n2'))).toEqual(['rebuildFromItems n2']);
    });

    it('does not resume from a replica that is damaged or in doubt', () => {
      expect(describeRequests(planHealing(statuses, { damagedNodes: ['n2'] }))).toEqual([
        'retire n2',
      ]);
      expect(describeRequests(planHealing(statuses, { nodesInDoubt: ['n2'] }))).toEqual([
        'retire n2',
      ]);
    });

    it('does not resume if a forced recovery may have discarded the old replica’s entries', () => {
      const withLostMember = replica('n2-1', { members: ['n1-1', 'n2-1', 'n3-lost'] });
      expect(describeRequests(planHealing({ ...statuses, n2: [withLostMember] }))).toEqual([
        'retire n2',
      ]);
      const diverged = [replica('n3-1', { epoch: 2, members: ['n1-1', 'n2-9', 'n3-1'] })];
      expect(describeRequests(planHealing({ ...statuses, n3: diverged }))).toEqual(['retire n2']);
    });

    it('keeps the old replica while a member that could confirm its membership is briefly unresponsive', () => {
      expect(describeRequests(planHealing({ ...statuses, n3: failureTimeoutMs - 1 }))).toEqual([]);
    });
  });

  it('keeps a snapshot transfer running while another member fails', () => {
    const secondLogHost = { ...nodes[3]!, id: 'l2', zone: 'z3' };
    const regionConfig = { ...region, nodes: [...nodes, secondLogHost] };
    const notYetMember = { epoch: 0, members: [], storage: [], copied: 0 };
    const n2 = [replica('n2-x', notYetMember)];
    expect(planHealing({ n1, n2, n3: failureTimeoutMs, l1 }, { regionConfig })).toEqual({
      requests: [['l2', { kind: 'build', source: 'n1' }]],
      isHealthy: false,
    });
    // A log replica copies little, so it is retired and rebuilt when it is needed.
    const l2 = [replica('l2-x', { ...notYetMember, role: 'log' })];
    const retireLogReplica = ['l2', { kind: 'retire', replica: 'l2-x', epoch: 0 }];
    const buildOnN2 = ['n2', { kind: 'build', source: 'n1' }];
    expect(planHealing({ n1, n2: [], n3, l1, l2 }, { regionConfig })).toEqual({
      requests: [retireLogReplica, buildOnN2],
      isHealthy: false,
    });
  });

  it('stays unchanged while no node is free, and retires a copy that is no longer needed', () => {
    expect(planHealing({ n1, n2: failureTimeoutMs, n3, l1 })).toEqual({
      requests: [],
      isHealthy: false,
    });
    const newcomer = replica('l1-b', { epoch: 0, members: [], storage: [] });
    const n2 = [replica('n2-1')];
    expect(planHealing({ n1: [leader], n2, n3: [follower], l1: [newcomer] })).toEqual({
      requests: [['l1', { kind: 'retire', replica: 'l1-b', epoch: 0 }]],
      isHealthy: true,
    });
  });
});

describe('zone rules', () => {
  const host = (id: string, zone: string) => {
    return { ...nodes[id.startsWith('l') ? 3 : 0]!, id, zone };
  };
  const regionWith = (...extraNodes: ReturnType<typeof host>[]): RegionConfig => {
    return { ...region, nodes: [...nodes.slice(0, 3), ...extraNodes] };
  };
  const buildRequestOn = (node: string) => ({
    requests: [[node, { kind: 'build', source: 'n1' }]],
  });
  const statusesWithN2Down = { n1: [leader], n2: failureTimeoutMs, n3: [follower] };

  it('leave a member unreplaced rather than give one zone a quorum', () => {
    const regionWithSharedZones = regionWith(host('l1', 'z3'), host('n4', 'z1'));
    expect(planHealing(statusesWithN2Down, { regionConfig: regionWithSharedZones })).toEqual({
      requests: [],
      isHealthy: false,
    });
    expect(
      planHealing({ ...statusesWithN2Down, n2: [] }, { regionConfig: regionWithSharedZones }),
    ).toMatchObject(buildRequestOn('n2'));
  });

  it('choose the log host in the zone of the failed member', () => {
    const logHostPerZone = regionWith(host('l1', 'z1'), host('l2', 'z2'), host('l3', 'z3'));
    expect(planHealing(statusesWithN2Down, { regionConfig: logHostPerZone })).toMatchObject(
      buildRequestOn('l2'),
    );
  });

  const members = ['n1-1', 'l1-a', 'n3-1'];
  const currentConfiguration = { epoch: 2, members, storage: ['n1-1', 'n3-1'] };
  const withLogReplica = {
    n1: [replica('n1-1', { ...currentConfiguration, serving: true })],
    n2: failureTimeoutMs,
    n3: [replica('n3-1', currentConfiguration)],
    l1: [replica('l1-a', { ...currentConfiguration, role: 'log' })],
  };

  it('move a log replica only if that takes it out of another member’s zone', () => {
    const [hostInMemberZone, hostInOwnZone] = [host('l1', 'z3'), host('l1', 'z2')];
    expect(
      planHealing(withLogReplica, { regionConfig: regionWith(hostInMemberZone, host('l2', 'z2')) }),
    ).toMatchObject(buildRequestOn('l2'));
    expect(
      planHealing(withLogReplica, { regionConfig: regionWith(hostInMemberZone, host('l2', 'z1')) }),
    ).toMatchObject({
      requests: [],
    });
    expect(
      planHealing(withLogReplica, { regionConfig: regionWith(hostInOwnZone, host('l2', 'z4')) }),
    ).toMatchObject({
      requests: [],
    });
  });

  it('replace the log replica while a failed member cannot be replaced', () => {
    const statuses = { ...withLogReplica, n2: [], n3: failureTimeoutMs };
    expect(planHealing(statuses, { regionConfig: regionWith(host('l1', 'z2')) })).toMatchObject(
      buildRequestOn('n2'),
    );
  });

  it('do not stop a single-zone region from healing', () => {
    const singleZoneRegion = { ...region, nodes: nodes.map((node) => ({ ...node, zone: 'z1' })) };
    expect(planHealing(statusesWithN2Down, { regionConfig: singleZoneRegion })).toMatchObject(
      buildRequestOn('l1'),
    );
  });
});

describe('the name of a replica', () => {
  it('identifies its node, and is unique', () => {
    const [group] = region.groups;
    const [firstName, secondName] = [newReplicaName('n2-x'), newReplicaName('n2-x')];
    expect([nodeOf(group, firstName), firstName === secondName]).toEqual(['n2-x', false]);
    expect([nodeOf(group, 'n3-1'), nodeOf(undefined, '')]).toEqual(['n3', '']);
  });
});

describe('the remains of a damaged replica', () => {
  const healthy = { n1: [leader], n2: [replica('n2-1')], n3: [follower] };
  const planWithRemains = (statuses: Parameters<typeof planHealing>[0], node: string): unknown =>
    planHealing(statuses, { nodesWithRemains: [node] });

  it('are discarded if a leader serves without a member on that node', () => {
    const retire = ['l1', { kind: 'retire', replica: '', epoch: 0 }];
    expect(planWithRemains(healthy, 'l1')).toMatchObject({ requests: [retire] });
    expect(planWithRemains({ ...healthy, n1: [replica('n1-1')] }, 'l1')).toMatchObject({
      requests: [],
    });
  });

  it('are kept while they may belong to a member', () => {
    const members = ['n1-1', 'l1-a', 'n3-1'];
    const nextConfiguration = { epoch: 2, members, storage: ['n1-1', 'n3-1'] };
    const statuses = {
      n1: [{ ...leader, ...nextConfiguration }],
      n3: [{ ...follower, ...nextConfiguration }],
    };
    expect(JSON.stringify(planWithRemains(statuses, 'l1'))).not.toContain('retire');
  });
});
