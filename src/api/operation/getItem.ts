import { projectItem } from '../../item/expressions/project.ts';
import { attributesToJson, parseAttributeMap } from '../../item/json.ts';
import { attributesBytes } from '../../item/size.ts';
import { decodeStoredItem } from '../../item/storedText.ts';
import { readUnits } from '../../item/capacityUnits.ts';
import { consumedCapacity, requestedCapacityDetail } from '../capacity/capacity.ts';
import type { Operation } from '../context.ts';
import {
  checkExpressions,
  readExpressions,
  readProjection,
} from '../input/expressionParameters.ts';
import { isStrong } from '../table/replication.ts';
import { learnItem } from '../global/strong.ts';
import { keyOf } from '../table/itemKeys.ts';
import { Meter } from '../capacity/metering.ts';

export const getItem: Operation = async (input, context) => {
  const name = input.requiredText('TableName');
  const json = input.requiredObject('Key');
  const isConsistent = input.flag('ConsistentRead') ?? false;
  const capacityLevel = requestedCapacityDetail(input);
  checkExpressions(input, ['ProjectionExpression']);
  const key = parseAttributeMap(json);
  const parsed = readExpressions(input);
  const paths = readProjection(input, parsed);
  parsed.expressions.finish();
  const table = await context.tables.get(name);
  const storedKey = keyOf(table, key).text;
  // In a strongly consistent global table, first learn the latest value from the other regions.
  if (isConsistent && isStrong(table)) await learnItem(context, table, storedKey);
  const group = context.items.groupOf(storedKey);
  const request = { group, units: readUnits(0, isConsistent) };
  const meter = new Meter(context, { table, kind: 'read', key });
  const stored = await meter.pay(request, (charge) =>
    context.items.get(storedKey, !isConsistent, group, charge),
  );
  const item = stored === null ? undefined : decodeStoredItem(stored);
  const bytes = item === undefined ? 0 : attributesBytes(item);
  const units = readUnits(bytes, isConsistent);
  if (units > request.units) await meter.settle(units);
  meter.completeRequest(request, units);
  const returnedItem = item && paths ? projectItem(item, paths) : item;
  return {
    ...(returnedItem && { Item: attributesToJson(returnedItem) }),
    ...consumedCapacity(capacityLevel, name, units),
  };
};
