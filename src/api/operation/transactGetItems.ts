import { projected } from '../../item/expressions/project.ts';
import { attributesJson, attributesOf } from '../../item/json.ts';
import { wantedCapacity } from '../capacity/capacity.ts';
import type { Operation } from '../context.ts';
import { checkExpressions, expressionsOf, pathsIn } from '../input/expressionParameters.ts';
import { keyOf } from '../table/itemKeys.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Asked } from '../transaction/members.ts';
import { readAll } from '../transaction/readAll.ts';
import type { Read } from '../transaction/readAll.ts';

function askedIn(item: Parameters): Asked<Read> {
  const given = item
    .inner('Get')!
    .only(['TableName', 'Key', 'ProjectionExpression', 'ExpressionAttributeNames']);
  checkExpressions(given, ['ProjectionExpression']);
  const key = attributesOf(given.neededObject('Key'));
  const all = expressionsOf(given);
  const paths = pathsIn(given, all);
  all.expressions.finish();
  const show: Read['show'] = (found) => {
    const shown = paths === undefined ? found : projected(found, paths);
    return shown.size === 0 ? undefined : attributesJson(shown);
  };
  return {
    name: given.neededText('TableName'),
    in: (table) => ({ key: keyOf(table, key).text, attributes: key, show }),
  };
}

export const transactGetItems: Operation = (given, context) =>
  readAll(context, given.each('TransactItems').map(askedIn), wantedCapacity(given));
