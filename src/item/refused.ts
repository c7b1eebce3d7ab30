/** The request is invalid. The message is the one that AWS returns, without its prefix. */
export class Refused extends Error {
  override readonly name = 'ValidationError';
}

export const invalidValues = (why: string): Refused =>
  new Refused(`One or more parameter values were invalid: ${why}`);
