/** Where text of a checked module is in the file that the user wrote. Pages use this too. */

/** Lines and columns start at 1, and the end is inclusive. */
export interface Origin {
  readonly line: number;
  readonly column: number;
  readonly endLine: number;
  readonly endColumn: number;
  /**
   * - `expression`: the translation of an expression of the algorithm.
   * - `statement`: that of a whole statement, declaration, label, procedure or process.
   * - `part`: a piece of what one name became, such as the `self` of `x[self]`.
   * - `generated`: text that the translator added, such as `pc' = "Done"`. The origin is then the
   *   statement or label for which it did so, or else the start of the algorithm.
   * - `moved`: plain TLA+ that is checked at another place: below a translation that is not in the
   *   file, converted from Unicode, or taken out of another module's file.
   */
  readonly kind: 'expression' | 'statement' | 'part' | 'generated' | 'moved';
  /** For an expression in the body of a macro: the line of the call that supplied its arguments. */
  readonly callLine?: number;
  /** For a module without a file of its own: the module in whose file it is. */
  readonly module?: string;
}

export const isInAlgorithm = (origin: Origin | undefined): origin is Origin =>
  origin !== undefined && origin.kind !== 'moved';

/** Whether the text at the origin says the same as its translation, and can be quoted instead. */
export const isQuotable = (origin: Origin | undefined): origin is Origin =>
  origin?.kind === 'expression' || origin?.kind === 'statement';

interface Located extends Omit<Origin, 'kind' | 'callLine'> {
  readonly module: string;
  readonly origin?: Origin | undefined;
}

/** The place of a span in the user's file. Whatever is shown to a user must use this. */
export function writtenSpan(span: Located): Omit<Located, 'origin'> {
  const { line, column, endLine, endColumn } = span.origin ?? span;
  return { module: span.origin?.module ?? span.module, line, column, endLine, endColumn };
}

/** The span with the user's spelling of plain TLA+. A translation or a rewritten span has none. */
export const spelledSpan = <S extends Located>(span: S): S | Omit<Located, 'origin'> =>
  span.origin?.kind === 'moved' && !('parts' in span) ? writtenSpan(span) : span;

/** The span whose text a report quotes for this one. */
export const quotedSpan = <S extends Located>(span: S): S | Omit<Located, 'origin'> =>
  isQuotable(span.origin) ? writtenSpan(span) : spelledSpan(span);

/** For example, `Lock.tla:12`. */
export const lineText = (span: Located): string =>
  `${writtenSpan(span).module}.tla:${writtenSpan(span).line}`;

/** For example, `Lock.tla:12:5`. */
export const positionText = (span: Located): string =>
  `${lineText(span)}:${writtenSpan(span).column}`;
