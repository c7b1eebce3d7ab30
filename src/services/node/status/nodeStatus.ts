/** What a storage node says of itself, for `triad status` and the control plane. */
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
  /** May answer strong reads now. */
  readonly serving: boolean;
  /** The replica that leads, as this one knows, or ''. */
  readonly leader: string;
  /** 0: it waits to become a member. */
  readonly epoch: number;
  /** Of its epoch. */
  readonly members: readonly string[];
  readonly storage: readonly string[];
  /** The slots it holds and knows to be chosen, also while it waits. */
  readonly copied: number;
  /** Of a copy of items, those that have come: `copied` is 0 until all have. Earlier versions do not say. */
  readonly pieces?: number;
  readonly round: number;
  readonly log: number;
  /** Of the leader whose log that is. Earlier versions do not say. */
  readonly logBallot?: Ballot;
  /** Of those slots the first so many are dropped. */
  readonly base: number;
  readonly commit: number;
}

export interface NodeStatus {
  readonly node: string;
  readonly zone: string;
  readonly region: string;
  /** Of its log: `readOnly` where the disk is full. */
  readonly mode: LogMode;
  readonly peers: readonly string[];
  readonly groups: readonly GroupStatus[];
  /** What is not well; see nodeHealth.ts. A node of an older version does not say. */
  readonly reasons?: readonly string[];
  /** What of its config others have to agree with; see terms.ts. */
  readonly terms?: Terms;
  /** Groups that are damaged here, and not built anew yet. */
  readonly damaged?: readonly number[];
  /** Groups whose replicas here may have forgotten the end of their logs: others cannot count on them. */
  readonly doubtful?: readonly number[];
  /** Such replicas that have waited for their fellows in vain: they are told as damaged, and not in `groups`. */
  readonly overdue?: readonly GroupStatus[];
  /** Groups of which it keeps something damaged, and no replica: until that is built anew, or given up. */
  readonly remains?: readonly number[];
  /** The name of its disk, by which groups get members there; earlier versions bear none. */
  readonly disk?: string;
  /** It understands `resume`; earlier versions do not. */
  readonly resumes?: boolean;
  /** It understands `handOver`; earlier versions do not. */
  readonly handsOver?: boolean;
}

/** What was told of a replica last, and its state then. */
const told = new WeakMap<Replica, { readonly state: Lasting; readonly status: GroupStatus }>();

/** Of a replica in which nothing has happened it is the same as before: most of thousands rest. */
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
  const { terms } = node.introductions;
  const about = { node: entry.id, zone: entry.zone, region, mode, peers, ...understood };
  const disk = node.hosting?.disk ?? '';
  const inDoubt = doubtful.length > 0 && { doubtful: doubtful.map(({ group }) => group) };
  const overdue = (node.hosting?.doubts.overdue ?? []).map(groupStatus);
  const inVain = overdue.length > 0 && { overdue };
  const remains = node.hosting?.remains ?? [];
  const left = remains.length > 0 && { remains };
  return { ...about, disk, groups, reasons, damaged, ...inDoubt, ...inVain, ...left, terms };
}

/** Of all nodes, as far as they answer. */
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

/** Of the nodes that count: one that has left stays listed for good, and never answers again. */
export function withoutLeft<T>(
  { nodes }: Pick<RegionConfig, 'nodes'>,
  seen: readonly (T | undefined)[],
): readonly (T | undefined)[] {
  return seen.filter((each, i) => each !== undefined || nodes[i]!.leaving !== true);
}

/** Of all groups that a node keeps anything of, be it damaged: no other group may get one of them. */
export function numbersOn(status: NodeStatus | undefined): readonly number[] {
  const { groups = [], overdue = [], remains = [] } = status ?? {};
  return [...[...groups, ...overdue].map(({ group }) => group), ...remains];
}

/** A region with the groups that were made while it ran, as its nodes tell. */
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

/** Each field of a group: one that is left out does not compile. */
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

/** Lists that are one and the same hold the same; others may, and then the page is sent once more. */
function sameStatus(a: NodeStatus, b: NodeStatus): boolean {
  const about = ({ groups: _, ...node }: NodeStatus): string => JSON.stringify(node);
  if (about(a) !== about(b) || a.groups.length !== b.groups.length) return false;
  return a.groups.every((one, i) => {
    const other = b.groups[i]!;
    return one === other || fields.every((field) => one[field] === other[field]);
  });
}

/**
 * The status as a page that is sent only where something of it has changed: of thousands of groups at
 * rest it would take more than all they do. `run` names the process.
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

/** Those groups alone; undefined: too few nodes answer to know all. */
export function placedIn(
  region: RegionConfig,
  seen: readonly (NodeStatus | undefined)[],
): RegionConfig['groups'] | undefined {
  const asked = withoutLeft(region, seen);
  const isEnough = 2 * asked.filter((each) => each !== undefined).length > asked.length;
  return isEnough ? withPlaced(region, seen).groups.slice(region.groups.length) : undefined;
}
