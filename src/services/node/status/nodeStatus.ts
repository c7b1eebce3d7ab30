/** The status that a storage node reports to `triad status` and the control plane. */
import type { Ballot } from '../../../protocol/replication/ballot.ts';
import { jsonPage } from '../../region/httpServer.ts';
import type { KnownPage, Page } from '../../region/httpServer.ts';
import type { LogMode } from '../../../storage/log/log.ts';
import type { NodeHealth } from './nodeHealth.ts';
import { placedAfter } from '../../../storage/placement.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import { fetchPage } from '../../region/fetchPage.ts';
import { placedGroup } from '../../region/replicaNames.ts';
import type { Lasting } from '../../replica/leaseShares.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Terms } from '../../region/terms.ts';
import type { KeyRing } from '../../../world/keys.ts';
import type { Address } from '../../../world/wire.ts';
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
   * src/services/region/terms.ts.
   */
  readonly terms?: Terms;
  /** The groups that are damaged on this node and have not been rebuilt yet. */
  readonly damaged?: readonly number[];
  /**
   * The groups whose replicas here are in doubt. They may have lost the end of their logs, so other
   * members cannot rely on them.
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
  /** Whether the node supports `resume`. Earlier versions do not. */
  readonly resumes?: boolean;
  /** Whether the node supports `handOver`. Earlier versions do not. */
  readonly handsOver?: boolean;
}

/** Each replica's last status, and the state that it was computed from. */
const told = new WeakMap<Replica, { readonly state: Lasting; readonly status: GroupStatus }>();

/**
 * Returns the same object as before if the replica has not changed, since most of a node's
 * thousands of replicas are idle.
 */
function groupStatus(replica: Replica): GroupStatus {
  const { group, leader, serving, lasting: state } = replica;
  const { copied, pieces } = replica.progress;
  const last = told.get(replica);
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
  told.set(replica, { state, status });
  return status;
}

const understood = { resumes: true, handsOver: true };

export function nodeStatus(node: StorageNode, { reasons }: NodeHealth): NodeStatus {
  const { entry, region } = node;
  const doubtful = node.hosting?.doubts.waiting ?? [];
  const groups = [...node.replicas.values(), ...doubtful].map(groupStatus);
  const { mode, connectedPeers: peers, damagedGroups: damaged } = node;
  const { terms } = node.handshakes;
  const about = { node: entry.id, zone: entry.zone, region, mode, peers, ...understood };
  const disk = node.hosting?.disk ?? '';
  const inDoubt = doubtful.length > 0 && { doubtful: doubtful.map(({ group }) => group) };
  const overdue = (node.hosting?.doubts.overdue ?? []).map(groupStatus);
  const inVain = overdue.length > 0 && { overdue };
  const remains = node.hosting?.remains ?? [];
  const left = remains.length > 0 && { remains };
  return { ...about, disk, groups, reasons, damaged, ...inDoubt, ...inVain, ...left, terms };
}

/** Fetches the status of all nodes. The entry of a node that does not respond is undefined. */
export async function nodeStatuses(
  { nodes }: RegionConfig,
  keys: KeyRing | undefined,
  ask = (http: Address, path: string): Promise<unknown> => fetchPage(http, path, { keys }),
): Promise<readonly (NodeStatus | undefined)[]> {
  return Promise.all(
    nodes.map(({ http }) =>
      ask(http, '/status').then(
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
export function withoutLeft<T>(
  { nodes }: Pick<RegionConfig, 'nodes'>,
  seen: readonly (T | undefined)[],
): readonly (T | undefined)[] {
  return seen.filter((each, i) => each !== undefined || nodes[i]!.leaving !== true);
}

/**
 * The numbers of all groups of which a node holds any data, even damaged. No new group may reuse
 * one of them.
 */
export function numbersOn(status: NodeStatus | undefined): readonly number[] {
  const { groups = [], overdue = [], remains = [] } = status ?? {};
  return [...[...groups, ...overdue].map(({ group }) => group), ...remains];
}

/**
 * Extends a region's config with the groups that were created at run time, according to its nodes.
 */
export function withPlaced(
  region: RegionConfig,
  seen: readonly (NodeStatus | undefined)[],
): RegionConfig {
  const placed = new Map<number, GroupStatus>();
  const all = seen.flatMap((status) => [...(status?.groups ?? []), ...(status?.overdue ?? [])]);
  for (const each of all) {
    const other = placed.get(each.group);
    if (each.group > placedAfter && (other?.epoch ?? -1) < each.epoch) placed.set(each.group, each);
  }
  const groups = [...placed].map(([number, { members }]) => placedGroup(number, members));
  return { ...region, groups: [...region.groups, ...groups.sort((a, b) => a.number - b.number)] };
}

/** Lists every field of a group's status, so that omitting one is a compile error. */
const compared: Readonly<Record<keyof GroupStatus, true>> = {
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
const fields = Object.keys(compared) as readonly (keyof GroupStatus)[];

/** Compares arrays by identity. A false negative only causes the page to be sent once more. */
function sameStatus(a: NodeStatus, b: NodeStatus): boolean {
  const about = ({ groups: _, ...node }: NodeStatus): string => JSON.stringify(node);
  if (about(a) !== about(b) || a.groups.length !== b.groups.length) return false;
  return a.groups.every((one, i) => {
    const other = b.groups[i]!;
    return one === other || fields.every((field) => one[field] === other[field]);
  });
}

/**
 * Serves the status with an ETag, so that it is sent only when it has changed. For thousands of
 * idle groups, serializing it would cost more than all their other work. `run` identifies the
 * process.
 */
export function statusPage(
  look: () => NodeStatus,
  run: string,
): (known: string) => Page | KnownPage {
  let last: NodeStatus | undefined;
  let changes = 0;
  return (known) => {
    const status = look();
    if (last === undefined || !sameStatus(last, status)) changes += 1;
    last = status;
    const tag = `"${run} ${changes}"`;
    return known === tag ? { known } : { ...jsonPage(status), tag };
  };
}

/**
 * The groups that were created at run time, or undefined if too few nodes responded to know all of
 * them.
 */
export function placedIn(
  region: RegionConfig,
  seen: readonly (NodeStatus | undefined)[],
): RegionConfig['groups'] | undefined {
  const asked = withoutLeft(region, seen);
  const isEnough = 2 * asked.filter((each) => each !== undefined).length > asked.length;
  return isEnough ? withPlaced(region, seen).groups.slice(region.groups.length) : undefined;
}
