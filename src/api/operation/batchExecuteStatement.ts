import { parseStatement } from '../../item/partiql/statement.ts';
import type { Statement } from '../../item/partiql/statement.ts';
import { apiErrorOf } from '../apiErrorOf.ts';
import { requestedCapacityDetail } from '../capacity/capacity.ts';
import type { CapacityDetail } from '../capacity/capacity.ts';
import type { Context, Operation } from '../context.ts';
import { ApiError, reasonOf, validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { executeParsedStatement, singleItemOf, planStatementWrite } from './statements.ts';
import { placeholderValues, wantsOldOnFailure } from './statementParameters.ts';
import { initialPosition } from './statementToken.ts';
import type { Table } from '../table/table.ts';

interface StatementRequest {
  readonly text: string;
  readonly parameters: readonly unknown[];
  readonly isConsistent: boolean;
  readonly returnsOldOnFailure: boolean;
}

const parseStatementRequest = (input: Parameters): StatementRequest => ({
  text: input.requiredText('Statement'),
  parameters: placeholderValues(input),
  isConsistent: input.flag('ConsistentRead') ?? false,
  returnsOldOnFailure: wantsOldOnFailure(input),
});

/** Converts a statement's error to an API error. An unexpected error fails the whole request. */
const toStatementError = (error: unknown): ApiError =>
  apiErrorOf(error, (unexpected) => {
    throw unexpected;
  });

function errorResponse(error: ApiError, table?: string): Json {
  return { Error: reasonOf(error), ...(table !== undefined && { TableName: table }) };
}

/** A parsed statement with its table, or with the error from looking the table up. */
interface ResolvedStatement {
  readonly statement: Statement;
  readonly table: Table | ApiError;
}

/**
 * Looks up the statement's table. A failure is returned instead of thrown, so that the request
 * waits only once for a table that is being created or whose metadata is unavailable.
 */
async function resolveTable({ tables }: Context, statement: Statement): Promise<ResolvedStatement> {
  return { statement, table: await tables.get(statement.table).catch(toStatementError) };
}

async function runStatement(
  context: Context,
  { statement, table }: ResolvedStatement,
  { isConsistent, returnsOldOnFailure }: StatementRequest,
  capacityLevel: CapacityDetail,
): Promise<Json> {
  if (table instanceof ApiError) throw table;
  if (statement.kind === 'select') {
    if (statement.index !== undefined || singleItemOf(table, statement) === undefined)
      throw validation(
        'Select statements within BatchExecuteStatement must specify the primary key in the where clause.',
      );
  }
  const options = {
    isConsistent,
    returnsOldOnFailure,
    capacityLevel,
    limit: Infinity,
    ...initialPosition,
  };
  return executeParsedStatement(context, statement, options);
}

/**
 * Returns undefined if the statement writes nothing. An invalid statement reports its error when it
 * runs.
 */
function writtenKey({ statement, table }: ResolvedStatement): string | undefined {
  if (table instanceof ApiError || statement.kind === 'select') return undefined;
  try {
    return planStatementWrite(table, statement).key;
  } catch (error) {
    toStatementError(error);
    return undefined;
  }
}

/** The statements run concurrently, so two writes to one item would have no defined order. */
function rejectDuplicates(resolvedStatements: readonly (ResolvedStatement | ApiError)[]): void {
  const keys = resolvedStatements.flatMap((each) =>
    each instanceof ApiError ? [] : (writtenKey(each) ?? []),
  );
  if (new Set(keys).size < keys.length)
    throw validation('Provided list of item keys contains duplicates');
}

export const batchExecuteStatement: Operation = async (input, context) => {
  const requests = input.nestedList('Statements').map(parseStatementRequest);
  const capacityLevel = requestedCapacityDetail(input);
  const statements = requests.map(({ text, parameters }) => {
    try {
      return parseStatement(text, parameters);
    } catch (error) {
      return toStatementError(error);
    }
  });
  // The list also has errors, which have no `kind`.
  const isReadFlags = statements.flatMap((each) =>
    'kind' in each ? [each.kind === 'select'] : [],
  );
  if (new Set(isReadFlags).size > 1)
    throw validation('A batch must consist of either read statements or write statements');
  const resolvedStatements = await Promise.all(
    statements.map(async (each) => ('kind' in each ? resolveTable(context, each) : each)),
  );
  rejectDuplicates(resolvedStatements);
  const capacity: unknown[] = [];
  const responses = await Promise.all(
    resolvedStatements.map(async (resolved, i): Promise<Json> => {
      if (resolved instanceof ApiError) return errorResponse(resolved);
      const { table } = resolved.statement;
      try {
        const { Items, ConsumedCapacity } = await runStatement(
          context,
          resolved,
          requests[i]!,
          capacityLevel,
        );
        capacity[i] = ConsumedCapacity;
        const [item] = Items as readonly Json[];
        return { TableName: table, ...(item && { Item: item }) };
      } catch (error) {
        return errorResponse(toStatementError(error), table);
      }
    }),
  );
  const consumedCapacities = capacity.filter((each) => each !== undefined);
  return {
    Responses: responses,
    ...(consumedCapacities.length > 0 && { ConsumedCapacity: consumedCapacities }),
  };
};
