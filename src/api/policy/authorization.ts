/**
 * Checks that a client's access key has rights to the tables that a request names.
 *
 * Invariant: a request whose tables cannot be determined requires a key with rights to all tables.
 */
import { parse } from '../../item/partiql/syntax.ts';
import { accessDenied } from '../errors.ts';
import type { Json } from '../errors.ts';
import { nameOfTable, partInArn } from '../table/tableArn.ts';
import { inputs } from '../input/inputs.ts';
import { readIterator } from '../stream/shardIterator.ts';
import { transferRights } from '../transfer/transferRights.ts';

/** The table name patterns that a key may read and write. See src/services/region/clientKeys.ts. */
export interface Rights {
  readonly read: readonly string[];
  readonly write: readonly string[];
}

const free: readonly string[] = ['DescribeLimits', 'DescribeEndpoints'];
const reading: readonly string[] = [
  'BatchGetItem',
  'DescribeContinuousBackups',
  'DescribeTable',
  'DescribeTimeToLive',
  'GetItem',
  'ListBackups',
  'ListStreams',
  'ListTables',
  'ListTagsOfResource',
  'Query',
  'Scan',
  'DescribeContributorInsights',
  'DescribeGlobalTable',
  'DescribeGlobalTableSettings',
  'DescribeTableReplicaAutoScaling',
  'GetResourcePolicy',
  'ListContributorInsights',
  'ListGlobalTables',
  'SearchVectors',
];
const naming = ['TableName', 'ResourceArn', 'RequestItems', 'IndexName'];
const anyTable = '*';

/** One resource that a request reads or writes. */
export interface Asked {
  readonly table: string;
  readonly writes: boolean;
  /** The action name in policies. Defaults to the name of the operation. */
  readonly action?: string;
  readonly index?: string | undefined;
  /** The label of one of the table's streams. */
  readonly stream?: string;
}

const statementActions = {
  select: 'PartiQLSelect',
  insert: 'PartiQLInsert',
  update: 'PartiQLUpdate',
  delete: 'PartiQLDelete',
};

/**
 * A statement that cannot be parsed accesses nothing, and is rejected later with its own syntax
 * error.
 */
function inStatement(text: unknown): readonly Asked[] {
  if (typeof text !== 'string') return [];
  try {
    const { raw } = parse(text);
    const asked = { table: nameOfTable(raw.table), action: statementActions[raw.is] };
    return [
      raw.is === 'select'
        ? { ...asked, writes: false, index: raw.index }
        : { ...asked, writes: true },
    ];
  } catch {
    return [];
  }
}

const objectsIn = (value: unknown): readonly Json[] =>
  Array.isArray(value)
    ? value.filter((each): each is Json => typeof each === 'object' && each !== null)
    : [];

/** The accesses of one item of a transaction. */
function inActions(actions: Json): readonly Asked[] {
  return ['ConditionCheck', 'Delete', 'Get', 'Put', 'Update'].flatMap((kind) => {
    const name = objectsIn([actions[kind]])[0]?.['TableName'];
    const writes = kind !== 'Get' && kind !== 'ConditionCheck';
    return typeof name === 'string'
      ? { table: nameOfTable(name), writes, action: `${kind}Item` }
      : [];
  });
}

const textIn = (value: unknown): string => (typeof value === 'string' ? value : '');

const inPart = (arn: unknown, kind: string, writes = false): Asked => ({
  table: partInArn(textIn(arn), kind)?.table ?? anyTable,
  writes,
});

function inStream(arn: unknown, writes = false): readonly Asked[] {
  const { table = anyTable, label = '' } = partInArn(textIn(arn), 'stream') ?? {};
  return [{ table, writes, stream: label }];
}

/** A restore reads one table and writes another. */
function inRestore({
  BackupArn,
  SourceTableName,
  SourceTableArn,
  TargetTableName,
}: Json): readonly Asked[] {
  const sources = [SourceTableName, SourceTableArn].filter((name) => typeof name === 'string');
  return [
    ...(typeof BackupArn === 'string' ? [inPart(BackupArn, 'backup')] : []),
    ...sources.map((name) => ({ table: nameOfTable(name), writes: false })),
    { table: textIn(TargetTableName), writes: true },
  ];
}

export function askedIn(operation: string, json: Json): readonly Asked[] {
  if (operation === 'ExecuteStatement') return inStatement(json['Statement']);
  if (operation === 'BatchExecuteStatement')
    return objectsIn(json['Statements']).flatMap((each) => inStatement(each['Statement']));
  if (operation === 'ExecuteTransaction')
    return objectsIn(json['TransactStatements']).flatMap((each) => inStatement(each['Statement']));
  if (operation.startsWith('Transact')) return objectsIn(json['TransactItems']).flatMap(inActions);
  if (operation === 'GetRecords') return inStream(readIterator(textIn(json['ShardIterator']))?.arn);
  if (operation === 'DescribeStream' || operation === 'GetShardIterator')
    return inStream(json['StreamArn']);
  if (transferRights.has(operation)) return transferRights.get(operation)!(json);
  if (operation.startsWith('RestoreTable')) return inRestore(json);
  if (operation === 'DescribeBackup' || operation === 'DeleteBackup')
    return [inPart(json['BackupArn'], 'backup', operation === 'DeleteBackup')];
  // Ignore parameters that the operation does not define, because they do not affect what it
  // accesses.
  const members = inputs.get(operation)?.members;
  const [TableName, ResourceArn, RequestItems, IndexName] = naming.map((name) =>
    members?.has(name) === true ? json[name] : undefined,
  );
  const writes = !reading.includes(operation);
  if (textIn(ResourceArn).includes('/stream/')) return inStream(ResourceArn, writes);
  const names = [TableName, ResourceArn].filter((name) => typeof name === 'string');
  if (typeof RequestItems === 'object' && RequestItems !== null)
    for (const name of Object.keys(RequestItems)) names.push(name);
  const index = typeof IndexName === 'string' ? IndexName : undefined;
  const tables = names.length === 0 ? [anyTable] : names.map(nameOfTable);
  return tables.map((table) => ({ table, writes, index }));
}

/**
 * Matches a `*` pattern. A regular expression could take minutes on an overlong name, and names are
 * not yet validated here.
 */
function isLike(table: string, pattern: string): boolean {
  // A table pattern such as `s*` must not match a bucket.
  if (pattern !== anyTable && table.includes('://') !== pattern.includes('://')) return false;
  const [first = '', ...parts] = pattern.split('*');
  const last = parts.pop();
  if (last === undefined) return table === pattern;
  let at = first.length;
  for (const part of parts) {
    const found = table.indexOf(part, at);
    if (found < 0) return false;
    at = found + part.length;
  }
  return table.startsWith(first) && table.endsWith(last) && at + last.length <= table.length;
}

export const mayRead = (table: string, { read, write }: Rights): boolean =>
  [...read, ...write].some((pattern) => isLike(table, pattern));

/**
 * Throws `AccessDeniedException`. `isGranted` reports whether a policy allows an access that the
 * key's rights do not.
 */
export function authorize(
  operation: string,
  json: Json,
  { read, write }: Rights,
  isGranted?: (asked: Asked) => boolean,
): void {
  if (free.includes(operation)) return;
  for (const asked of askedIn(operation, json)) {
    const { table, writes } = asked;
    const patterns = writes ? write : [...read, ...write];
    const isFor = (pattern: string): boolean =>
      table === anyTable ? pattern === anyTable : isLike(table, pattern);
    if (!patterns.some(isFor) && isGranted?.(asked) !== true) throw accessDenied(operation, table);
  }
}
