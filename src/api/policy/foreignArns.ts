/**
 * Rejects ARNs of other accounts and regions.
 *
 * Invariant: such an ARN never resolves to the local table of the same name, because a program that
 * copies or deletes by ARN would then affect the wrong table.
 */
import { parse } from '../../item/partiql/syntax.ts';
import { Refused } from '../../item/refused.ts';
import type { Caller, Context } from '../context.ts';
import { ofOtherAccount, ofOtherRegion } from '../errors.ts';
import type { Json } from '../errors.ts';
import { inputs } from '../input/inputs.ts';
import type { Structure } from '../input/shape.ts';
import type { Request } from './admit.ts';
import { callerArn } from './conditions.ts';
import { account, describedRegion } from '../table/tableArn.ts';

const ofDynamo = /^arn:aws[a-z-]*:dynamodb:([a-z0-9-]+):(\d{12}):table\//;
/** Matches the names of parameters that identify a table or one of its resources. */
const naming = /(?:TableName|Arn)$/;

/** A statement that cannot be parsed is rejected later with its own syntax error. */
function tablesOf(statement: string): readonly string[] {
  try {
    return statement.includes('arn:') ? [parse(statement).raw.table] : [];
  } catch (error) {
    if (error instanceof Refused) return [];
    throw error;
  }
}

/** Yields every string in the request that may be a DynamoDB ARN. */
function* namesIn({ members }: Structure, json: Json): Generator<string> {
  for (const name in json) {
    const [given, shape] = [json[name], members.get(name)?.shape];
    if (shape === undefined || given === undefined || given === null) continue;
    if (typeof given === 'string') {
      if (name === 'Statement') yield* tablesOf(given);
      else if (given.startsWith('arn:') && naming.test(name)) yield given;
    } else if (name === 'RequestItems') yield* Object.keys(given);
    else if (shape.is === 'structure') yield* namesIn(shape, given as Json);
    else if (shape.is === 'list' && shape.of.is === 'structure')
      for (const each of given as readonly Json[]) yield* namesIn(shape.of, each);
  }
}

/** A client may sign for any region name, and then expects this region to have that name. */
const isHere = (region: string, { regions }: Context, caller: Caller): boolean =>
  [describedRegion, regions.own, caller.region].includes(region);

/** Throws `ApiError`. */
export function refuseForeignArns(context: Context, { caller, operation, json }: Request): void {
  const input = inputs.get(operation);
  for (const arn of input === undefined ? [] : namesIn(input, json)) {
    const [, region, owner] = ofDynamo.exec(arn) ?? [];
    if (region === undefined) continue;
    if (!isHere(region, context, caller)) throw ofOtherRegion(arn);
    if (owner === account) continue;
    const user = callerArn(caller) ?? 'anonymous';
    throw ofOtherAccount({ user, action: operation, resource: arn });
  }
}
