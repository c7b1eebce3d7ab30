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
import { placedAfter } from '../../storage/placement.ts';
import { readRange } from '../../storage/rangeText.ts';
import { reserveChild } from '../metadata/children.ts';
import type { Placement, Placements } from '../metadata/placements.ts';
import { numbersOn } from '../node/status/nodeStatus.ts';
import type { GroupStatus, NodeStatus } from '../node/status/nodeStatus.ts';
import { nodeOf, replicaOn } from '../region/replicaNames.ts';
import { membersOfGroup } from './members.ts';
import type { NodeAsks } from './nodeAsks.ts';

type Seen = readonly (NodeStatus | undefined)[];

export interface StrayGroupsOptions {
  readonly nodes: Pick<NodeAsks, 'ask' | 'rangeText'>;
  /** The placement records of the tables. */
  readonly placements: Pick<Placements, 'change'>;
  readonly logger: Pick<Logger, 'warn' | 'error'>;
}

interface Copy {
  readonly node: string;
  readonly status: GroupStatus;
}

/**
 * A group's key range according to its replicas. Null if they report none, as damaged remains and
 * members in doubt never do. Undefined if a node that might know it does not respond.
 */
type Said = Range | null | undefined;

interface Stray {
  readonly number: number;
  /** Sorted with the newest epoch first. */
  readonly copies: readonly Copy[];
  /** The nodes that hold damaged remains of the group, but no replica. */
  readonly remains: readonly string[];
  readonly range: Said;
  /** The record of the table that `range` names. */
  readonly record: Placement | undefined;
  /** Whether a record says that the group must be dropped. */
  readonly isEnded: boolean;
}

const dropMs = 1_000;
/**
 * A stray is logged only in its second pass: in the first, the nodes may have been polled before a
 * deletion and the records read after it.
 */
const toldAfterLooks = 2;

/** Includes the replicas that have been in doubt for too long. */
const replicasOf = (status: NodeStatus | undefined): readonly GroupStatus[] =>
  status?.overdue === undefined ? (status?.groups ?? []) : [...status.groups, ...status.overdue];

function copiesOf(seen: Seen, number: number): readonly Copy[] {
  const copies = seen.flatMap((each): Copy[] => {
    const status = replicasOf(each).find(({ group }) => group === number);
    return each === undefined || status === undefined ? [] : [{ node: each.node, status }];
  });
  return copies.sort((a, b) => b.status.epoch - a.status.epoch);
}

const isDamaged = ({ number, remains }: Stray, seen: Seen): boolean =>
  remains.length > 0 || seen.some((each) => each?.overdue?.some(({ group }) => group === number));

/**
 * Whether a majority of the members still hold the group. A group counts as dropped only once a
 * majority have dropped it.
 */
function hasMostMembers({ copies, remains }: Stray): boolean {
  // Damaged remains do not list the members, and a replica may only know those of an earlier epoch.
  if (isQuorum(remains.length, membersOfGroup)) return true;
  const { epoch = 0, members = [] } = copies[0]?.status ?? {};
  const isLeft = (member: string): boolean =>
    copies.some(({ status }) => status.replica === member) ||
    remains.includes(nodeOf(undefined, member));
  return epoch > 0 && isQuorum(members.filter(isLeft).length, members.length);
}

/**
 * Whether this may be the last replica of a group that was created just before the other members'
 * disks were lost. The initial members of a group that did not come from a split are named after
 * their disks, so a disk that is present without its replica has dropped the group.
 */
function mayBeLastCopy({ copies, remains, range }: Stray, seen: Seen): boolean {
  const { epoch, members } = copies[0]!.status;
  const hasDropped = ({ node, disk = '' }: NodeStatus): boolean =>
    members.includes(replicaOn(node, disk)) &&
    !remains.includes(node) &&
    copies.every((copy) => copy.node !== node);
  return epoch === 1 && range?.base === undefined && !seen.some((each) => each && hasDropped(each));
}

function mayBeAlive(stray: Stray, seen: Seen): boolean {
  if (stray.range === undefined || stray.record !== undefined) return true;
  return hasMostMembers(stray) || (stray.copies.length > 0 && mayBeLastCopy(stray, seen));
}

/**
 * A stray that names no table may belong to the same table as any live stray, and an unresponsive
 * node may know which table that is.
 */
function mayBeOfLivingTable({ range }: Stray, alive: readonly Stray[], seen: Seen): boolean {
  if (!range) return alive.length > 0 || seen.includes(undefined);
  return alive.some((other) => other.range?.table === range.table);
}

export class StrayGroups {
  readonly #o: StrayGroupsOptions;
  /**
   * For each group that is retained without a record, the number of consecutive passes that have
   * found it.
   */
  #looks: ReadonlyMap<number, number> = new Map();

  constructor(o: StrayGroupsOptions) {
    this.#o = o;
  }

  /**
   * Reads a group's key range from its replicas. A group stores its range from the time its table
   * first becomes active.
   */
  async rangeOf(number: number, seen: Seen): Promise<Said> {
    let isSilent = false;
    for (const { node } of copiesOf(seen, number)) {
      const text = await this.#o.nodes.rangeText(node, number);
      if (typeof text === 'string') return readRange(text);
      isSilent ||= text === undefined;
    }
    return isSilent ? undefined : null;
  }

  /**
   * Drops each stray, restores it to its table's record, or retains it. `seen` must have been
   * polled before the records were read, and must omit the nodes that have left.
   */
  async seeTo(records: readonly Placement[], seen: Seen): Promise<void> {
    const strays = await this.#find(records, seen);
    const alive = strays.filter((stray) => !stray.isEnded && mayBeAlive(stray, seen));
    const isKept = (stray: Stray): boolean =>
      alive.includes(stray) || (!stray.isEnded && mayBeOfLivingTable(stray, alive, seen));
    await Promise.all(strays.filter((stray) => !isKept(stray)).map((stray) => this.#drop(stray)));
    const unrecorded: Stray[] = [];
    for (const stray of alive) if (!(await this.#record(stray, seen))) unrecorded.push(stray);
    // Also report damaged strays, because they keep their nodes in quarantine. While a node is
    // unresponsive, that node is the real problem.
    const damaged = seen.includes(undefined)
      ? []
      : strays.filter((stray) => stray.range === null && isDamaged(stray, seen) && isKept(stray));
    this.#tell([...new Set([...unrecorded.filter(hasMostMembers), ...damaged])]);
  }

  #find(records: readonly Placement[], seen: Seen): Promise<readonly Stray[]> {
    const groups = records.flatMap((record) => record.groups);
    const known = new Set(groups.flatMap(({ phase, number }) => (phase === 'ended' ? [] : number)));
    const held = new Set(seen.flatMap(numbersOn));
    const unknown = [...held].filter((number) => number > placedAfter && !known.has(number));
    return Promise.all(
      unknown.map(async (number): Promise<Stray> => {
        const range = await this.rangeOf(number, seen);
        const record = records.find(({ id }) => id === range?.table);
        const isEnded = record?.table === 'deleting' || groups.some((one) => one.number === number);
        const remains = seen.flatMap((each) => (each?.remains?.includes(number) ? each.node : []));
        return { number, copies: copiesOf(seen, number), remains, range, record, isEnded };
      }),
    );
  }

  async #drop({ number, copies, remains }: Stray): Promise<void> {
    const { nodes } = this.#o;
    const holders = [...copies.map(({ node }) => node), ...remains];
    await Promise.all(holders.map((node) => nodes.ask(node, number, { kind: 'drop' }, dropMs)));
  }

  /**
   * Reserves the group in its table's record again, so that table creation or split completion then
   * finds that it exists. Returns false if that is not possible.
   */
  async #record({ number, copies, range, record: table }: Stray, seen: Seen): Promise<boolean> {
    if (table === undefined || !range) return false;
    const isChild = range.base !== undefined;
    if (isChild && !(await this.#isNext(range, table, seen))) return false;
    const group = { number, from: range.from, members: copies[0]!.status.members };
    const after = await this.#o.placements.change(table.id, (now) =>
      // Generation 0 matches no parent, so no parent is ever asked to create the child again.
      isChild ? reserveChild(now, { ...group, generation: 0 }) : reserve(now, group),
    );
    if (after === undefined) return false;
    this.#o.logger.warn(
      { group: number, table: table.id },
      "restored a group that was missing from its table's metadata",
    );
    return true;
  }

  /**
   * Whether the preceding group redirects clients to this child. That group may also have lost the
   * split.
   */
  async #isNext(child: Range, { groups }: Placement, seen: Seen): Promise<boolean> {
    const [before] = groups
      .filter(({ phase, from }) => (phase === 'made' || phase === 'making') && from <= child.from)
      .sort((a, b) => (a.from < b.from ? 1 : -1));
    const range = before && (await this.rangeOf(before.number, seen));
    return range?.child?.group === child.group;
  }

  #tell(kept: readonly Stray[]): void {
    const before = this.#looks;
    this.#looks = new Map(kept.map(({ number }) => [number, 1 + (before.get(number) ?? 0)]));
    for (const { number, range } of kept) {
      if (this.#looks.get(number) !== toldAfterLooks) continue;
      this.#o.logger.error(
        { group: number, table: range?.table },
        'a group belongs to no table, which can follow a forced recovery; its items are retained',
      );
    }
  }
}
