import { projectItem } from '../../item/expressions/project.ts';
import { attributesToJson, parseAttributeMap } from '../../item/json.ts';
import { requestedCapacityDetail } from '../capacity/capacity.ts';
import type { Operation } from '../context.ts';
import {
  checkExpressions,
  readExpressions,
  readProjection,
} from '../input/expressionParameters.ts';
import { keyOf } from '../table/itemKeys.ts';
import type { Parameters } from '../input/parameters.ts';
import type { MemberRequest } from '../transaction/members.ts';
import { runReadTransaction } from '../transaction/readAll.ts';
import type { TransactionRead } from '../transaction/readAll.ts';

function parseGet(item: Parameters): MemberRequest<TransactionRead> {
  const input = item
    .nested('Get')!
    .pick(['TableName', 'Key', 'ProjectionExpression', 'ExpressionAttributeNames']);
  checkExpressions(input, ['ProjectionExpression']);
  const key = parseAttributeMap(input.requiredObject('Key'));
  const parsed = readExpressions(input);
  const paths = readProjection(input, parsed);
  parsed.expressions.finish();
  const project: TransactionRead['project'] = (found) => {
    const returnedItem = paths === undefined ? found : projectItem(found, paths);
    return returnedItem.size === 0 ? undefined : attributesToJson(returnedItem);
  };
  return {
    name: input.requiredText('TableName'),
    resolve: (table) => ({ key: keyOf(table, key).text, attributes: key, project }),
  };
}

export const transactGetItems: Operation = (input, context) =>
  runReadTransaction(
    context,
    input.nestedList('TransactItems').map(parseGet),
    requestedCapacityDetail(input),
  );
