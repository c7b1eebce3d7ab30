/** The types that the review of a history shares with its parts. */
import type { Gap } from '../../../base/verdict/findings.ts';
import type { Columns } from '../columns.ts';
import type { Consistency } from '../consistency.ts';
import type { HistoryFindings } from '../evidence.ts';
import type { CheckOptions, HistoryResult } from '../linearizability.ts';
import type { CompiledModel } from '../model.ts';

/** One history, read in one way, and what it is checked against. */
export interface Check {
  readonly columns: Columns;
  readonly model: CompiledModel;
  readonly consistency: Consistency;
}

/** Another way to read a history than the one that was checked. */
export interface Reading {
  /** The gap to report if the verdicts differ. */
  readonly id: Gap['id'];
  readonly name: string;
  /** What in the history allows this reading. */
  readonly evidence: string;
  /** Complete "the history passes", as `with order=lines` does. */
  readonly chosen: string;
  readonly other: string;
  readonly next: string;
  /** Undefined if the history allows the reading, but cannot be checked in that way. */
  readonly check: Check | undefined;
}

export interface SearchRequest {
  readonly check: Check;
  /** Whether the result may be shown. Otherwise only its verdict matters. */
  readonly isShown: boolean;
  /** Replaces the limits of the run. */
  readonly limits?: Pick<CheckOptions, 'limitMs' | 'maxSteps'>;
}

export type Searched = HistoryFindings &
  Pick<HistoryResult, 'verdict' | 'reason' | 'key'> &
  Partial<Pick<HistoryResult, 'steps'>>;

/**
 * Work that needs searches. It yields each request, and is resumed with the result or with the
 * error. So the library can search synchronously, while the command loads its checkers on demand.
 */
export type Searching<Result, Value> = Generator<SearchRequest, Value, Result>;
