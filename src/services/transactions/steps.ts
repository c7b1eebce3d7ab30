/**
 * The requests, called steps, that transaction coordinators send to group leaders, and their
 * answers. A step goes either to the group of an item, or to the ledger, the replicated table of
 * transaction states. Steps of many transactions are batched into one log entry.
 *
 * Steps and answers are sent as JSON, so a field can be renamed only through stepCodec.ts.
 *
 * Invariant: Each step succeeds or fails independently of the others in its batch.
 */
import type { Indexing } from '../../item/indexes.ts';
import type { Decision, Entry, Stamp } from '../../protocol/transaction.ts';
import { fenceOf, keyInTable } from '../../storage/placement.ts';
import type { CapacityCharge } from '../admission/capacityCharge.ts';
import type { ItemCopy, VoteReply } from '../global/copies.ts';
import type { Holder } from './guards.ts';

/** The most steps in one batch. */
export const stepsMax = 256;

/** One item of a transaction, identified by its table's name and its key. */
export interface TransactionPart {
  readonly table: string;
  readonly key: string;
}

/**
 * The part of a table's definition that a write to one item depends on: its version and its
 * indexes.
 */
export interface TableShape {
  readonly version: number;
  readonly indexing?: Indexing | undefined;
}

interface ItemTarget {
  readonly key: string;
  readonly shape: TableShape;
}

interface Prepare extends Holder, ItemTarget {
  readonly charge?: CapacityCharge | undefined;
  /** The change, encoded by src/item/change.ts. */
  readonly change: string;
  /** Whether the step only checks a condition and writes nothing. */
  readonly isCheck: boolean;
  /** Whether the vote includes the current item. */
  readonly returnsItem: boolean;
}

export interface StepArguments {
  /** Phase one of a write: evaluates the condition, stages the change and locks the item. */
  readonly prepare: Prepare;
  /** Phase two of a write: applies or discards the staged change, and unlocks the item. */
  readonly release: ItemTarget & { readonly stamp: Stamp; readonly decision: Decision };
  /** The first round of a read transaction. */
  readonly read: { readonly key: string; readonly charge?: CapacityCharge | undefined };
  /** The second round: checks that the item was not written after `position`. */
  readonly confirm: { readonly key: string; readonly position: number };
  /** Registers a transaction in the ledger, unless its token is already there. */
  readonly begin: Holder & Pick<LedgerEntry, 'digest' | 'parts'>;
  /** Records the decision in the ledger. `isAgreed` says that every item voted yes. */
  readonly decide: Holder & { readonly isAgreed: boolean };
  /** Returns the recorded decision, and cancels the transaction if there is none. */
  readonly recover: Holder;
  /** Records that all items have been released. */
  readonly finish: Holder;
  /** Reads the ledger entry of a token. */
  readonly look: Pick<Holder, 'token'>;
  /** Deletes the ledger entry of an expired token. */
  readonly forget: Pick<Holder, 'token'>;
  /** Advances the ledger's time by `byMs`, provided that it is still `fromMs`. */
  readonly advance: { readonly fromMs: number; readonly byMs: number };
  // The next four steps replicate global tables; see src/services/transactions/replicaSteps.ts.
  // `to` names the table's replica in another region, `marks` lists the replicas to which a merged
  // item must be forwarded, and `sent` is the version that has been delivered.
  readonly copy: ItemTarget & { readonly to: string };
  readonly merge: ItemTarget & { readonly copy: ItemCopy; readonly marks: readonly string[] };
  readonly unmark: ItemTarget & {
    readonly to: string;
    readonly sent: Pick<ItemCopy, 'time' | 'region'>;
  };
  readonly vote: ItemTarget & {
    readonly ballot?: number | undefined;
    readonly proposal?: ItemCopy | undefined;
  };
  /**
   * A no-op that any group accepts. It occupies a log slot, which the archive will later contain.
   * It is unrelated to `marks` and `unmark` above.
   */
  readonly mark: object;
}

export type Step = {
  [K in keyof StepArguments]: { readonly kind: K } & StepArguments[K];
}[keyof StepArguments];
export type StepOf<K extends Step['kind']> = Extract<Step, { kind: K }>;
export type ItemStep = Extract<Step, { key: string }>;
export type LedgerStep = Exclude<Step, ItemStep | StepOf<'mark'>>;

export interface LedgerEntry extends Entry, Holder {
  /**
   * The digest of the request. Undefined if the client sent no idempotency token, in which case the
   * entry is deleted when the transaction finishes.
   */
  readonly digest?: string | undefined;
  /** The transaction's items. Empty once the transaction is done. */
  readonly parts: readonly TransactionPart[];
}

/** The item is locked by the transaction `by`. */
export interface Locked {
  readonly kind: 'locked';
  readonly by: Holder;
}

/** The table's definition has changed since the step was built. */
interface Stale {
  readonly kind: 'stale';
}

interface Throttled {
  readonly kind: 'throttled';
}

interface Done {
  readonly kind: 'done';
}

export type Vote =
  /**
   * An item's answer to a prepare. `failed` means that the condition is false, `invalid` that the
   * update cannot be applied for the reason in `why`, and `late` that the transaction's timestamp
   * is older than the item's `stamp`. `bytes` is the larger of the item's sizes before and after
   * the change. `seen` is the current item.
   */
  | { readonly kind: 'yes'; readonly bytes: number; readonly seen?: string | null }
  | { readonly kind: 'failed'; readonly bytes: number; readonly seen?: string | null }
  | { readonly kind: 'invalid'; readonly why: string }
  | { readonly kind: 'late'; readonly stamp: Stamp }
  | Locked
  | Throttled;

/** A successful read. */
export interface ReadResult {
  readonly kind: 'seen';
  readonly value: string | null;
  /** The position in the group's log at which the item was read. */
  readonly position: number;
}

interface Found {
  readonly kind: 'found';
  readonly entry: LedgerEntry | null;
}

/** `over` means that the transaction has finished and its decision is no longer recorded. */
interface DecisionAnswer {
  readonly kind: Decision | 'over';
}

export interface Answers {
  readonly prepare: Vote | Stale;
  readonly release: Done | Stale;
  readonly read: ReadResult | Locked | Throttled;
  readonly confirm: Done | Locked | { readonly kind: 'written' };
  /** `latest` is the latest timestamp that the ledger group has seen. */
  readonly begin: { readonly kind: 'begun'; readonly latest: Stamp } | Found;
  readonly decide: DecisionAnswer;
  readonly recover: DecisionAnswer;
  readonly finish: Done;
  readonly look: Found;
  readonly forget: Done;
  readonly mark: { readonly kind: 'marked'; readonly slot: number };
  readonly copy:
    | { readonly kind: 'copy'; readonly copy: ItemCopy; readonly isMarked: boolean }
    | Stale;
  readonly merge: Done | Locked | Stale;
  readonly unmark: Done | Stale;
  readonly vote: VoteReply | Stale;
  readonly advance: { readonly kind: 'time'; readonly nowMs: number };
}

export type Answer =
  | Answers[Step['kind']]
  /** The log entry is full, so the step was not executed and must be resent. */
  | { readonly kind: 'again' }
  /** Another group owns the key. `range` encodes the key range of the group that answered. */
  | { readonly kind: 'moved'; readonly range: string }
  /** Executing the step threw an error, whose message is `why`. */
  | { readonly kind: 'broken'; readonly why: string };

/** Steps are sent as a change to this key, which every group owns and which never has a value. */
export const stepsKey = fenceOf(keyInTable('', 'steps'));
