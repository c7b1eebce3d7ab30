/** What regions ask of one another, and what they are answered: see answers.ts. */
import type { Copy, Voted } from '../../services/global/copies.ts';
import type { VoteAsked } from '../../services/global/proposer.ts';
import type { StreamView } from '../../item/streamRecord.ts';
import type { Json } from '../errors.ts';
import type { Member, Replication, Table } from '../table/table.ts';

/** `end`: of the item's key, what is the same in all regions. */
export interface Sent {
  readonly end: string;
  readonly copy: Copy;
}

/** Ends of keys: from one on, and before the other. */
export interface Stretch {
  readonly from: string;
  readonly until: string;
}

export type News = Pick<Replication, 'members' | 'settings'>;

/** From one member of a global table to another: by their names, what is asked and what is answered. */
export interface MemberCalls {
  /** `hasFilled`: the other has been sent every item. */
  readonly greet: readonly [News & { readonly hasFilled: boolean }, News];
  /** Answered by whether each is taken: one that a transaction has locked is not. */
  readonly merge: readonly [{ readonly copies: readonly Sent[] }, readonly boolean[]];
  /** `digests`: where the checksums differ, those of the items before `until`, by their ends. */
  readonly compare: readonly [
    Stretch & { readonly checksum: string },
    { readonly until: string; readonly digests?: readonly (readonly [string, string])[] },
  ];
  /** Answered by the other's copy; null: that is on its way anyway. */
  readonly mend: readonly [Sent, Copy | null];
  readonly vote: readonly [VoteAsked & { readonly end: string }, Voted];
  /** The items before `until` of which the other may know a later version than who asks. */
  readonly open: readonly [Stretch, { readonly until: string; readonly ends: readonly string[] }];
  /** The other is to learn all that has been chosen. */
  readonly settle: readonly [object, null];
  /** The other is to hand over what it has, and go. */
  readonly leave: readonly [object, News];
}

export type Keys = Pick<Table, 'partition' | 'sort' | 'local'> & {
  readonly view?: StreamView | undefined;
};

/** About a table that need not be a member. */
export interface TableCalls {
  readonly look: readonly [object, { readonly table: Table; readonly isEmpty: boolean } | null];
  readonly create: readonly [{ readonly keys: Keys; readonly replication: Replication }, null];
  /** Of version 2017.11.29: the table with this id is a member from now on. */
  readonly join: readonly [{ readonly id: string; readonly replication: Replication }, null];
  /** Takes back a `create`, or a `join` of the table with this id. */
  readonly withdraw: readonly [{ readonly member: Member; readonly id?: string | undefined }, null];
  /** Of version 2017.11.29: a request of UpdateTable. */
  readonly update: readonly [{ readonly request: Json }, null];
}

export interface Call {
  readonly is: string;
  /** Its name in the region that is called. */
  readonly table: string;
  /** The ids of members. */
  readonly from?: string;
  readonly to?: string;
  readonly asked: object;
}

export type Reply =
  | { readonly is: 'answer'; readonly answer: unknown }
  /** The region has no such member, and will never have it again. */
  | { readonly is: 'absent' }
  | { readonly is: 'error'; readonly status: number; readonly body: Json };
