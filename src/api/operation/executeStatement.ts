import { parseStatement } from '../../item/partiql/statement.ts';
import { requestedCapacityDetail } from '../capacity/capacity.ts';
import type { Operation } from '../context.ts';
import { executeParsedStatement } from './statements.ts';
import { placeholderValues, wantsOldOnFailure } from './statementParameters.ts';
import { initialPosition, decodeSelectToken } from './statementToken.ts';

export const executeStatement: Operation = async (input, context) => {
  const text = input.requiredText('Statement');
  const parameters = placeholderValues(input);
  const isConsistent = input.flag('ConsistentRead') ?? false;
  const token = input.text('NextToken');
  const capacityLevel = requestedCapacityDetail(input);
  const limit = input.integer('Limit') ?? Infinity;
  const returnsOldOnFailure = wantsOldOnFailure(input);
  const statement = parseStatement(text, parameters);
  const position = token === undefined ? initialPosition : decodeSelectToken(token);
  return executeParsedStatement(context, statement, {
    isConsistent,
    limit,
    capacityLevel,
    returnsOldOnFailure,
    ...position,
  });
};
