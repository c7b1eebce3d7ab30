import { statementOf } from '../../item/partiql/statement.ts';
import { wantedCapacity } from '../capacity/capacity.ts';
import type { Operation } from '../context.ts';
import { execute } from './statements.ts';
import { parametersIn, tellsFailedIn } from './statementParameters.ts';
import { beginning, positionIn } from './statementToken.ts';

export const executeStatement: Operation = async (given, context) => {
  const text = given.neededText('Statement');
  const parameters = parametersIn(given);
  const isConsistent = given.flag('ConsistentRead') ?? false;
  const token = given.text('NextToken');
  const capacityLevel = wantedCapacity(given);
  const limit = given.whole('Limit') ?? Infinity;
  const returnsOldOnFailure = tellsFailedIn(given);
  const statement = statementOf(text, parameters);
  const position = token === undefined ? beginning : positionIn(token);
  return execute(context, statement, { isConsistent, limit, capacityLevel, returnsOldOnFailure, ...position });
};
