/** The request is invalid. The message is the one that AWS returns, without its prefix. */
export class ValidationError extends Error {
  override readonly name = 'ValidationError';
}

/** The key of a secondary index is an empty string or binary value. */
export class EmptyIndexKeyError extends ValidationError {}

export const invalidValues = (reason: string): ValidationError =>
  new ValidationError(`One or more parameter values were invalid: ${reason}`);
