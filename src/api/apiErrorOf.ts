/** From whatever went wrong to what a client is told. */
import { WrongShape } from '../item/jsonTypes.ts';
import { Refused } from '../item/refused.ts';
import { DiskFull, GroupGone, OutcomeUnknown, Unavailable } from '../services/requests/client.ts';
import {
  ApiError,
  diskFull,
  internal,
  notThere,
  serialization,
  unavailable,
  validation,
} from './errors.ts';

/** Every error as one that is told; `warn` is given those that should not be. */
export function apiErrorOf(error: unknown, warn: (error: unknown) => void): ApiError {
  if (error instanceof ApiError) return error;
  if (error instanceof Refused) return validation(error.message);
  if (error instanceof WrongShape) return serialization(error.message);
  // Its table was deleted a moment ago, by another endpoint.
  if (error instanceof GroupGone) return notThere();
  if (error instanceof DiskFull) return diskFull(error.message);
  if (error instanceof Unavailable) return unavailable();
  if (!(error instanceof OutcomeUnknown)) warn(error);
  // The cause does not describe the write, but an unexpected one is still logged.
  else if (error.cause !== undefined) apiErrorOf(error.cause, warn);
  return internal();
}
