/** A recording as read: what a program says it did, each event with its place in the file. */
import type { TlaValue } from '../value/value.ts';
import type { PartChange } from './change.ts';

/** What an event says of one variable: its new value, or changes of its parts. */
export type RecordedChange =
  | { readonly kind: 'is'; readonly value: TlaValue }
  | { readonly kind: 'parts'; readonly parts: readonly PartChange[] };

export type Values = ReadonlyMap<string, TlaValue>;

/** One parsed event of a recording. */
export interface RecordedEvent {
  readonly file: string;
  /** The one-based line number, or the state number in an ITF trace. */
  readonly line: number;
  readonly clock: number;
  /** Clock values received since the previous event of this process. */
  readonly heard?: readonly number[];
  /** The latest clock value received from each named process. */
  readonly heardFrom?: Readonly<Record<string, number>>;
  /** The clock advanced by more than one without a recorded message. */
  readonly jumped?: boolean;
  /** Start and end on a clock shared by all processes. If absent, file order applies. */
  readonly span?: { readonly begin: number; readonly end: number };
  /** Events with spans follow file order only within the same lane. */
  readonly lane?: number;
  readonly process: string;
  /** The actions, in order. An empty list matches any action or a stuttering step. */
  readonly actions: readonly string[];
  /** One set of arguments shared by all actions, or one set per action. */
  readonly args: readonly Values[];
  /** Arguments that the action does not take are ignored: Quint reports every pick of a step. */
  readonly hasSpareArgs?: boolean;
  /** Undefined if the event does not constrain the variables. */
  readonly changed: ReadonlyMap<string, RecordedChange> | undefined;
  readonly partial: boolean;
}

/** What the variables were at the start, and where that stands. */
export interface RecordedStart {
  readonly file: string;
  readonly line: number;
  readonly values: Values;
  /** The values are trusted instead of being checked against the spec's initial predicate. */
  readonly isSnapshot?: boolean;
}

export interface Recording {
  readonly file: string;
  readonly process: string;
  readonly run: string | undefined;
  /** What the spec's constants are in this run, where its cfg does not say. */
  readonly constants: Values;
  readonly start: RecordedStart | undefined;
  readonly events: readonly RecordedEvent[];
  /** What a reader should know: a torn last line, a recorder that stopped. */
  readonly notes: readonly string[];
  /** Why the run is not shown to be right even where all of its events are. */
  readonly doubts?: readonly string[];
}
