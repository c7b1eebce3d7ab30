/**
 * Handles stray groups, which nodes hold but no table record lists as live. Most are left over from
 * a deleted table, because their node was down or their creation arrived late. After a forced
 * recovery, however, the records themselves may be older than the groups.
 *
 * Invariants:
 * - No group of an existing table is dropped, nor any group that a majority of its members hold.
 * - A group that cannot name its table is dropped only when every node responds and no other
 *   unlisted group may be alive.
 */
import type { Logger } from 'pino';
import { reserve } from '../../protocol/placement.ts';
import { isQuorum } from '../../protocol/replication/operators.ts';
import type { Range } from '../../protocol/split.ts';
import { configuredGroupsMax } from '../../storage/placement.ts';
import { readRange } from '../../storage/rangeText.ts';
import { reserveChild } from '../metadata/childGroups.ts';
import type { Placement, Placements } from '../metadata/placements.ts';
import { groupNumbersOn } from '../node/status/nodeStatus.ts';
import type { GroupStatus, NodeStatus } from '../node/status/nodeStatus.ts';
import { nodeOf, replicaNameOn } from '../region/replicaNames.ts';
import { membersPerGroup } from './members.ts';
import type { NodeControlClient } from './nodeControlClient.ts';

type PolledStatuses = readonly (NodeStatus | undefined)[];

export interface StrayGroupsOptions {
  readonly nodes: Pick<NodeControlClient, 'ask' | 'rangeText'>;
  /** The placement records of the tables. */
  readonly placements: Pick<Placements, 'change'>;
  readonly logger: Pick<Logger, 'warn' | 'error'>;
}

interface HostedReplica {
  readonly node: string;
  readonly status: GroupStatus;
}

/**
 * A group's key range according to its replicas. Null if they report none, as damaged remains and
 * members in doubt never do. Undefined if a node that might know it does not respond.
 */
type ReportedRange = Range | null | undefined;

interface Stray {
  readonly number: number;
  /** Sorted with the newest epoch first. */
  readonly copies: readonly HostedReplica[];
  /** The nodes that hold damaged remains of the group, but no replica. */
  readonly remains: readonly string[];
  readonly range: ReportedRange;
  /** The record of the table that `range` names. */
  readonly record: Placement | undefined;
  /** Whether a record says that the group must be dropped. */
  readonly isEnded: boolean;
}

const dropTimeoutMs = 1_000;
/**
 * A stray is logged only in its second pass: in the first, the nodes may have been polled before a
 * deletion and the records read after it.
 */
const logAfterPasses = 2;

/** Includes the replicas that have been in doubt for too long. */
const replicasOf = (status: NodeStatus | undefined): readonly GroupStatus[] =>
  status?.overdue === undefined ? (status?.groups ?? []) : [...status.groups, ...status.overdue];

function copiesOf(statuses: PolledStatuses, number: number): readonly HostedReplica[] {
  const copies = statuses.flatMap((nodeStatus): HostedReplica[] => {
    const status = replicasOf(nodeStatus).find(({ group }) => group === number);
    return nodeStatus === undefined || status === undefined
      ? []
      : [{ node: nodeStatus.node, status }];
  });
  return copies.sort((a, b) => b.status.epoch - a.status.epoch);
}

const isDamaged = ({ number, remains }: Stray, statuses: PolledStatuses): boolean =>
  remains.length > 0 ||
  statuses.some((nodeStatus) => nodeStatus?.overdue?.some(({ group }) => group === number));

/**
 * Whether a majority of the members still hold the group. A group counts as dropped only once a
 * majority have dropped it.
 */
function hasMajority({ copies, remains }: Stray): boolean {
  // Damaged remains do not list the members, and a replica may only know those of an earlier epoch.
  if (isQuorum(remains.length, membersPerGroup)) return true;
  const { epoch = 0, members = [] } = copies[0]?.status ?? {};
  const survives = (member: string): boolean =>
    copies.some(({ status }) => status.replica === member) ||
    remains.includes(nodeOf(undefined, member));
  return epoch > 0 && isQuorum(members.filter(survives).length, members.length);
}

/**
 * Whether this may be the last replica of a group that was created just before the other members'
 * disks were lost. The initial members of a group that did not come from a split are named after
 * their disks, so a disk that is present without its replica has dropped the group.
 */
function mayBeLastCopy({ copies, remains, range }: Stray, statuses: PolledStatuses): boolean {
  const { epoch, members } = copies[0]!.status;
  const hasDropped = ({ node, disk = '' }: NodeStatus): boolean =>
    members.includes(replicaNameOn(node, disk)) &&
    !remains.includes(node) &&
    copies.every((copy) => copy.node !== node);
  return (
    epoch === 1 &&
    range?.base === undefined &&
    !statuses.some((nodeStatus) => nodeStatus && hasDropped(nodeStatus))
  );
}

function mayBeAlive(stray: Stray, statuses: PolledStatuses): boolean {
  if (stray.range === undefined || stray.record !== undefined) return true;
  return hasMajority(stray) || (stray.copies.length > 0 && mayBeLastCopy(stray, statuses));
}

/**
 * A stray that names no table may belong to the same table as any live stray, and an unresponsive
 * node may know which table that is.
 */
function mayBelongToLiveTable(
  { range }: Stray,
  alive: readonly Stray[],
  statuses: PolledStatuses,
): boolean {
  if (!range) return alive.length > 0 || statuses.includes(undefined);
  return alive.some((other) => other.range?.table === range.table);
}

export class StrayGroups {
  readonly #options: StrayGroupsOptions;
  /**
   * For each group that is retained without a record, the number of consecutive passes that have
   * found it.
   */
  #passesSeen: ReadonlyMap<number, number> = new Map();

  constructor(options: StrayGroupsOptions) {
    this.#options = options;
  }

  /**
   * Reads a group's key range from its replicas. A group stores its range from the time its table
   * first becomes active.
   */
  async rangeOf(number: number, statuses: PolledStatuses): Promise<ReportedRange> {
    let hasUnresponsiveNode = false;
    for (const { node } of copiesOf(statuses, number)) {
      const text = await this.#options.nodes.rangeText(node, number);
      if (typeof text === 'string') return readRange(text);
      hasUnresponsiveNode ||= text === undefined;
    }
    return hasUnresponsiveNode ? undefined : null;
  }

  /**
   * Drops each stray, restores it to its table's record, or retains it. `statuses` must have been
   * polled before the records were read, and must omit the nodes that have left.
   */
  async reconcile(records: readonly Placement[], statuses: PolledStatuses): Promise<void> {
    const strays = await this.#find(records, statuses);
    const alive = strays.filter((stray) => !stray.isEnded && mayBeAlive(stray, statuses));
    const isRetained = (stray: Stray): boolean =>
      alive.includes(stray) || (!stray.isEnded && mayBelongToLiveTable(stray, alive, statuses));
    await Promise.all(
      strays.filter((stray) => !isRetained(stray)).map((stray) => this.#drop(stray)),
    );
    const unrecorded: Stray[] = [];
    for (const stray of alive)
      if (!(await this.#restoreToRecord(stray, statuses))) unrecorded.push(stray);
    // Also report damaged strays, because they keep their nodes in quarantine. While a node is
    // unresponsive, that node is the real problem.
    const damaged = statuses.includes(undefined)
      ? []
      : strays.filter(
          (stray) => stray.range === null && isDamaged(stray, statuses) && isRetained(stray),
        );
    this.#logRetained([...new Set([...unrecorded.filter(hasMajority), ...damaged])]);
  }

  #find(records: readonly Placement[], statuses: PolledStatuses): Promise<readonly Stray[]> {
    const groups = records.flatMap((record) => record.groups);
    const known = new Set(groups.flatMap(({ phase, number }) => (phase === 'ended' ? [] : number)));
    const hostedNumbers = new Set(statuses.flatMap(groupNumbersOn));
    const unknown = [...hostedNumbers].filter(
      (number) => number > configuredGroupsMax && !known.has(number),
    );
    return Promise.all(
      unknown.map(async (number): Promise<Stray> => {
        const range = await this.rangeOf(number, statuses);
        const record = records.find(({ id }) => id === range?.table);
        const isEnded =
          record?.table === 'deleting' || groups.some((group) => group.number === number);
        const remains = statuses.flatMap((nodeStatus) =>
          nodeStatus?.remains?.includes(number) ? nodeStatus.node : [],
        );
        return { number, copies: copiesOf(statuses, number), remains, range, record, isEnded };
      }),
    );
  }

  async #drop({ number, copies, remains }: Stray): Promise<void> {
    const { nodes } = this.#options;
    const holders = [...copies.map(({ node }) => node), ...remains];
    await Promise.all(
      holders.map((node) => nodes.ask(node, number, { kind: 'drop' }, dropTimeoutMs)),
    );
  }

  /**
   * Reserves the group in its table's record again, so that table creation or split completion then
   * finds that it exists. Returns false if that is not possible.
   */
  async #restoreToRecord(
    { number, copies, range, record: table }: Stray,
    statuses: PolledStatuses,
  ): Promise<boolean> {
    if (table === undefined || !range) return false;
    const isChild = range.base !== undefined;
    if (isChild && !(await this.#isKnownToPredecessor(range, table, statuses))) return false;
    const group = { number, from: range.from, members: copies[0]!.status.members };
    const updated = await this.#options.placements.change(table.id, (current) =>
      // Generation 0 matches no parent, so no parent is ever asked to create the child again.
      isChild ? reserveChild(current, { ...group, generation: 0 }) : reserve(current, group),
    );
    if (updated === undefined) return false;
    this.#options.logger.warn(
      { group: number, table: table.id },
      "restored a group that was missing from its table's metadata",
    );
    return true;
  }

  /**
   * Whether the preceding group redirects clients to this child. That group may also have lost the
   * split.
   */
  async #isKnownToPredecessor(
    child: Range,
    { groups }: Placement,
    statuses: PolledStatuses,
  ): Promise<boolean> {
    const [predecessor] = groups
      .filter(({ phase, from }) => (phase === 'made' || phase === 'making') && from <= child.from)
      .sort((a, b) => (a.from < b.from ? 1 : -1));
    const range = predecessor && (await this.rangeOf(predecessor.number, statuses));
    return range?.child?.group === child.group;
  }

  #logRetained(retained: readonly Stray[]): void {
    const before = this.#passesSeen;
    this.#passesSeen = new Map(
      retained.map(({ number }) => [number, 1 + (before.get(number) ?? 0)]),
    );
    for (const { number, range } of retained) {
      if (this.#passesSeen.get(number) !== logAfterPasses) continue;
      this.#options.logger.error(
        { group: number, table: range?.table },
        'a group belongs to no table, which can follow a forced recovery; its items are retained',
      );
    }
  }
}
