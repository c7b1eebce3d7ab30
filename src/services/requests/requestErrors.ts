/** The errors of requests that the region did not serve. */
import type { Response } from './requestCodec.ts';

/** A write got no definite response. It may have been applied, or may be applied later. */
export class OutcomeUnknown extends Error {
  override readonly name = 'OutcomeUnknown';
}

/** The retry of a write was rejected, which says nothing about its earlier attempts. */
export class RetryRejected extends OutcomeUnknown {
  readonly rejection: Response['status'];

  constructor(message: string, rejection: Response['status']) {
    super(message);
    this.rejection = rejection;
  }
}

/** The operation could not be served in time. It had no effect and is safe to retry. */
export class Unavailable extends Error {
  override readonly name: string = 'Unavailable';
}

/** A write was rejected because disks are full. It had no effect, and can succeed once space is freed. */
export class DiskFull extends Unavailable {
  constructor(reason: string) {
    super(`The partition rejects writes: ${reason}`);
  }
}

/** The group no longer exists, because its table was deleted. The operation had no effect. */
export class GroupGone extends Unavailable {
  override readonly name = 'GroupGone';
}

/** The region's name or group count differs from the client's. The operation had no effect. */
export class WrongRegion extends Unavailable {
  override readonly name = 'WrongRegion';
}

/**
 * Whether an error means that the region gave no result, whether or not the operation took effect.
 */
export const isUnanswered = (error: unknown): boolean =>
  error instanceof Unavailable || error instanceof OutcomeUnknown;
