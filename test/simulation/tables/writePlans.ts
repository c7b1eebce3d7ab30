/** Plans the requests of the operations that write, apart from PartiQL's. */
import { fieldsIn } from './generator.ts';
import type { Flags, Generator, Key } from './generator.ts';
import { jsonItemText, sum, TableName, toJson, fromJson } from './items.ts';
import type { Json } from './items.ts';
import { costsOf, ensure, unlessError } from './plan.ts';
import type { Outcome, Plan, Planner } from './plan.ts';
import { memberNamesAt } from './surface.ts';
import { expressionFields } from './syntax.ts';
import { writeUnits } from './tableModel.ts';
import type { Write } from './tableModel.ts';

export const wantsOldOnFailure = (flags: Flags): boolean =>
  flags['ReturnValuesOnConditionCheckFailure'] === 'ALL_OLD';

const targetOf = ({ k, s, item }: Write): Json =>
  item ? { Item: toJson(item) } : { Key: toJson({ k, s }) };

function checkCollectionMetrics(flags: Flags, json: Json, writes: readonly Write[]): void {
  const isExpected =
    flags['ReturnItemCollectionMetrics'] === 'SIZE' && writes.some(({ kind }) => kind !== 'check');
  ensure('ItemCollectionMetrics' in json === isExpected, 'ItemCollectionMetrics is wrong');
}

/**
 * The outcomes of writes that were applied and have one cost together. That depends on the items
 * that they replaced, so the model can check it exactly only for a single write.
 */
export function appliedOutcomes(
  writes: readonly Write[],
  { flags, json, text = jsonItemText(undefined) }: { flags: Flags; json: Json; text?: string },
): readonly Outcome[] {
  checkCollectionMetrics(flags, json, writes);
  const [cost] = costsOf(flags, json, Math.min(1, writes.length));
  const unitsMin = sum(
    writes.map(({ item, isTransactional }) => writeUnits(item) * (isTransactional ? 2 : 1)),
  );
  ensure(!cost || cost.total >= unitsMin, `the writes cost at least ${unitsMin} units`);
  return writes.map(() => ({ text, cost: writes.length === 1 ? cost : undefined }));
}

function singleWrite(operation: string, kind: Write['kind']): Planner {
  return (generator) => {
    const drawn = generator.flags(operation);
    // Only an update can return anything but the old item.
    const isInvalid = kind !== 'update' && /NEW|UPDATED/.test(String(drawn['ReturnValues']));
    const flags: Flags = isInvalid ? { ...drawn, ReturnValues: 'ALL_OLD' } : drawn;
    const syntax = generator.syntax();
    const write: Write = {
      ...generator.write(kind, generator.key(), syntax),
      returnValues: flags['ReturnValues'] as string | undefined,
      returnsOldOnFailure: wantsOldOnFailure(flags),
    };
    return {
      request: { TableName, ...targetOf(write), ...fieldsIn(syntax, write), ...flags },
      calls: [write],
      outcomesOf: unlessError([write], (json) =>
        appliedOutcomes([write], { flags, json, text: jsonItemText(json['Attributes']) }),
      ),
    };
  };
}

function batchWriteItem(generator: Generator): Plan {
  const flags = generator.flags('BatchWriteItem');
  const calls = generator.keys().map((key): Write => {
    const kind = generator.random.chance(0.7) ? 'put' : 'delete';
    return { ...generator.write(kind, key, 'expression'), condition: undefined };
  });
  const requests = calls.map((write) => ({
    [write.item ? 'PutRequest' : 'DeleteRequest']: targetOf(write),
  }));
  const onSuccess = (json: Json): readonly Outcome[] => {
    const byTable = json['UnprocessedItems'] as Record<string, Record<string, Json>[] | undefined>;
    const unprocessed = (byTable[TableName] ?? []).map(({ PutRequest, DeleteRequest }) =>
      fromJson(PutRequest?.['Item'] ?? DeleteRequest?.['Key']),
    );
    const applied = calls.filter(({ k, s }) => !unprocessed.some((u) => u.k === k && u.s === s));
    const [outcome] = appliedOutcomes(applied, { flags, json });
    return calls.map((write) => (applied.includes(write) ? outcome! : 'rejected'));
  };
  const request = { RequestItems: { [TableName]: requests }, ...flags };
  return { request, calls, outcomesOf: unlessError(calls, onSuccess) };
}

const kindsByAction: Readonly<Record<string, Write['kind']>> = {
  ConditionCheck: 'check',
  Put: 'put',
  Delete: 'delete',
  Update: 'update',
};

export const tokenField = (generator: Generator): Json =>
  generator.maybe(0.5, () => ({ ClientRequestToken: generator.unique() })) ?? {};

function transactWriteItems(generator: Generator): Plan {
  const path = 'TransactWriteItems.TransactItems';
  const planAction = (key: Key): readonly [Write, Json] => {
    const action = generator.random.pick(memberNamesAt(path));
    const flags = generator.flags(`${path}.${action}`);
    const write = {
      ...generator.write(kindsByAction[action]!, key, 'expression'),
      isTransactional: true,
      returnsOldOnFailure: wantsOldOnFailure(flags),
    };
    const fields = { TableName, ...targetOf(write), ...expressionFields(write), ...flags };
    return [write, { [action]: fields }];
  };
  const flags = generator.flags('TransactWriteItems');
  const actions = generator.keys().map(planAction);
  const calls = actions.map(([write]) => write);
  return {
    request: { TransactItems: actions.map(([, json]) => json), ...tokenField(generator), ...flags },
    calls,
    outcomesOf: unlessError(calls, (json) => appliedOutcomes(calls, { flags, json })),
  };
}

export const writePlanners: Readonly<Record<string, Planner>> = {
  PutItem: singleWrite('PutItem', 'put'),
  UpdateItem: singleWrite('UpdateItem', 'update'),
  DeleteItem: singleWrite('DeleteItem', 'delete'),
  BatchWriteItem: batchWriteItem,
  TransactWriteItems: transactWriteItems,
};
