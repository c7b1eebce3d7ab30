/**
 * Dispatches a DynamoDB API request to its operation: validates the input, authorizes the caller
 * and runs the handler.
 *
 * Invariant: every request gets either a response or an error in AWS's format.
 */
import { errorInRegion, responseInRegion } from './callerRegion.ts';
import type { Caller, Context } from './context.ts';
import type { Json } from './errors.ts';
import { refuseForeignArns } from './policy/foreignArns.ts';
import { checkInput } from './input/checkInput.ts';
import { operations, streamOperations } from './operations.ts';
import { Parameters } from './input/parameters.ts';
import { admit } from './policy/admit.ts';

const target = /^DynamoDB(Streams)?_20120810\.([A-Za-z]+)$/;

/**
 * Returns the operation named by an X-Amz-Target header, or undefined if there is no such
 * operation. Stream operations must use the DynamoDB Streams prefix, and all others must not.
 */
export function operationIn(header: string | readonly string[] | undefined): string | undefined {
  const [, streams, name = ''] = target.exec(String(header)) ?? [];
  const isThere = operations.has(name) && streamOperations.includes(name) === Boolean(streams);
  return isThere ? name : undefined;
}

export async function answer(
  operation: string,
  json: Json,
  context: Context,
  caller: Caller = { isSecure: false },
): Promise<Json> {
  checkInput(operation, json);
  const request = { caller, operation, json };
  refuseForeignArns(context, request);
  const admitting = admit(context, request);
  if (admitting !== undefined) await admitting;
  try {
    const response = await operations.get(operation)!(new Parameters(json), context, caller);
    return responseInRegion(operation, response, caller.region);
  } catch (error) {
    throw errorInRegion(error, caller.region);
  }
}
