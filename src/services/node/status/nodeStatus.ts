/** The status that a storage node reports to `triad status` and the control plane. */
import type { Ballot } from '../../../protocol/replication/ballot.ts';
import { jsonPage } from '../../region/httpServer.ts';
import type { NotModified, Page } from '../../region/httpServer.ts';
import type { LogMode } from '../../../storage/log/log.ts';
import type { NodeHealth } from './nodeHealth.ts';
import { configuredGroupsMax } from '../../../storage/placement.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import { fetchPage } from '../../region/fetchPage.ts';
import { groupFromMembers } from '../../region/replicaNames.ts';
import type { StateWithoutLeases } from '../../replica/deferredLeases.ts';
import type { Replica } from '../../replica/replica.ts';
import type { HandshakeInfo } from '../../region/handshakeInfo.ts';
import type { KeyRing } from '../../../platform/keys.ts';
import type { Address } from '../../../platform/wire.ts';
import type { StorageNode } from '../storageNode.ts';

export interface GroupStatus {
  readonly group: number;
  readonly replica: string;
  readonly role: 'storage' | 'log';
  readonly phase: 'follower' | 'candidate' | 'leader';
  /** Whether the replica may serve strongly consistent reads now. */
  readonly serving: boolean;
  /** The leader as known to this replica, or ''. */
  readonly leader: string;
  /** 0 while the replica waits to become a member. */
  readonly epoch: number;
  /** The members of the current epoch, and those of them that are storage replicas. */
  readonly members: readonly string[];
  readonly storage: readonly string[];
  /**
   * The number of slots that the replica holds and knows to be chosen, even while it waits to join.
   */
  readonly copied: number;
  /**
   * The number of snapshot chunks received so far. `copied` is 0 until all have arrived. Earlier
   * versions omit this.
   */
  readonly pieces?: number;
  /** The round of the promised ballot. */
  readonly round: number;
  /** The length of the log, including truncated slots. */
  readonly log: number;
  /** The ballot of the leader that this log came from. Earlier versions omit this. */
  readonly logBallot?: Ballot;
  /** The number of slots truncated from the start of the log. */
  readonly base: number;
  readonly commit: number;
}

export interface NodeStatus {
  readonly node: string;
  readonly zone: string;
  readonly region: string;
  /** The log's mode, which is `readOnly` while the disk is full. */
  readonly mode: LogMode;
  readonly peers: readonly string[];
  readonly groups: readonly GroupStatus[];
  /**
   * The node's problems: see src/services/node/status/nodeHealth.ts. Earlier versions omit this.
   */
  readonly reasons?: readonly string[];
  /**
   * The node's handshake: the settings on which all nodes must agree. See
   * src/services/region/handshakeInfo.ts.
   */
  readonly terms?: HandshakeInfo;
  /** The groups that are damaged on this node and have not been rebuilt yet. */
  readonly damaged?: readonly number[];
  /**
   * The groups whose replicas on this node are "in doubt": they may have lost the end of their
   * logs, so other members cannot rely on them.
   */
  readonly doubtful?: readonly number[];
  /**
   * The replicas in doubt that timed out waiting for the other members. They are listed in
   * `damaged`, and not in `groups`.
   */
  readonly overdue?: readonly GroupStatus[];
  /**
   * The groups that have damaged data here but no replica, until that data is rebuilt or discarded.
   */
  readonly remains?: readonly number[];
  /**
   * The name of the node's disk, by which new groups assign members to it. Earlier versions cannot
   * create groups, and omit this.
   */
  readonly disk?: string;
  /** Whether the node supports the `rebuildFromItems` operation. Earlier versions do not. */
  readonly resumes?: boolean;
  /** Whether the node supports the `handOver` operation. Earlier versions do not. */
  readonly handsOver?: boolean;
}

/** Each replica's last status, and the state that it was computed from. */
const statusCache = new WeakMap<
  Replica,
  { readonly state: StateWithoutLeases; readonly status: GroupStatus }
>();

/**
 * Returns the same object as before if the replica has not changed, since most of a node's
 * thousands of replicas are idle.
 */
function groupStatus(replica: Replica): GroupStatus {
  const { group, leader, serving, stateWithoutLeases: state } = replica;
  const { copied, pieces } = replica.progress;
  const last = statusCache.get(replica);
  if (last?.state === state) {
    const { status } = last;
    const isSame = status.leader === leader && status.serving === serving;
    if (isSame && status.copied === copied && (status.pieces ?? 0) === pieces) return status;
  }
  const { id, members, storage } = state.group;
  const status: GroupStatus = {
    group,
    replica: id,
    role: storage.includes(id) ? 'storage' : 'log',
    phase: state.phase,
    serving,
    leader,
    epoch: state.epoch,
    members,
    storage,
    copied,
    ...(pieces > 0 && { pieces }),
    round: state.promised.round,
    log: state.log.length,
    logBallot: state.logBallot,
    base: state.log.base,
    commit: state.commit,
  };
  statusCache.set(replica, { state, status });
  return status;
}

const capabilities = { resumes: true, handsOver: true };

export function nodeStatus(node: StorageNode, { reasons }: NodeHealth): NodeStatus {
  const { entry, region } = node;
  const doubtful = node.hosting?.doubts.waiting ?? [];
  const groups = [...node.replicas.values(), ...doubtful].map(groupStatus);
  const { mode, connectedPeers: peers, damagedGroups: damaged } = node;
  const { terms } = node.handshakes;
  const common = { node: entry.id, zone: entry.zone, region, mode, peers, ...capabilities };
  const disk = node.hosting?.disk ?? '';
  const doubtfulField = doubtful.length > 0 && { doubtful: doubtful.map(({ group }) => group) };
  const overdue = (node.hosting?.doubts.overdue ?? []).map(groupStatus);
  const overdueField = overdue.length > 0 && { overdue };
  const remains = node.hosting?.orphanedDamage ?? [];
  const remainsField = remains.length > 0 && { remains };
  return {
    ...common,
    disk,
    groups,
    reasons,
    damaged,
    ...doubtfulField,
    ...overdueField,
    ...remainsField,
    terms,
  };
}

/** Fetches the status of all nodes. The entry of a node that does not respond is undefined. */
export async function fetchNodeStatuses(
  { nodes }: RegionConfig,
  keys: KeyRing | undefined,
  fetchJson = (http: Address, path: string): Promise<unknown> => fetchPage(http, path, { keys }),
): Promise<readonly (NodeStatus | undefined)[]> {
  return Promise.all(
    nodes.map(({ http }) =>
      fetchJson(http, '/status').then(
        (page) => page as NodeStatus,
        () => undefined,
      ),
    ),
  );
}

/**
 * Omits the nodes that have left the region. They stay in the config for ever, but never respond
 * again.
 */
export function withoutDepartedNodes<T>(
  { nodes }: Pick<RegionConfig, 'nodes'>,
  statuses: readonly (T | undefined)[],
): readonly (T | undefined)[] {
  return statuses.filter((each, i) => each !== undefined || nodes[i]!.leaving !== true);
}

/**
 * The numbers of all groups of which a node holds any data, even damaged. No new group may reuse
 * one of them.
 */
export function groupNumbersOn(status: NodeStatus | undefined): readonly number[] {
  const { groups = [], overdue = [], remains = [] } = status ?? {};
  return [...[...groups, ...overdue].map(({ group }) => group), ...remains];
}

/**
 * Extends a region's config with the groups that were created at run time, according to its nodes.
 */
export function withRuntimeGroups(
  region: RegionConfig,
  statuses: readonly (NodeStatus | undefined)[],
): RegionConfig {
  const runtimeGroups = new Map<number, GroupStatus>();
  const all = statuses.flatMap((status) => [...(status?.groups ?? []), ...(status?.overdue ?? [])]);
  for (const each of all) {
    const other = runtimeGroups.get(each.group);
    if (each.group > configuredGroupsMax && (other?.epoch ?? -1) < each.epoch)
      runtimeGroups.set(each.group, each);
  }
  const groups = [...runtimeGroups].map(([number, { members }]) =>
    groupFromMembers(number, members),
  );
  return { ...region, groups: [...region.groups, ...groups.sort((a, b) => a.number - b.number)] };
}

/** Lists every field of a group's status, so that omitting one is a compile error. */
const comparedFields: Readonly<Record<keyof GroupStatus, true>> = {
  group: true,
  replica: true,
  role: true,
  phase: true,
  serving: true,
  leader: true,
  epoch: true,
  members: true,
  storage: true,
  copied: true,
  round: true,
  log: true,
  base: true,
  commit: true,
  pieces: true,
  logBallot: true,
};
const fields = Object.keys(comparedFields) as readonly (keyof GroupStatus)[];

/** Compares arrays by identity. A false negative only causes the page to be sent once more. */
function sameStatus(a: NodeStatus, b: NodeStatus): boolean {
  const withoutGroups = ({ groups: _, ...node }: NodeStatus): string => JSON.stringify(node);
  if (withoutGroups(a) !== withoutGroups(b) || a.groups.length !== b.groups.length) return false;
  return a.groups.every((one, i) => {
    const other = b.groups[i]!;
    return one === other || fields.every((field) => one[field] === other[field]);
  });
}

/**
 * Serves the status with an ETag, so that it is sent only when it has changed. For thousands of
 * idle groups, serializing it would cost more than all their other work. `processId` identifies the
 * process.
 */
export function statusPage(
  getStatus: () => NodeStatus,
  processId: string,
): (clientEtag: string) => Page | NotModified {
  let last: NodeStatus | undefined;
  let changes = 0;
  return (clientEtag) => {
    const status = getStatus();
    if (last === undefined || !sameStatus(last, status)) changes += 1;
    last = status;
    const tag = `"${processId} ${changes}"`;
    return clientEtag === tag ? { matchedEtag: clientEtag } : { ...jsonPage(status), tag };
  };
}

/**
 * The groups that were created at run time, or undefined if too few nodes responded to know all of
 * them.
 */
export function runtimeGroupsOf(
  region: RegionConfig,
  statuses: readonly (NodeStatus | undefined)[],
): RegionConfig['groups'] | undefined {
  const current = withoutDepartedNodes(region, statuses);
  const isMajority = 2 * current.filter((each) => each !== undefined).length > current.length;
  return isMajority
    ? withRuntimeGroups(region, statuses).groups.slice(region.groups.length)
    : undefined;
}
