/**
 * ARNs of other accounts and regions. What must hold: none of them is taken for the table of that name here,
 * since a program that copies or deletes by ARNs would meet the wrong one.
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
/** Of parameters that name a table, or what belongs to one. */
const naming = /(?:TableName|Arn)$/;

/** A statement that cannot be read is refused by its own reason. */
function tablesOf(statement: string): readonly string[] {
  try {
    return statement.includes('arn:') ? [parse(statement).raw.table] : [];
  } catch (error) {
    if (error instanceof Refused) return [];
    throw error;
  }
}

/** All that may be such an ARN. */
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

/** A client may sign for a region of any name, and takes this one to be called so. */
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
