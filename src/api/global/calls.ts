/**
 * The types of the calls between regions. A member is one region's replica or witness of a global
 * table. The names of calls and fields are a wire format, so each is explained here. The handlers
 * are in callHandlers.ts, and the encoding is in callCodec.ts.
 */
import type { ItemCopy, VoteReply } from '../../services/global/copies.ts';
import type { VoteRequest } from '../../services/global/proposer.ts';
import type { StreamView } from '../../item/streamRecord.ts';
import type { Json } from '../errors.ts';
import type { Member, Replication, Table } from '../table/table.ts';

/**
 * An item sent to another region. `end` is the suffix of its key after the table id, which is the
 * same in all regions.
 */
export interface KeyedItemCopy {
  readonly end: string;
  readonly copy: ItemCopy;
}

/** A half-open range of key suffixes: `from` is inclusive and `until` is exclusive. */
export interface SuffixRange {
  readonly from: string;
  readonly until: string;
}

/** The view of the global table that members exchange in heartbeats. */
export type Gossip = Pick<Replication, 'members' | 'settings'>;

/** The calls between members of a global table. Each is a pair of request and response types. */
export interface MemberCalls {
  /**
   * A heartbeat that exchanges members and settings. `hasFilled` means that the caller has sent the
   * receiver every item.
   */
  readonly greet: readonly [Gossip & { readonly hasFilled: boolean }, Gossip];
  /**
   * Replicates items. The response says for each whether it was applied; an item locked by a
   * transaction is not.
   */
  readonly merge: readonly [{ readonly copies: readonly KeyedItemCopy[] }, readonly boolean[]];
  /**
   * Compares the checksum of a range. If it differs, `digests` has a [key suffix, digest] pair for
   * each item before `until`.
   */
  readonly compare: readonly [
    SuffixRange & { readonly checksum: string },
    { readonly until: string; readonly digests?: readonly (readonly [string, string])[] },
  ];
  /**
   * Repairs an item. Returns the receiver's copy, or null if that copy is already being replicated
   * to the caller.
   */
  readonly mend: readonly [KeyedItemCopy, ItemCopy | null];
  /** A Paxos read, prepare or accept for one item of a strongly consistent table. */
  readonly vote: readonly [VoteRequest & { readonly end: string }, VoteReply];
  /**
   * Lists unsettled items: `ends` has the key suffixes, before `until`, of the items for which the
   * receiver may know a later version than the caller.
   */
  readonly open: readonly [
    SuffixRange,
    { readonly until: string; readonly ends: readonly string[] },
  ];
  /** Asks the receiver to learn every value that Paxos has chosen. */
  readonly settle: readonly [object, null];
  /** Asks the receiver to hand its data over to the caller and leave the global table. */
  readonly leave: readonly [object, Gossip];
}

export type ReplicaSchema = Pick<Table, 'partition' | 'sort' | 'local'> & {
  readonly view?: StreamView | undefined;
};

/** The calls about a table that need not be a member of a global table. */
export interface TableCalls {
  /** Returns the table's record and whether it has no items, or null if it does not exist. */
  readonly look: readonly [object, { readonly table: Table; readonly isEmpty: boolean } | null];
  /** Creates the table as a new member. */
  readonly create: readonly [
    { readonly keys: ReplicaSchema; readonly replication: Replication },
    null,
  ];
  /** For global tables of version 2017.11.29: makes the table with this id a member. */
  readonly join: readonly [{ readonly id: string; readonly replication: Replication }, null];
  /** Rolls back a `create`, or a `join` of the table with this id. */
  readonly withdraw: readonly [{ readonly member: Member; readonly id?: string | undefined }, null];
  /** For global tables of version 2017.11.29: runs an UpdateTable request. */
  readonly update: readonly [{ readonly request: Json }, null];
}

export interface Call {
  /** A key of `MemberCalls` or `TableCalls`. */
  readonly kind: string;
  /** The name of the table in the receiving region. */
  readonly table: string;
  /** The ids of the calling and the receiving member. */
  readonly from?: string;
  readonly to?: string;
  /** The request, whose type depends on the call. */
  readonly request: object;
}

export type Reply =
  | { readonly kind: 'answer'; readonly answer: unknown }
  /** The region has no such member, and never will again. */
  | { readonly kind: 'absent' }
  | { readonly kind: 'error'; readonly status: number; readonly body: Json };
