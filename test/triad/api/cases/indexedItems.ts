/** Cases for the constraints that secondary indexes place on the items of their table. */
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { invalidValuesPrefix, one, S } from './builders.ts';

const Key = { ...key, s: S('1') };
const stringOfSize = (bytes: number): object => S('x'.repeat(bytes));
const put = (TableName: string, extra: object): Step => [
  'PutItem',
  { TableName, Item: { ...Key, ...extra } },
];
const update = (TableName: string, UpdateExpression: string, value?: object, extra = {}): Step => [
  'UpdateItem',
  {
    TableName,
    Key,
    UpdateExpression,
    ...(value && { ExpressionAttributeValues: { ':v': value } }),
    ...extra,
  },
];
const errorCase = (
  title: string,
  docPage: string,
  steps: readonly Step[],
  message: string,
): Case => {
  return { title, docPage, steps, expectedError: ['ValidationException', message] };
};

const globalIndexTable = 'with-global';
const notValidPrefix = 'One or more parameter values are not valid. ';
const emptyKeyMessage =
  'The AttributeValue for a key attribute cannot contain an empty string value.';
const attemptedUpdatePrefix = 'The update expression attempted to update';

const keyCases: readonly Case[] = [
  errorCase(
    'The partition key of an index is limited to 2048 bytes',
    'github.com/wellcomecollection/platform/issues/2285',
    [put(globalIndexTable, { g: stringOfSize(2_049) })],
    `${invalidValuesPrefix}Size limit exceeded for Index Key g Actual Size: 2049 bytes Max Size: 2048 bytes IndexName: keys-only`,
  ),
  errorCase(
    'The sort key of an index is limited to 1024 bytes',
    'GSI.OnlineOps.ViolationDetection',
    [update(globalIndexTable, 'SET t = :v', stringOfSize(1_025))],
    `${invalidValuesPrefix}Size limit exceeded for Index Key t Actual Size: 1025 bytes Max Size: 1024 bytes`,
  ),
  errorCase(
    'A query of an index rejects an empty key',
    'github.com/praetorian-inc/chariot-ui/issues/353',
    [
      [
        'Query',
        {
          TableName: globalIndexTable,
          IndexName: 'whole',
          KeyConditionExpression: 'g = :v',
          ExpressionAttributeValues: { ':v': S('') },
        },
      ],
    ],
    `${notValidPrefix}A value specified for a secondary index key is not supported. ${emptyKeyMessage} IndexName: whole, IndexKey: g`,
  ),
  errorCase(
    'must have a length greater than zero if the attribute is used as a key attribute for a table or index',
    'HowItWorks.NamingRulesDataTypes',
    [update(globalIndexTable, 'SET g = :v', S(''))],
    `${notValidPrefix}${attemptedUpdatePrefix} a secondary index key to a value that is not supported. ${emptyKeyMessage}`,
  ),
  errorCase(
    'the data types for the index key attributes must match, even if the condition is false',
    'GSI',
    [update(globalIndexTable, 'SET g = :v', one, { ConditionExpression: 'attribute_exists(k)' })],
    `${invalidValuesPrefix}Type mismatch for Index Key g Expected: S Actual: N IndexName: keys-only`,
  ),
  errorCase(
    `${attemptedUpdatePrefix} the secondary index key to unsupported type.`,
    'API_TransactWriteItems',
    [put(globalIndexTable, { a: one }), update(globalIndexTable, 'SET g = a')],
    `${attemptedUpdatePrefix} the secondary index key to unsupported type`,
  ),
  errorCase(
    `${attemptedUpdatePrefix} the secondary index key beyond allowed size limits.`,
    'API_TransactWriteItems',
    [put(globalIndexTable, { a: stringOfSize(2_049) }), update(globalIndexTable, 'SET g = a')],
    `${attemptedUpdatePrefix} the secondary index key beyond allowed size limits`,
  ),
];

const localIndexTable = 'with-local';
/**
 * The longest string in `b` that fits the limit. An item with `n` and `b` takes 15 bytes besides
 * that string. Its entry in `by-n` is a full copy, and its entry in `by-n-with-a` takes 14 bytes.
 */
const maxStringBytes = (400 * 1_024 - 14) / 2 - 15;
const combinedLimit =
  "There is a 400 KB limit on the total of the size of an item's data in the table and of corresponding entries in all local secondary indexes";

const sizeCases: readonly Case[] = [
  {
    title: `${combinedLimit}: an item at the limit is accepted`,
    docPage: 'Constraints',
    steps: [put(localIndexTable, { n: one, b: stringOfSize(maxStringBytes) })],
    response: {},
  },
  errorCase(
    `${combinedLimit}: a larger put is rejected`,
    'Constraints',
    [put(localIndexTable, { n: one, b: stringOfSize(maxStringBytes + 1) })],
    'Item size has exceeded the maximum allowed size',
  ),
  errorCase(
    `${combinedLimit}: an update that adds the item to an index is rejected`,
    'Constraints',
    [
      put(localIndexTable, { b: stringOfSize(maxStringBytes + 1) }),
      update(localIndexTable, 'SET n = :v', one),
    ],
    'Item size to update has exceeded the maximum allowed size',
  ),
  {
    title: `${combinedLimit}: a transaction that exceeds it is cancelled`,
    docPage: 'Constraints',
    steps: [
      put(localIndexTable, { b: stringOfSize(maxStringBytes + 1) }),
      [
        'TransactWriteItems',
        { TransactItems: [{ Update: update(localIndexTable, 'SET n = :v', one)[1] }] },
      ],
    ],
    partialResponse: { CancellationReasons: [{ Code: 'ValidationError' }] },
  },
];

export const indexedItems: readonly Case[] = [...keyCases, ...sizeCases];
