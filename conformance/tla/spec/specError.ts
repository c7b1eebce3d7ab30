// An error in a spec or its cfg, or a construct that the toolkit cannot replay. The command line
// exits with code 2.
//
// Invariant: every error has a stable code, a location if one is known, and a hint (`next`) that
// tells the user what to do.

import { basename } from 'node:path';
import { shareClass } from '../../base/errors/sharedClass.ts';
import {
  exceptionSummary,
  exceptionMessage,
  type Diagnostic,
} from '../../base/errors/diagnostic.ts';
import type { TlcLocation } from '../tlc/result.ts';

export type SpecErrorCode =
  | 'no-spec'
  | 'parse'
  | 'config'
  | 'unknown-constant'
  | 'missing-constant'
  | 'unknown-operator'
  | 'unnamed-action'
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
  readonly diagnostic: Diagnostic;
  /** The definition that the cfg names and the spec lacks. */
  declare undefinedName?: string;

  /** `place` is a location, and may have the source line and other details of a diagnostic. */
  constructor(
    code: SpecErrorCode,
    message: string,
    next: string,
    place?: Partial<Diagnostic>,
    cause?: unknown,
  ) {
    const diagnostic = { ...place, severity: 'error', message, fix: next } as const;
    super(exceptionMessage(diagnostic), cause === undefined ? {} : { cause });
    const { file, line, column = 1 } = diagnostic;
    this.name = 'SpecError';
    this.code = code;
    this.next = next;
    this.location =
      file === undefined || line === undefined ? undefined : { file: basename(file), line, column };
    this.diagnostic = diagnostic;
  }

  /** The location and the problem, without the source line. */
  get summary(): string {
    return exceptionSummary(this.diagnostic);
  }
}
shareClass(SpecError, 'SpecError');
