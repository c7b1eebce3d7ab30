/**
 * Dispatches a DynamoDB API request to its operation: validates the input, authorizes the caller
 * and runs the handler.
 *
 * Invariant: every request gets either a response or an error in AWS's format.
 */
import { errorInRegion, responseInRegion } from './callerRegion.ts';
import type { Caller, Context } from './context.ts';
import type { Json } from './errors.ts';
import { rejectForeignArns } from './policy/foreignArns.ts';
import { checkInput } from './input/checkInput.ts';
import { operations, streamOperations } from './operations.ts';
import { Parameters } from './input/parameters.ts';
import { enforceAccess } from './policy/accessControl.ts';

const targetPattern = /^DynamoDB(Streams)?_20120810\.([A-Za-z]+)$/;

/**
 * Returns the operation named by an X-Amz-Target header, or undefined if there is no such
 * operation. Stream operations must use the DynamoDB Streams prefix, and all others must not.
 */
export function parseOperationName(
  header: string | readonly string[] | undefined,
): string | undefined {
  const [, streamsPrefix, name = ''] = targetPattern.exec(String(header)) ?? [];
  const exists = operations.has(name) && streamOperations.includes(name) === Boolean(streamsPrefix);
  return exists ? name : undefined;
}

export async function dispatchRequest(
  operation: string,
  json: Json,
  context: Context,
  caller: Caller = { isSecure: false },
): Promise<Json> {
  checkInput(operation, json);
  const request = { caller, operation, json };
  rejectForeignArns(context, request);
  const authorization = enforceAccess(context, request);
  if (authorization !== undefined) await authorization;
  try {
    const response = await operations.get(operation)!(new Parameters(json), context, caller);
    return responseInRegion(operation, response, caller.region);
  } catch (error) {
    throw errorInRegion(error, caller.region);
  }
}
