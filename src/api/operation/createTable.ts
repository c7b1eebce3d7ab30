import { billingAsked, throughputOf } from '../table/billing.ts';
import type { Context, Operation } from '../context.ts';
import { kmsKeyAsked } from '../table/encryption.ts';
import { inUse, invalidValues, notYet, validation } from '../errors.ts';
import {
  checkIndexes,
  checkSchema,
  checkUnits,
  indexOf,
  readIndexes,
  readSchema,
} from '../table/indexDefinitions.ts';
import type { Parameters } from '../input/parameters.ts';
import { checkedPolicy, revised } from '../policy/policies.ts';
import { tableDescription } from '../tableDescription.ts';
import { isTableName, nameOfTable } from '../table/tableArn.ts';
import { limitsIn, withLimits } from '../table/throughputLimits.ts';
import { tagsIn, withTags } from '../table/tags.ts';
import type { KeyType, Table } from '../table/table.ts';
import { firstStream, viewAsked } from '../stream/streams.ts';
import {
  checkVectorIndex,
  checkVectorIndexes,
  readVectorIndex,
  vectorIndexOf,
} from '../vector/vectorDefinitions.ts';
import { checkNodesKnowVectors } from '../vector/vectorNodes.ts';
import { checkNodes } from '../stream/streamWork.ts';

const notThereYet = ['GlobalTableSourceArn', 'GlobalTableSettingsReplicationMode'];

type Keys = Pick<Table, 'partition' | 'sort' | 'local' | 'global'>;

function keysOf(given: Parameters, newId: () => string): Keys {
  const definitions = given.each('AttributeDefinitions').map((each) => {
    const type = each.neededText('AttributeType') as KeyType;
    return { name: each.neededText('AttributeName'), type };
  });
  const schema = readSchema(given);
  const local = readIndexes(given, 'LocalSecondaryIndexes');
  const global = readIndexes(given, 'GlobalSecondaryIndexes');
  if (definitions.length < schema.length)
    throw validation('Invalid KeySchema: Some index key attribute have no definition');
  checkSchema(schema);
  const types = new Map(definitions.map(({ name, type }) => [name, type]));
  if (types.size < definitions.length)
    throw validation('Cannot have two attributes with the same name');
  const vectors = given.each('VectorIndexes').map(readVectorIndex);
  for (const index of vectors) checkVectorIndex(index, types);
  const all = [{ schema }, ...(local ?? []), ...(global ?? []), ...vectors];
  checkDefinitions(
    types,
    all.map((each) => each.schema.map(({ name }) => name)),
  );
  checkIndexes({ local, global }, schema);
  const [partition, sort] = schema.map(({ name }) => ({ name, type: types.get(name)! }));
  const table = { partition: partition!, ...(sort && { sort }) };
  const fed = [
    ...(global ?? []).map((index) => indexOf(index, newId(), types)),
    ...vectors.map((index) => vectorIndexOf(index, { id: newId(), types, table })),
  ];
  const keys = {
    ...table,
    ...(local && { local: local.map((index) => indexOf(index, newId(), types)) }),
    ...(fed.length > 0 && { global: fed }),
  };
  checkVectorIndexes(keys);
  return keys;
}

/**
 * Checks that exactly the key attributes are defined. The table's own schema is first in `schemas`.
 */
function checkDefinitions(
  types: ReadonlyMap<string, KeyType>,
  schemas: readonly (readonly string[])[],
): void {
  const defined = `AttributeDefinitions: [${[...types.keys()].join(', ')}]`;
  const missing = schemas.find((keys) => keys.some((name) => !types.has(name)));
  if (missing !== undefined)
    throw invalidValues(
      'Some index key attributes are not defined in AttributeDefinitions. ' +
        `Keys: [${missing.join(', ')}], ${defined}`,
    );
  const used = [...new Set(schemas.flat())];
  if (types.size === used.length) return;
  throw invalidValues(
    schemas.length === 1
      ? 'Number of attributes in KeySchema does not exactly match number of attributes defined in AttributeDefinitions'
      : `Some AttributeDefinitions are not used. ${defined}, keys used: [${used.join(', ')}]`,
  );
}

/** AWS uses a different message here than for an index that is added later. */
function refuseUnpaid({ global = [], throughput }: Pick<Table, 'global' | 'throughput'>): void {
  const unpaid = global.find((index) => (index.throughput ?? index.vector) === undefined);
  if (throughput !== undefined && unpaid !== undefined)
    throw invalidValues(`ProvisionedThroughput is not specified for index: ${unpaid.name}`);
}

/** Validates a request and builds the table's definition, without storing it. */
export async function tableAsked(given: Parameters, context: Context): Promise<Table> {
  const name = nameOfTable(given.neededText('TableName'));
  if (!isTableName(name)) throw validation(`Invalid TableArn: ${name}`);
  const isProtected = given.flag('DeletionProtectionEnabled') ?? false;
  const tableClass = given.text('TableClass');
  const throughput = throughputOf(billingAsked(given));
  const keys = keysOf(given, context.newId);
  const tags = given.has('Tags') ? tagsIn(given) : [];
  refuseUnpaid({ ...keys, ...throughput });
  checkUnits({ ...keys, ...throughput });
  for (const parameter of notThereYet) if (given.asksFor(parameter)) throw notYet(parameter);
  const policy = given.text('ResourcePolicy');
  const document = policy === undefined ? undefined : checkedPolicy(policy, { table: name });
  const paid = withLimits(throughput, limitsIn(given));
  const kmsKey = kmsKeyAsked(given.inner('SSESpecification'), context);
  const view = viewAsked(given);
  if (view) await checkNodes(context);
  if (given.asksFor('VectorIndexes')) await checkNodesKnowVectors(context);
  return {
    name,
    id: context.newId(),
    status: 'ACTIVE',
    createdMs: context.nowMs(),
    ...keys,
    ...paid,
    isProtected,
    ...(kmsKey && { kmsKey }),
    ...(tableClass !== undefined && { tableClass }),
    ...(view && { streams: [firstStream(view, context)] }),
    ...(document && { policy: revised(undefined, document, context.nowMs()) }),
    ...(tags.length > 0 && { tags: withTags([], tags) }),
  };
}

export const createTable: Operation = async (given, context) => {
  const table = await tableAsked(given, context);
  if (!(await context.tables.create(table))) throw inUse(`Table already exists: ${table.name}`);
  return { TableDescription: tableDescription(table, { isNew: true }) };
};
