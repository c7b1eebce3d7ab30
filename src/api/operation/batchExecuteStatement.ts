import { statementOf } from '../../item/partiql/statement.ts';
import type { Statement } from '../../item/partiql/statement.ts';
import { apiErrorOf } from '../apiErrorOf.ts';
import { wantedCapacity } from '../capacity/capacity.ts';
import type { Wanted } from '../capacity/capacity.ts';
import type { Context, Operation } from '../context.ts';
import { ApiError, reasonOf, validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { execute, oneItemIn, writeOf } from './statements.ts';
import { parametersIn, tellsFailedIn } from './statementParameters.ts';
import { beginning } from './statementToken.ts';
import type { Table } from '../table/table.ts';

interface Asked {
  readonly text: string;
  readonly parameters: readonly unknown[];
  readonly isConsistent: boolean;
  readonly returnsOldOnFailure: boolean;
}

const askedIn = (given: Parameters): Asked => ({
  text: given.neededText('Statement'),
  parameters: parametersIn(given),
  isConsistent: given.flag('ConsistentRead') ?? false,
  returnsOldOnFailure: tellsFailedIn(given),
});

/** Converts a statement's error to an API error. An unexpected error fails the whole request. */
const errorOf = (error: unknown): ApiError =>
  apiErrorOf(error, (unexpected) => {
    throw unexpected;
  });

function failed(error: ApiError, table?: string): Json {
  return { Error: reasonOf(error), ...(table !== undefined && { TableName: table }) };
}

/** A parsed statement with its table, or with the error from looking the table up. */
interface Found {
  readonly statement: Statement;
  readonly table: Table | ApiError;
}

/**
 * Stores a failed lookup, so that the request waits only once for a table that is being created or
 * whose metadata is unavailable.
 */
async function withTable({ tables }: Context, statement: Statement): Promise<Found> {
  return { statement, table: await tables.get(statement.table).catch(errorOf) };
}

async function run(
  context: Context,
  { statement, table }: Found,
  { isConsistent, returnsOldOnFailure }: Asked,
  capacityLevel: Wanted,
): Promise<Json> {
  if (table instanceof ApiError) throw table;
  if (statement.is === 'select') {
    if (statement.index !== undefined || oneItemIn(table, statement) === undefined)
      throw validation(
        'Select statements within BatchExecuteStatement must specify the primary key in the where clause.',
      );
  }
  const options = { isConsistent, returnsOldOnFailure, capacityLevel, limit: Infinity, ...beginning };
  return execute(context, statement, options);
}

/**
 * Returns undefined if the statement writes nothing. An invalid statement reports its error when it
 * runs.
 */
function keyWritten({ statement, table }: Found): string | undefined {
  if (table instanceof ApiError || statement.is === 'select') return undefined;
  try {
    return writeOf(table, statement).key;
  } catch (error) {
    errorOf(error);
    return undefined;
  }
}

/** The statements run concurrently, so two writes to one item would have no defined order. */
function refuseDuplicates(all: readonly (Found | ApiError)[]): void {
  const keys = all.flatMap((each) => (each instanceof ApiError ? [] : (keyWritten(each) ?? [])));
  if (new Set(keys).size < keys.length)
    throw validation('Provided list of item keys contains duplicates');
}

export const batchExecuteStatement: Operation = async (given, context) => {
  const asked = given.each('Statements').map(askedIn);
  const capacityLevel = wantedCapacity(given);
  const statements = asked.map(({ text, parameters }) => {
    try {
      return statementOf(text, parameters);
    } catch (error) {
      return errorOf(error);
    }
  });
  const kinds = statements.flatMap((each) => ('is' in each ? [each.is === 'select'] : []));
  if (new Set(kinds).size > 1)
    throw validation('A batch must consist of either read statements or write statements');
  const all = await Promise.all(
    statements.map(async (each) => ('is' in each ? withTable(context, each) : each)),
  );
  refuseDuplicates(all);
  const capacity: unknown[] = [];
  const responses = await Promise.all(
    all.map(async (found, i): Promise<Json> => {
      if (found instanceof ApiError) return failed(found);
      const { table } = found.statement;
      try {
        const { Items, ConsumedCapacity } = await run(context, found, asked[i]!, capacityLevel);
        capacity[i] = ConsumedCapacity;
        const [item] = Items as readonly Json[];
        return { TableName: table, ...(item && { Item: item }) };
      } catch (error) {
        return failed(errorOf(error), table);
      }
    }),
  );
  const used = capacity.filter((each) => each !== undefined);
  return { Responses: responses, ...(used.length > 0 && { ConsumedCapacity: used }) };
};
