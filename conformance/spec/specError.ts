// An error in a spec or its cfg, or a construct that the toolkit cannot replay. The command line
// exits with code 2.
//
// Invariant: every error has a stable code, a location if one is known, and a hint (`next`) that
// tells the user what to do.

import type { TlcLocation } from '../tlc/result.ts';

export type SpecErrorCode =
  | 'no-spec'
  | 'parse'
  | 'config'
  | 'unknown-constant'
  | 'missing-constant'
  | 'unknown-operator'
  | 'unnamed-action'
  | 'state-dependent'
  | 'quotient'
  | 'hidden-states'
  | 'primed-constraint'
  | 'no-actions'
  | 'name-clash'
  | 'evaluation';

export class SpecError extends Error {
  readonly code: SpecErrorCode;
  readonly next: string;
  readonly location: TlcLocation | undefined;

  constructor(
    code: SpecErrorCode,
    message: string,
    next: string,
    location?: TlcLocation,
    cause?: unknown,
  ) {
    const prefix = location ? `${location.file}:${location.line}:${location.column}: ` : '';
    super(prefix + message, cause === undefined ? {} : { cause });
    this.name = 'SpecError';
    this.code = code;
    this.next = next;
    this.location = location;
  }
}
