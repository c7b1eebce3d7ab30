/**
 * The requests, called steps, that coordinators send to group leaders, and their answers. Steps of
 * many transactions are batched into one log entry.
 *
 * Invariant: Each step succeeds or fails independently of the others in its batch.
 */
import type { Indexing } from '../../item/indexes.ts';
import type { Decision, Entry, Stamp } from '../../protocol/transaction.ts';
import { fenceOf, inTable } from '../../storage/placement.ts';
import type { Toll } from '../admission/toll.ts';
import type { Copy, Voted } from '../global/copies.ts';
import type { Holder } from './guards.ts';

export const stepsMax = 256;

/** One item of a transaction, identified by its table's name and its key. */
export interface Part {
  readonly table: string;
  readonly key: string;
}

/** The part of a table's definition that a write to one item depends on. */
export interface Shape {
  readonly version: number;
  readonly indexing?: Indexing | undefined;
}

interface InTable {
  readonly key: string;
  readonly shape: Shape;
}

interface Prepare extends Holder, InTable {
  /** The capacity charge for this step. */
  readonly toll?: Toll | undefined;
  /** The change, encoded by src/item/change.ts. */
  readonly change: string;
  /** Whether the step only checks a condition and writes nothing. */
  readonly isCheck: boolean;
  /** Whether the vote should include the current item. */
  readonly tellsSeen: boolean;
}

/** The arguments of each kind of step. */
export interface Asks {
  readonly prepare: Prepare;
  readonly release: InTable & { readonly stamp: Stamp; readonly decision: Decision };
  readonly read: { readonly key: string; readonly toll?: Toll | undefined };
  readonly confirm: { readonly key: string; readonly position: number };
  readonly begin: Holder & Pick<Listed, 'digest' | 'parts'>;
  /** `isAgreed` says that every item voted yes. */
  readonly decide: Holder & { readonly isAgreed: boolean };
  readonly recover: Holder;
  readonly finish: Holder;
  readonly look: Pick<Holder, 'token'>;
  readonly forget: Pick<Holder, 'token'>;
  readonly advance: { readonly fromMs: number; readonly byMs: number };
  // The next four steps replicate global tables; see src/services/transactions/replicaSteps.ts.
  // `to` and `marks` name the table's replicas in other regions.
  readonly copy: InTable & { readonly to: string };
  readonly merge: InTable & { readonly copy: Copy; readonly marks: readonly string[] };
  readonly unmark: InTable & { readonly to: string; readonly sent: Pick<Copy, 'time' | 'region'> };
  readonly vote: InTable & {
    readonly ballot?: number | undefined;
    readonly proposal?: Copy | undefined;
  };
  /** A no-op that any group accepts. It occupies a slot, which the archive will later contain. */
  readonly mark: object;
}

export type Step = { [K in keyof Asks]: { readonly is: K } & Asks[K] }[keyof Asks];
export type StepOf<K extends Step['is']> = Extract<Step, { is: K }>;
export type ItemStep = Extract<Step, { key: string }>;
export type LedgerStep = Exclude<Step, ItemStep | StepOf<'mark'>>;

export interface Listed extends Entry, Holder {
  /**
   * The digest of the request. Undefined if the client sent no idempotency token, in which case the
   * entry is deleted when the transaction finishes.
   */
  readonly digest?: string | undefined;
  /** Empty once the transaction is done. */
  readonly parts: readonly Part[];
}

export interface Locked {
  readonly is: 'locked';
  readonly by: Holder;
}

/** The table's definition has changed since the step was built. */
interface Stale {
  readonly is: 'stale';
}

interface Unpaid {
  readonly is: 'throttled';
}

interface Done {
  readonly is: 'done';
}

export type Vote =
  /**
   * `bytes` is the larger of the item's sizes before and after the change. `seen` is the current
   * item.
   */
  | { readonly is: 'yes'; readonly bytes: number; readonly seen?: string | null }
  | { readonly is: 'failed'; readonly bytes: number; readonly seen?: string | null }
  | { readonly is: 'invalid'; readonly why: string }
  | { readonly is: 'late'; readonly stamp: Stamp }
  | Locked
  | Unpaid;

export interface Seen {
  readonly is: 'seen';
  readonly value: string | null;
  /** The position in the group's log at which the item was read. */
  readonly position: number;
}

interface Found {
  readonly is: 'found';
  readonly entry: Listed | null;
}

/** `over` means that the transaction has finished and its decision is no longer recorded. */
interface Ruling {
  readonly is: Decision | 'over';
}

export interface Answers {
  readonly prepare: Vote | Stale;
  readonly release: Done | Stale;
  readonly read: Seen | Locked | Unpaid;
  readonly confirm: Done | Locked | { readonly is: 'written' };
  /** `latest` is the latest timestamp that the ledger group has seen. */
  readonly begin: { readonly is: 'begun'; readonly latest: Stamp } | Found;
  readonly decide: Ruling;
  readonly recover: Ruling;
  readonly finish: Done;
  readonly look: Found;
  readonly forget: Done;
  readonly mark: { readonly is: 'marked'; readonly slot: number };
  readonly copy: { readonly is: 'copy'; readonly copy: Copy; readonly isMarked: boolean } | Stale;
  readonly merge: Done | Locked | Stale;
  readonly unmark: Done | Stale;
  readonly vote: Voted | Stale;
  readonly advance: { readonly is: 'time'; readonly nowMs: number };
}

export type Answer =
  | Answers[Step['is']]
  /** The log entry is full, so the step was not executed and must be resent. */
  | { readonly is: 'again' }
  /** Another group owns the key. `range` encodes the key range of the group that answered. */
  | { readonly is: 'moved'; readonly range: string }
  | { readonly is: 'broken'; readonly why: string };

/**
 * Steps are sent as a change to this key, which every group owns and which never has a value. A
 * node that predates transactions treats the change as a delete, which is harmless.
 */
export const stepsKey = fenceOf(inTable('', 'steps'));

/** Encodes a batch of steps, each of which is already JSON. */
export const stepsText = (steps: readonly string[]): string => `{"steps":[${steps.join()}]}`;

export const areSteps = (text: string): boolean => text.startsWith('{"steps"');
