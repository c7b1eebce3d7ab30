// What the engine does not do: it says so by name and place, and whoever asked turns to TLC.

import type { Span } from '../spec/syntax.ts';

export class Refused extends Error {
  override readonly name = 'Refused';

  constructor(
    readonly what: string,
    readonly span?: Span,
  ) {
    const place = span === undefined || span.line === 0 ? '' : ` (${span.module}.tla:${span.line})`;
    super(`the engine does not know ${what}${place}`);
  }
}

/** A value that is told may be a set of a million. */
const textMax = 400;

/** An expression that has no value: TLC stops there too, and explains it. */
export class NoValue extends Error {
  override readonly name = 'NoValue';

  constructor(what: string, place = '', o?: ErrorOptions) {
    super((what.length > textMax ? `${what.slice(0, textMax)}…` : what) + place, o);
  }
}

/** The condition of an `Assert` is false. */
export class AssertFailed extends NoValue {}

/** The expression may be defined, but the engine cannot compute it. */
export class NotComputable extends NoValue {}

/** A search that would take more time or memory than it was given. */
export class LimitReached extends Error {
  override readonly name = 'LimitReached';
}

/** Whoever asked turns to TLC. */
export const isForTlc = (error: unknown): boolean =>
  error instanceof Refused || error instanceof NoValue || error instanceof LimitReached;

/** Of an operator that calls itself without an end. */
export const isEndless = (error: unknown): boolean =>
  error instanceof RangeError && /call stack/i.test(error.message);
