/** Tests how a key's rights, which are patterns of table names, are checked against requests. */
import { expect, it } from 'vitest';
import { authorize } from '../../src/api/policy/authorization.ts';
import { iteratorText } from '../../src/api/stream/shardIterator.ts';
import { arnOf } from '../../src/api/table/tableArn.ts';

const isLetIn = (TableName: string, ...read: string[]): boolean => {
  try {
    authorize('GetItem', { TableName }, { read, write: [] });
    return true;
  } catch {
    return false;
  }
};

it('treats * as a wildcard and every other character as a literal', () => {
  const cases: [string, string, boolean][] = [
    ['shop', 'shop', true],
    ['shop.a', 'shop', false],
    ['shop.a', 'shop.*', true],
    ['shopping', 'shop.*', false],
    ['eu-shop-1', '*-shop-*', true],
    ['eu-shop', '*-shop-*', false],
    ['aba', 'ab*ba', false],
    ['abba', 'ab*ba', true],
    ['a-b-a-b', 'a*b', true],
    ['any', '*', true],
  ];
  for (const [table, pattern, wanted] of cases)
    expect([table, pattern, isLetIn(table, pattern)]).toEqual([table, pattern, wanted]);
});

it('matches a very long name quickly', () => {
  // A backtracking matcher would exceed the test's timeout.
  expect(isLetIn(`${'-'.repeat(100_000)}x`, '*-*-y')).toBe(false);
});

it('checks each statement of a batch, and checks an index against its table', () => {
  const asks = (...texts: string[]) => {
    return () => {
      const Statements = texts.map((Statement) => ({ Statement }));
      authorize('BatchExecuteStatement', { Statements }, { read: ['prices'], write: ['carts'] });
    };
  };
  const [read, write] = [`SELECT * FROM prices WHERE k = 'a'`, `DELETE FROM carts WHERE k = 'a'`];
  expect(asks(read, write, 'SELECT * FROM "prices"."by-day"')).not.toThrow();
  expect(asks(read, `SELECT * FROM "people"."prices" WHERE k = 'a'`)).toThrow(/people/);
  expect(asks(write, `UPDATE prices SET a = 1 WHERE k = 'a'`)).toThrow(/prices/);
  expect(asks(`INSERT INTO prices VALUE {'k': 'a'}`)).toThrow(/prices/);
});

it('checks each item of a transaction', () => {
  const asks = (operation: string, json: Record<string, unknown>) => () =>
    authorize(operation, json, { read: ['prices'], write: ['carts'] });
  const on = (kind: string, TableName: string): object => ({ [kind]: { TableName } });
  const writes = (...TransactItems: object[]) =>
    asks('TransactWriteItems', { TableName: 'carts', TransactItems });
  expect(writes(on('Put', 'carts'), on('ConditionCheck', 'prices'))).not.toThrow();
  expect(writes(on('Put', 'carts'), on('Update', 'prices'))).toThrow(/prices/);
  expect(asks('TransactGetItems', { TransactItems: [on('Get', 'people')] })).toThrow(/people/);
  const TransactStatements = [
    { Statement: `EXISTS(SELECT * FROM people WHERE k = 'a' AND n = 1)` },
  ];
  expect(asks('ExecuteTransaction', { TransactStatements })).toThrow(/people/);
});

it('checks the table that a request targets, ignoring an unrelated TableName', () => {
  const asks = (operation: string, json: object) => () =>
    authorize(operation, { TableName: 'carts', ...json }, { read: ['carts'], write: [] });
  const streamOf = (table: string): string => `${arnOf(table)}/stream/label`;
  const cursor = { group: 1, after: 0, generation: 1, passed: '1'.repeat(21) };
  const at = (table: string): object => ({
    ShardIterator: iteratorText({ arn: streamOf(table), madeMs: 0, cursor }),
  });
  expect(asks('GetRecords', at('carts'))).not.toThrow();
  expect(asks('GetRecords', at('people'))).toThrow(/people/);
  expect(asks('DescribeStream', { StreamArn: streamOf('people') })).toThrow(/people/);
  expect(asks('ListTables', {})).toThrow(/not authorized/);
});

it('allows a restore only from a readable table into a writable one', () => {
  const asks = (operation: string, json: Record<string, unknown>) => () =>
    authorize(operation, json, { read: ['prices'], write: ['carts'] });
  const BackupArn = `${arnOf('prices')}/backup/id`;
  expect(asks('RestoreTableFromBackup', { BackupArn, TargetTableName: 'carts' })).not.toThrow();
  expect(asks('RestoreTableFromBackup', { BackupArn, TargetTableName: 'other' })).toThrow(/other/);
  expect(
    asks('RestoreTableToPointInTime', {
      BackupArn,
      SourceTableArn: arnOf('people'),
      TargetTableName: 'carts',
    }),
  ).toThrow(/people/);
  expect(asks('DeleteBackup', { BackupArn })).toThrow(/prices/);
});

it('requires rights to each bucket as well as to the table', () => {
  const rights = { read: ['prices', 's3://in-*'], write: ['s*', 's3://out'] };
  const asks = (operation: string, json: Record<string, unknown>) => () =>
    authorize(operation, json, rights);
  const exports = (name: string, S3Bucket: string) =>
    asks('ExportTableToPointInTime', { TableArn: arnOf(name), S3Bucket });
  const imports = (TableName: string, S3Bucket: string) =>
    asks('ImportTable', { TableCreationParameters: { TableName }, S3BucketSource: { S3Bucket } });
  expect(exports('prices', 'out')).not.toThrow();
  expect(exports('wages', 'out')).toThrow('wages');
  expect(exports('prices', 'in-1')).toThrow('s3://in-1');
  expect(imports('shop', 'in-1')).not.toThrow();
  expect(imports('shop', 'wages')).toThrow('s3://wages');
  expect(imports('prices', 'in-1')).toThrow('prices');
  const bulk = { TableName: 'shop', InputS3Configuration: { S3Bucket: 'out' } };
  expect(
    asks('StartBulkPutItems', { ...bulk, OutputS3Configuration: { S3Bucket: 'in-1' } }),
  ).toThrow('s3://in-1');
  expect(asks('DescribeExport', { ExportArn: `${arnOf('wages')}/export/1` })).toThrow('wages');
  expect(asks('ListExports', { TableArn: arnOf('prices') })).not.toThrow();
  const StreamArn = 'arn:aws:kinesis:local:000000000000:stream/wages';
  expect(asks('EnableKinesisStreamingDestination', { TableName: 'shop', StreamArn })).toThrow(
    'kinesis://wages',
  );
  expect(asks('ListExports', {})).toThrow('*');
});

it('denies a batch of 200,000 tables without overflowing the stack', () => {
  const RequestItems = Object.fromEntries(Array.from({ length: 200_000 }, (_, i) => [i, 0]));
  const rights = { read: ['shop'], write: [] };
  expect(() => authorize('BatchGetItem', { RequestItems }, rights)).toThrow(/not authorized/);
});
