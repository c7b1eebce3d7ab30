// An error in the environment rather than in the spec or the code: no Java, no jar, no network or a
// full disk. The command line exits with code 3.
//
// Invariant: every such error has a code that callers can switch on, and tells the user what to do.
import { shareClass } from './sharedClass.ts';

export type EnvironmentErrorCode =
  | 'no-java'
  | 'java-too-old'
  | 'no-jar'
  | 'no-solver'
  | 'wrong-hash'
  | 'download'
  | 'interrupted'
  | 'disk'
  | 'database'
  | 'tlc-start';

export class EnvironmentError extends Error {
  readonly code: EnvironmentErrorCode;
  /** What the user can do about it, as a sentence or a list of lines. */
  readonly next: string;

  constructor(code: EnvironmentErrorCode, message: string, next: string, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause });
    this.name = 'EnvironmentError';
    this.code = code;
    this.next = next;
  }
}

shareClass(EnvironmentError, 'EnvironmentError');
