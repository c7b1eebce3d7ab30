/**
 * From the name of an operation and the body of a request to what is answered. What must hold: whatever
 * comes in, there is an answer, and an error of AWS's kind where it is none.
 */
import { isObject } from '../item/jsonTypes.ts';
import type { Caller, Context } from './context.ts';
import { ApiError, serialization } from './errors.ts';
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

/** Half of a pair is no character, and has no bytes to be stored as. */
const halves = /\\u[dD][89a-fA-F]/;

function checkText(key: string, value: unknown): unknown {
  const isWhole = key.isWellFormed() && (typeof value !== 'string' || value.isWellFormed());
  if (!isWhole) throw serialization('a string has half of a surrogate pair');
  return value;
}

export function read(body: string): Json {
  let json: unknown;
  try {
    json = JSON.parse(body, halves.test(body) ? checkText : undefined);
  } catch (error) {
    throw error instanceof ApiError ? error : serialization();
  }
  if (Array.isArray(json)) throw serialization('Start of list found where not expected');
  if (!isObject(json)) throw serialization();
  return json;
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
  return operations.get(operation)!(new Parameters(json), context, caller);
}
