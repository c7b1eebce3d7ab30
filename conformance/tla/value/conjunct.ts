// A part of a spec's formula, as reports describe it. Values are TLA+ text.

export interface Conjunct {
  /** The conjunct's source text. */
  readonly text: string;
  readonly file: string;
  readonly line: number;
  readonly column: number;
  /** The values of its subexpressions, keyed by their text. */
  readonly values?: Readonly<Record<string, string>> | undefined;
  /** The values of the quantified variables for which it is false, outermost first. */
  readonly witnesses?: readonly { readonly name: string; readonly value: string }[] | undefined;
  /** For a false `\in` or `\subseteq`: the innermost part of the value that is out of range. */
  readonly outlier?: string | undefined;
}

/** A false conjunct, with what is needed to quote it. */
export interface QuotedConjunct extends Conjunct {
  readonly endLine: number;
  readonly endColumn: number;
  /** The text of `line`, with its tabs expanded. */
  readonly source: string;
  /** The definitions through which the conjunct is reached, outermost first. */
  readonly definitions: readonly string[];
  /** For a property of a PlusCal algorithm: the statements that may have made it false in the last step. */
  readonly assignments?: readonly Pick<Conjunct, 'text' | 'file' | 'line' | 'column'>[] | undefined;
  /** The innermost false conjunct, if this one is a guard that calls a definition. */
  readonly cause?: QuotedConjunct | undefined;
}

/** An entry of the log that a trace spec reads. */
export interface LogEntry {
  readonly file: string;
  /** Absent for an element of a JSON array. */
  readonly line?: number | undefined;
  /** The path of the entry's array, such as `run.events`, if that is inside a JSON object. */
  readonly array?: string | undefined;
  /** The entry's number in the file or that array, from 1. */
  readonly number: number;
  readonly text: string;
}

/** How many of the entries that a trace spec selects from its logs it has matched. */
export interface LogProgress {
  readonly matched: number;
  readonly lines: number;
  /** The invariant whose violation only says that the log has ended. */
  readonly endedBy?: string | undefined;
  /** Set if the cfg forbids deadlocks, and one after the last line was taken for the end of the log. */
  readonly endsInDeadlock?: boolean | undefined;
}

/** Why a trace spec cannot follow its log to the end. */
export interface LogRejection {
  /** The entry that no step matches. */
  readonly event: LogEntry;
  readonly lastMatched?: LogEntry | undefined;
  /** The state in which the spec comes closest to matching the entry. */
  readonly state: Readonly<Record<string, string>>;
  /** The guards that are false after the evaluation has got furthest. There are several if they tie. */
  readonly falseGuards: readonly QuotedConjunct[];
}
