/**
 * Tests how the rights of an access key, which are patterns of the table names that it may read and
 * write, are checked against requests.
 */
import { expect, it } from 'vitest';
import { authorize } from '../../../src/api/policy/authorization.ts';
import { encodeIterator } from '../../../src/api/stream/shardIterator.ts';
import { arnOf } from '../../../src/api/table/tableArn.ts';

const isAuthorized = (TableName: string, ...read: string[]): boolean => {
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
  for (const [table, pattern, expected] of cases)
    expect([table, pattern, isAuthorized(table, pattern)]).toEqual([table, pattern, expected]);
});

it('matches a very long name quickly', () => {
  // A backtracking matcher would exceed the test's timeout.
  expect(isAuthorized(`${'-'.repeat(100_000)}x`, '*-*-y')).toBe(false);
});

it('checks each statement of a batch, and checks an index against its table', () => {
  const attempt = (...texts: string[]) => {
    return () => {
      const Statements = texts.map((Statement) => ({ Statement }));
      authorize('BatchExecuteStatement', { Statements }, { read: ['prices'], write: ['carts'] });
    };
  };
  const [read, write] = [`SELECT * FROM prices WHERE k = 'a'`, `DELETE FROM carts WHERE k = 'a'`];
  expect(attempt(read, write, 'SELECT * FROM "prices"."by-day"')).not.toThrow();
  expect(attempt(read, `SELECT * FROM "people"."prices" WHERE k = 'a'`)).toThrow(/people/);
  expect(attempt(write, `UPDATE prices SET a = 1 WHERE k = 'a'`)).toThrow(/prices/);
  expect(attempt(`INSERT INTO prices VALUE {'k': 'a'}`)).toThrow(/prices/);
});

it('checks each item of a transaction', () => {
  const attempt = (operation: string, json: Record<string, unknown>) => () =>
    authorize(operation, json, { read: ['prices'], write: ['carts'] });
  const action = (kind: string, TableName: string): object => ({ [kind]: { TableName } });
  const attemptWrites = (...TransactItems: object[]) =>
    attempt('TransactWriteItems', { TableName: 'carts', TransactItems });
  expect(attemptWrites(action('Put', 'carts'), action('ConditionCheck', 'prices'))).not.toThrow();
  expect(attemptWrites(action('Put', 'carts'), action('Update', 'prices'))).toThrow(/prices/);
  expect(attempt('TransactGetItems', { TransactItems: [action('Get', 'people')] })).toThrow(
    /people/,
  );
  const TransactStatements = [
    { Statement: `EXISTS(SELECT * FROM people WHERE k = 'a' AND n = 1)` },
  ];
  expect(attempt('ExecuteTransaction', { TransactStatements })).toThrow(/people/);
});

it('checks the table that a request targets, ignoring an unrelated TableName', () => {
  const attempt = (operation: string, json: object) => () =>
    authorize(operation, { TableName: 'carts', ...json }, { read: ['carts'], write: [] });
  const streamOf = (table: string): string => `${arnOf(table)}/stream/label`;
  const cursor = { group: 1, after: 0, generation: 1, passed: '1'.repeat(21) };
  const iteratorFor = (table: string): object => ({
    ShardIterator: encodeIterator({ arn: streamOf(table), madeMs: 0, cursor }),
  });
  expect(attempt('GetRecords', iteratorFor('carts'))).not.toThrow();
  expect(attempt('GetRecords', iteratorFor('people'))).toThrow(/people/);
  expect(attempt('DescribeStream', { StreamArn: streamOf('people') })).toThrow(/people/);
  expect(attempt('ListTables', {})).toThrow(/not authorized/);
});

it('allows a restore only from a readable table into a writable one', () => {
  const attempt = (operation: string, json: Record<string, unknown>) => () =>
    authorize(operation, json, { read: ['prices'], write: ['carts'] });
  const BackupArn = `${arnOf('prices')}/backup/id`;
  expect(attempt('RestoreTableFromBackup', { BackupArn, TargetTableName: 'carts' })).not.toThrow();
  expect(attempt('RestoreTableFromBackup', { BackupArn, TargetTableName: 'other' })).toThrow(
    /other/,
  );
  expect(
    attempt('RestoreTableToPointInTime', {
      BackupArn,
      SourceTableArn: arnOf('people'),
      TargetTableName: 'carts',
    }),
  ).toThrow(/people/);
  expect(attempt('DeleteBackup', { BackupArn })).toThrow(/prices/);
});

it('requires rights to each bucket as well as to the table', () => {
  const rights = { read: ['prices', 's3://in-*'], write: ['s*', 's3://out'] };
  const attempt = (operation: string, json: Record<string, unknown>) => () =>
    authorize(operation, json, rights);
  const attemptExport = (name: string, S3Bucket: string) =>
    attempt('ExportTableToPointInTime', { TableArn: arnOf(name), S3Bucket });
  const attemptImport = (TableName: string, S3Bucket: string) =>
    attempt('ImportTable', {
      TableCreationParameters: { TableName },
      S3BucketSource: { S3Bucket },
    });
  expect(attemptExport('prices', 'out')).not.toThrow();
  expect(attemptExport('wages', 'out')).toThrow('wages');
  expect(attemptExport('prices', 'in-1')).toThrow('s3://in-1');
  expect(attemptImport('shop', 'in-1')).not.toThrow();
  expect(attemptImport('shop', 'wages')).toThrow('s3://wages');
  expect(attemptImport('prices', 'in-1')).toThrow('prices');
  const bulk = { TableName: 'shop', InputS3Configuration: { S3Bucket: 'out' } };
  expect(
    attempt('StartBulkPutItems', { ...bulk, OutputS3Configuration: { S3Bucket: 'in-1' } }),
  ).toThrow('s3://in-1');
  expect(attempt('DescribeExport', { ExportArn: `${arnOf('wages')}/export/1` })).toThrow('wages');
  expect(attempt('ListExports', { TableArn: arnOf('prices') })).not.toThrow();
  const StreamArn = 'arn:aws:kinesis:local:000000000000:stream/wages';
  expect(attempt('EnableKinesisStreamingDestination', { TableName: 'shop', StreamArn })).toThrow(
    'kinesis://wages',
  );
  expect(attempt('ListExports', {})).toThrow('*');
});

it('denies a batch of 200,000 tables without overflowing the stack', () => {
  const RequestItems = Object.fromEntries(Array.from({ length: 200_000 }, (_, i) => [i, 0]));
  const rights = { read: ['shop'], write: [] };
  expect(() => authorize('BatchGetItem', { RequestItems }, rights)).toThrow(/not authorized/);
});
