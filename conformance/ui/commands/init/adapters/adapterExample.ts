/**
 * The files that `bisim init --language` writes for one language, in addition to the example's
 * spec: the code under test, and an adapter, which is a program that performs spec actions on that
 * code at Bisim's request.
 */
export interface AdapterExample {
  /** The argument of `--exec`, run from the project's directory. */
  readonly command: string;
  readonly files: Readonly<Record<string, string>>;
  /** Files that are written only if the project has none of that name. */
  readonly filesIfAbsent?: Readonly<Record<string, string>>;
}
