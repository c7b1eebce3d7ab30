/** Cases for the constraints that secondary indexes place on the items of their table. */
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { invalid, one, S } from './parts.ts';

const Key = { ...key, s: S('1') };
const text = (bytes: number): object => S('x'.repeat(bytes));
const put = (TableName: string, more: object): Step => [
  'PutItem',
  { TableName, Item: { ...Key, ...more } },
];
const update = (TableName: string, UpdateExpression: string, value?: object, more = {}): Step => [
  'UpdateItem',
  {
    TableName,
    Key,
    UpdateExpression,
    ...(value && { ExpressionAttributeValues: { ':v': value } }),
    ...more,
  },
];
const refused = (says: string, page: string, steps: readonly Step[], message: string): Case => {
  return { says, page, steps, refused: ['ValidationException', message] };
};

const global = 'with-global';
const notValid = 'One or more parameter values are not valid. ';
const empty = 'The AttributeValue for a key attribute cannot contain an empty string value.';
const attempted = 'The update expression attempted to update';

const keys: readonly Case[] = [
  refused(
    'The partition key of an index is limited to 2048 bytes',
    'github.com/wellcomecollection/platform/issues/2285',
    [put(global, { g: text(2_049) })],
    `${invalid}Size limit exceeded for Index Key g Actual Size: 2049 bytes Max Size: 2048 bytes IndexName: keys-only`,
  ),
  refused(
    'The sort key of an index is limited to 1024 bytes',
    'GSI.OnlineOps.ViolationDetection',
    [update(global, 'SET t = :v', text(1_025))],
    `${invalid}Size limit exceeded for Index Key t Actual Size: 1025 bytes Max Size: 1024 bytes`,
  ),
  refused(
    'A query of an index rejects an empty key',
    'github.com/praetorian-inc/chariot-ui/issues/353',
    [
      [
        'Query',
        {
          TableName: global,
          IndexName: 'whole',
          KeyConditionExpression: 'g = :v',
          ExpressionAttributeValues: { ':v': S('') },
        },
      ],
    ],
    `${notValid}A value specified for a secondary index key is not supported. ${empty} IndexName: whole, IndexKey: g`,
  ),
  refused(
    'must have a length greater than zero if the attribute is used as a key attribute for a table or index',
    'HowItWorks.NamingRulesDataTypes',
    [update(global, 'SET g = :v', S(''))],
    `${notValid}${attempted} a secondary index key to a value that is not supported. ${empty}`,
  ),
  refused(
    'the data types for the index key attributes must match, even if the condition is false',
    'GSI',
    [update(global, 'SET g = :v', one, { ConditionExpression: 'attribute_exists(k)' })],
    `${invalid}Type mismatch for Index Key g Expected: S Actual: N IndexName: keys-only`,
  ),
  refused(
    `${attempted} the secondary index key to unsupported type.`,
    'API_TransactWriteItems',
    [put(global, { a: one }), update(global, 'SET g = a')],
    `${attempted} the secondary index key to unsupported type`,
  ),
  refused(
    `${attempted} the secondary index key beyond allowed size limits.`,
    'API_TransactWriteItems',
    [put(global, { a: text(2_049) }), update(global, 'SET g = a')],
    `${attempted} the secondary index key beyond allowed size limits`,
  ),
];

const local = 'with-local';
/**
 * The longest string in `b` that fits the limit. An item with `n` and `b` takes 15 bytes besides
 * that string. Its entry in `by-n` is a full copy, and its entry in `by-n-with-a` takes 14 bytes.
 */
const most = (400 * 1_024 - 14) / 2 - 15;
const together =
  "There is a 400 KB limit on the total of the size of an item's data in the table and of corresponding entries in all local secondary indexes";

const sizes: readonly Case[] = [
  {
    says: `${together}: an item at the limit is accepted`,
    page: 'Constraints',
    steps: [put(local, { n: one, b: text(most) })],
    answer: {},
  },
  refused(
    `${together}: a larger put is rejected`,
    'Constraints',
    [put(local, { n: one, b: text(most + 1) })],
    'Item size has exceeded the maximum allowed size',
  ),
  refused(
    `${together}: an update that adds the item to an index is rejected`,
    'Constraints',
    [put(local, { b: text(most + 1) }), update(local, 'SET n = :v', one)],
    'Item size to update has exceeded the maximum allowed size',
  ),
  {
    says: `${together}: a transaction that exceeds it is cancelled`,
    page: 'Constraints',
    steps: [
      put(local, { b: text(most + 1) }),
      ['TransactWriteItems', { TransactItems: [{ Update: update(local, 'SET n = :v', one)[1] }] }],
    ],
    part: { CancellationReasons: [{ Code: 'ValidationError' }] },
  },
];

export const indexedItems: readonly Case[] = [...keys, ...sizes];
