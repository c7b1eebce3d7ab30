import { exceptionMessage, type Diagnostic } from './diagnostic.ts';
import { shareClass } from './sharedClass.ts';

/**
 * An error in the user's input, such as an invalid config or manifest, a spec that does not parse,
 * or a binding that does not match its spec. The command line exits with code 2. `next` tells the
 * user what to do.
 */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly code: string;
  readonly next: string;
  /** The place of the mistake, if it is in a spec or a cfg. */
  declare readonly diagnostic?: Diagnostic | undefined;

  constructor(code: string, message: string, next: string, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause });
    this.code = code;
    this.next = next;
  }
}

shareClass(UsageError, 'UsageError');

/** An error at a place in a spec or a cfg. */
export function diagnosedError(code: string, diagnostic: Diagnostic & { fix: string }): UsageError {
  const error = new UsageError(code, exceptionMessage(diagnostic), diagnostic.fix);
  return Object.assign(error, { diagnostic });
}
