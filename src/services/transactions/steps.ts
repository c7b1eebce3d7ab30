/**
 * What coordinators ask of the leaders of groups, and what they are answered. Steps of many transactions
 * travel together, and become one entry of the log. What must hold: a step is taken or refused by itself,
 * whatever becomes of those beside it.
 */
import type { Indexing } from '../../item/indexes.ts';
import type { Decision, Entry, Stamp } from '../../protocol/transaction.ts';
import { fenceOf, inTable } from '../../storage/placement.ts';
import type { Toll } from '../admission/toll.ts';
import type { Copy, Voted } from '../global/copies.ts';
import type { Holder } from './guards.ts';

export const stepsMax = 256;

/** An item of a transaction: the name of its table, and its key. */
export interface Part {
  readonly table: string;
  readonly key: string;
}

/** Of a table, as far as a write of one item follows it. */
export interface Shape {
  readonly version: number;
  readonly indexing?: Indexing | undefined;
}

interface InTable {
  readonly key: string;
  readonly shape: Shape;
}

interface Prepare extends Holder, InTable {
  readonly toll?: Toll | undefined;
  /** A text of src/item/change.ts. */
  readonly change: string;
  /** Its condition alone counts. */
  readonly isCheck: boolean;
  readonly tellsSeen: boolean;
}

/** What each kind of step brings. */
export interface Asks {
  readonly prepare: Prepare;
  readonly release: InTable & { readonly stamp: Stamp; readonly decision: Decision };
  readonly read: { readonly key: string; readonly toll?: Toll | undefined };
  readonly confirm: { readonly key: string; readonly position: number };
  readonly begin: Holder & Pick<Listed, 'digest' | 'parts'>;
  readonly decide: Holder & { readonly isAgreed: boolean };
  readonly recover: Holder;
  readonly finish: Holder;
  readonly look: Pick<Holder, 'token'>;
  readonly forget: Pick<Holder, 'token'>;
  readonly advance: { readonly fromMs: number; readonly byMs: number };
  // Of global tables: see replicaSteps.ts. `to` and `marks` name other replicas.
  readonly copy: InTable & { readonly to: string };
  readonly merge: InTable & { readonly copy: Copy; readonly marks: readonly string[] };
  readonly unmark: InTable & { readonly to: string; readonly sent: Pick<Copy, 'time' | 'region'> };
  readonly vote: InTable & {
    readonly ballot?: number | undefined;
    readonly proposal?: Copy | undefined;
  };
  /** An entry that changes nothing, of any group: the archive will have its slot. */
  readonly mark: object;
}

export type Step = { [K in keyof Asks]: { readonly is: K } & Asks[K] }[keyof Asks];
export type StepOf<K extends Step['is']> = Extract<Step, { is: K }>;
export type ItemStep = Extract<Step, { key: string }>;
export type LedgerStep = Exclude<Step, ItemStep | StepOf<'mark'>>;

export interface Listed extends Entry, Holder {
  /** Of the request; undefined: its client gave no token, and nothing is kept once it has ended. */
  readonly digest?: string | undefined;
  /** None once it is done. */
  readonly parts: readonly Part[];
}

export interface Locked {
  readonly is: 'locked';
  readonly by: Holder;
}

/** The table has changed since the step was made. */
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
  /** `bytes`: of the item before or after, whichever is larger. */
  | { readonly is: 'yes'; readonly bytes: number; readonly seen?: string | null }
  | { readonly is: 'failed'; readonly bytes: number; readonly seen?: string | null }
  | { readonly is: 'invalid'; readonly why: string }
  | { readonly is: 'late'; readonly stamp: Stamp }
  | Locked
  | Unpaid;

export interface Seen {
  readonly is: 'seen';
  readonly value: string | null;
  /** Of the group's log. */
  readonly position: number;
}

interface Found {
  readonly is: 'found';
  readonly entry: Listed | null;
}

/** `over`: it has ended, and nothing tells any more how. */
interface Ruling {
  readonly is: Decision | 'over';
}

export interface Answers {
  readonly prepare: Vote | Stale;
  readonly release: Done | Stale;
  readonly read: Seen | Locked | Unpaid;
  readonly confirm: Done | Locked | { readonly is: 'written' };
  /** `latest`: of all stamps that the ledger's group has seen. */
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
  /** The entry is full: the step was not taken. */
  | { readonly is: 'again' }
  /** Another group has its key; `range`: what this one says of itself. */
  | { readonly is: 'moved'; readonly range: string }
  | { readonly is: 'broken'; readonly why: string };

/**
 * Steps are sent as a change of this key, which every group has and nothing stands under. A node that knows
 * no transactions takes that for a deletion, and so does no harm.
 */
export const stepsKey = fenceOf(inTable('', 'steps'));

/** `steps`: each as JSON. */
export const stepsText = (steps: readonly string[]): string => `{"steps":[${steps.join()}]}`;

export const areSteps = (text: string): boolean => text.startsWith('{"steps"');
