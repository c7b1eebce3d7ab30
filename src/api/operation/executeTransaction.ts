import { holds } from '../../item/expressions/evaluate.ts';
import { attributesJson } from '../../item/json.ts';
import { statementOf } from '../../item/partiql/statement.ts';
import type { Statement } from '../../item/partiql/statement.ts';
import { Refused } from '../../item/refused.ts';
import { wantedCapacity } from '../capacity/capacity.ts';
import type { Operation } from '../context.ts';
import { validation } from '../errors.ts';
import { keyOf } from '../table/itemKeys.ts';
import type { Parameters } from '../input/parameters.ts';
import { parametersIn, tellsFailedIn } from './statementParameters.ts';
import { selectedJson } from './selectStatement.ts';
import type { Select } from './selectStatement.ts';
import { oneItemIn, writeOf } from './statements.ts';
import type { Table } from '../table/table.ts';
import type { Asked } from '../transaction/members.ts';
import { readAll } from '../transaction/readAll.ts';
import type { Read } from '../transaction/readAll.ts';
import { writeAll } from '../transaction/writeAll.ts';
import type { Write } from '../transaction/writeAll.ts';

function statementIn(given: Parameters, at: number): Statement {
  try {
    const statement = statementOf(given.neededText('Statement'), parametersIn(given));
    if ('returned' in statement && statement.returned !== undefined)
      throw new Refused('RETURNING clause is not supported in ExecuteTransaction.');
    if (statement.is === 'select' && statement.index !== undefined)
      throw new Refused('Reads on indices are not supported within transactions.');
    return statement;
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    throw validation(`Validation failed in TransactStatements[${at}]: ${error.message}`);
  }
}

const isRead = (statement: Statement): statement is Select =>
  statement.is === 'select' && !statement.isCheck;

function readOf(table: Table, statement: Select): Read {
  const { values, paths } = statement;
  const one = oneItemIn(table, statement);
  if (one === undefined)
    throw validation(
      'Select statements within ExecuteTransaction must specify the primary key in the where clause.',
    );
  const show: Read['show'] = (item) => {
    if (!one.others.every((condition) => holds(condition, { item, values }))) return undefined;
    return paths === undefined ? attributesJson(item) : selectedJson(item, paths);
  };
  return { key: keyOf(table, one.key).text, attributes: one.key, show };
}

function askedWrite(statement: Statement, returnsOldOnFailure: boolean): Asked<Write> {
  const [isCheck, isInsert] = [statement.is === 'select', statement.is === 'insert'];
  return {
    name: statement.table,
    in: (table) => ({ ...writeOf(table, statement), isCheck, isInsert, returnsOldOnFailure }),
  };
}

export const executeTransaction: Operation = async (given, context) => {
  const each = given.each('TransactStatements');
  const statements = each.map(statementIn);
  if (statements.every(isRead)) {
    const reads = statements.map((one): Asked<Read> => ({
      name: one.table,
      in: (table) => readOf(table, one),
    }));
    return readAll(context, reads, wantedCapacity(given));
  }
  if (statements.some(isRead))
    throw validation(
      'ExecuteTransaction API does not support both read and write operations in the same request.',
    );
  const writes = statements.map((one, i) => askedWrite(one, tellsFailedIn(each[i]!)));
  return { Responses: [], ...(await writeAll(context, writes, given)) };
};
