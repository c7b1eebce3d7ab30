import { projected } from '../../item/expressions/project.ts';
import { attributesJson, attributesOf } from '../../item/json.ts';
import { attributesBytes } from '../../item/size.ts';
import { readStored } from '../../item/storedText.ts';
import { consumed, readUnits, wantedCapacity } from '../capacity/capacity.ts';
import type { Operation } from '../context.ts';
import { checkExpressions, expressionsOf, pathsIn } from '../input/expressionParameters.ts';
import { isStrong } from '../table/replication.ts';
import { learnItem } from '../global/strong.ts';
import { keyOf } from '../table/itemKeys.ts';
import { Meter } from '../capacity/metering.ts';

export const getItem: Operation = async (given, context) => {
  const name = given.neededText('TableName');
  const json = given.neededObject('Key');
  const isConsistent = given.flag('ConsistentRead') ?? false;
  const capacityLevel = wantedCapacity(given);
  checkExpressions(given, ['ProjectionExpression']);
  const key = attributesOf(json);
  const all = expressionsOf(given);
  const paths = pathsIn(given, all);
  all.expressions.finish();
  const table = await context.tables.get(name);
  const place = keyOf(table, key).text;
  if (isConsistent && isStrong(table)) await learnItem(context, table, place);
  const group = context.items.groupOf(place);
  const least = readUnits(0, isConsistent);
  const meter = new Meter(context, { table, kind: 'read', key });
  const stored = await meter.pay({ group, units: least }, (toll) =>
    context.items.get(place, !isConsistent, group, toll),
  );
  const item = stored === null ? undefined : readStored(stored);
  const bytes = item === undefined ? 0 : attributesBytes(item);
  const units = readUnits(bytes, isConsistent);
  meter.owe(group, units - least);
  const shown = item && paths ? projected(item, paths) : item;
  return {
    ...(shown && { Item: attributesJson(shown) }),
    ...consumed(capacityLevel, name, units),
  };
};
