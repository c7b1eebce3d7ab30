// The package's declarations reach this type, and must not reach those of the compiler.

/** A choice of the loader that the project's own build may not share. */
export interface BuildAssumption {
  readonly file: string;
  /** A sentence whose subject, the file, is left out. */
  readonly predicate: string;
  readonly next: string;
}
