import errors from './errors.cjs';

export enum Reason {
  Malformed = 'malformed',
  Used = 'used',
}

export function demand(condition: boolean, reason: Reason): void {
  if (!condition) throw new errors.Refusal(reason);
}
