/**
 * From the name of an operation and the body of a request to what is answered. What must hold: whatever
 * comes in, there is an answer, and an error of AWS's kind where it is none.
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

/** Its name; undefined: there is none of that name. Those of streams are of a service of their own. */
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
