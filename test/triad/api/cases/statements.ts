/** Cases for PartiQL statements. Most titles are quotations from AWS's documentation. */
import { expect } from 'vitest';
import type { Case, Step } from './case.ts';

const key = { S: 'KEY' };
/** Executes a statement. By default, its one `?` stands for the case's own partition key. */
const run = (Statement: string, Parameters: readonly unknown[] = [key], extra = {}): Step => [
  'ExecuteStatement',
  { Statement, ...(Parameters.length > 0 && { Parameters }), ConsistentRead: true, ...extra },
];
const noItems = { Items: [] };
const items = (...results: readonly object[]): object => ({ Items: results });
const insert =
  "INSERT INTO plain VALUE {'k': ?, 'a': 1, 'b': 'two', 'c': {'d': [1, 'x'], 'e': NULL}}";
const insertedItem = {
  k: key,
  a: { N: '1' },
  b: { S: 'two' },
  c: { M: { d: { L: [{ N: '1' }, { S: 'x' }] }, e: { NULL: true } } },
};
const selectAll = run('SELECT * FROM plain WHERE k = ?');

const writes: readonly Case[] = [
  {
    title: 'INSERT INTO table VALUE item',
    docPage: 'ql-reference.insert',
    steps: [run(insert), selectAll],
    response: items(insertedItem),
  },
  {
    title: 'SET path = data: a sum may be in parentheses',
    docPage: 'ql-reference.update',
    steps: [run(insert), run('UPDATE plain SET a = (a + 1) WHERE k = ? RETURNING MODIFIED NEW *')],
    response: items({ a: { N: '2' } }),
  },
  {
    title: 'A write returns an empty list of items',
    docPage: 'API_ExecuteStatement',
    steps: [run(insert)],
    response: noItems,
  },
  {
    title:
      'If the DynamoDB table already has an item with the same primary key as the primary key of the item being inserted, DuplicateItemException is returned.',
    docPage: 'ql-reference.insert',
    steps: [run(insert), run(insert)],
    expectedError: ['DuplicateItemException', 'Duplicate primary key exists in table'],
  },
  {
    title: 'Number Set <<number1, number2>>; String Set <<string1, string2>>',
    docPage: 'ql-reference.data-types',
    steps: [
      run("INSERT INTO plain VALUE {'k': ?, 'n': <<1, 4.5>>, 's': <<'it''s', 'b'>>}"),
      selectAll,
    ],
    response: items({ k: key, n: { NS: ['1', '4.5'] }, s: { SS: ["it's", 'b'] } }),
  },
  {
    title:
      'Boolean TRUE | FALSE: Not case sensitive. Number 1, 1.0, 1e0: Numbers can be positive, negative, or zero.',
    docPage: 'ql-reference.data-types',
    steps: [
      run("insert into plain value {'k': ?, 't': true, 'f': FALSE, 'n': -1.50, 'e': 1e2}"),
      selectAll,
    ],
    response: items({
      k: key,
      t: { BOOL: true },
      f: { BOOL: false },
      n: { N: '-1.5' },
      e: { N: '100' },
    }),
  },
  {
    title: 'UPDATE "Music" SET AwardsWon=1 SET AwardDetail={…} WHERE … RETURNING ALL NEW *',
    docPage: 'ql-reference.update',
    steps: [
      run(insert),
      run('UPDATE "plain" SET a=a+2 SET c.d[0]=? REMOVE b WHERE k=? RETURNING ALL NEW *', [
        { BOOL: true },
        key,
      ]),
    ],
    response: items({
      k: key,
      a: { N: '3' },
      c: { M: { d: { L: [{ BOOL: true }, { S: 'x' }] }, e: { NULL: true } } },
    }),
  },
  {
    title:
      'MODIFIED OLD *: Returns only the updated attributes, as they appeared before the update operation.',
    docPage: 'ql-reference.update',
    steps: [run(insert), run("UPDATE plain SET b='three' WHERE k=? RETURNING MODIFIED OLD *")],
    response: items({ b: { S: 'two' } }),
  },
  {
    title:
      'LIST_APPEND: adds a value to a list type. SET_ADD: adds a value to a number or string set. SET_DELETE: removes a value',
    docPage: 'ql-reference.update',
    steps: [
      run("INSERT INTO plain VALUE {'k': ?, 'l': [1], 's': <<'a'>>, 'n': <<1, 2>>}"),
      run(
        "UPDATE plain SET l = LIST_APPEND(l, [2]) SET s = SET_ADD(s, <<'b'>>) SET n = SET_DELETE(n, <<1>>) WHERE k=?",
      ),
      selectAll,
    ],
    response: items({
      k: key,
      l: { L: [{ N: '1' }, { N: '2' }] },
      s: { SS: ['a', 'b'] },
      n: { NS: ['2'] },
    }),
  },
  {
    title:
      'If the WHERE clause of the UPDATE statement does not evaluate to true for any item in the DynamoDB table, ConditionalCheckFailedException is returned.',
    docPage: 'ql-reference.update',
    steps: [run('UPDATE plain SET a=1 WHERE k=?')],
    expectedError: ['ConditionalCheckFailedException', 'The conditional request failed'],
  },
  {
    title: 'condition: This condition must resolve to a single primary key value.',
    docPage: 'ql-reference.update',
    steps: [run('UPDATE numbers SET a=1 WHERE k=?')],
    expectedError: [
      'ValidationException',
      'Where clause does not contain a mandatory equality on all',
    ],
  },
  {
    title: 'ALL OLD *: The content of the old item is returned.',
    docPage: 'ql-reference.delete',
    steps: [run(insert), run("DELETE FROM plain WHERE k=? AND b='two' RETURNING ALL OLD *")],
    response: items(insertedItem),
  },
  {
    title:
      'If the DynamoDB table does not have any item with the same primary key as that of the item for which the DELETE is issued, SUCCESS is returned with 0 items deleted.',
    docPage: 'ql-reference.delete',
    steps: [run('DELETE FROM plain WHERE k=? AND a=1')],
    response: noItems,
  },
  {
    title:
      'If the table has an item with same primary key, but the condition in the WHERE clause of the DELETE statement evaluates to false, ConditionalCheckFailedException is returned.',
    docPage: 'ql-reference.delete',
    steps: [run(insert), run('DELETE FROM plain WHERE k=? AND a=2')],
    expectedError: ['ConditionalCheckFailedException'],
  },
];

const insertNumbers = [3, 1, 2].map((sortKey) =>
  run(`INSERT INTO numbers VALUE {'k': ?, 'n': ${sortKey}, 'o': ${sortKey}}`),
);
const itemsWithSortKeys = (...sortKeys: readonly number[]): object =>
  items(...sortKeys.map((value) => ({ n: { N: String(value) } })));

const order = (name: string, line: number): object => {
  return { k: { S: `order ${name}` }, n: { N: String(line) } };
};
const orderKeys = ['b', 'a', 'c'].map((name) => ({ S: `order ${name}` }));
const putOrders = [order('a', 1), order('b', 2), order('b', 1), order('c', 1), order('c', 2)].map(
  (Item): Step => ['PutItem', { TableName: 'numbers', Item }],
);

const reads: readonly Case[] = [
  {
    title: 'ORDER BY key: The default order is ascending (ASC)',
    docPage: 'ql-reference.select',
    steps: [...insertNumbers, run('SELECT n FROM "numbers" WHERE k=? ORDER BY n')],
    response: itemsWithSortKeys(1, 2, 3),
  },
  {
    title: 'specify DESC if you want the results returned in descending order.',
    docPage: 'ql-reference.select',
    steps: [...insertNumbers, run('SELECT n FROM "numbers" WHERE k=? AND n > 1 ORDER BY n DESC')],
    response: itemsWithSortKeys(3, 2),
  },
  {
    title: 'WHERE Total BETWEEN 500 AND 600; Total IN [500, 600]',
    docPage: 'ql-reference.select',
    steps: [
      ...insertNumbers,
      run('SELECT n FROM numbers WHERE k=? AND o IN [1, 3] AND n BETWEEN 2 AND 3 AND NOT o = 7'),
    ],
    response: itemsWithSortKeys(3),
  },
  {
    title: 'The following SELECT statements will result in a full table scan: WHERE OrderID > 1',
    docPage: 'ql-reference.select',
    steps: [
      ...insertNumbers,
      run('SELECT n FROM numbers WHERE (o = 2 OR o = 9) AND k >= ? AND k <= ?', [key, key]),
    ],
    response: itemsWithSortKeys(2),
  },
  {
    title: 'SELECT Devices.FireStick.DateWatched[0]: document paths in the SELECT clause',
    docPage: 'ql-reference.select',
    steps: [run(insert), run('SELECT c.d[1], c.e, b FROM plain WHERE k=?')],
    response: items({ 'd[1]': { S: 'x' }, e: { NULL: true }, b: { S: 'two' } }),
  },
  {
    title: 'WHERE OrderID IN [1, 2, 3] ORDER BY OrderID DESC',
    docPage: 'ql-reference.select',
    steps: [
      ...putOrders,
      run('SELECT k, n FROM numbers WHERE k IN [?, ?, ?] ORDER BY k DESC', orderKeys),
    ],
    response: items(order('c', 1), order('c', 2), order('b', 1), order('b', 2), order('a', 1)),
  },
  {
    title: 'WHERE OrderID = 1 OR OrderID = 2, resumed from a NextToken',
    docPage: 'ql-reference.select',
    steps: [
      ...putOrders,
      run("SELECT k, n FROM numbers WHERE (k='order c' OR k='order b') AND n < 5", [], {
        NextToken: Buffer.from(JSON.stringify(order('b', 1))).toString('base64url'),
      }),
    ],
    response: items(order('b', 2), order('c', 1), order('c', 2)),
  },
  {
    title: 'SELECT * FROM "TableName"."IndexName"',
    docPage: 'ql-reference.select',
    steps: [
      ...[5, 7, 6].map((value) =>
        run(`INSERT INTO "with-local" VALUE {'k': ?, 's': 's${value}', 'n': ${value}}`),
      ),
      run('SELECT n FROM "with-local"."by-n" WHERE k=? AND n > 5 ORDER BY n DESC'),
    ],
    response: itemsWithSortKeys(7, 6),
  },
  {
    title: 'MISSING, ATTRIBUTE_TYPE, BEGINS_WITH, CONTAINS and SIZE',
    docPage: 'ql-functions',
    steps: [
      run(insert),
      run(
        'SELECT a FROM plain WHERE k=? AND x IS MISSING AND a IS NOT MISSING AND attribute_type("b", \'S\') ' +
          "AND begins_with(b, 't') AND contains(b, 'w') AND size(b) = 3 AND c.e IS NULL AND a != 2",
      ),
    ],
    response: items({ a: { N: '1' } }),
  },
  {
    title: 'Limit: a key in LastEvaluatedKey',
    docPage: 'API_ExecuteStatement',
    steps: [...insertNumbers, run('SELECT n FROM numbers WHERE k=?', [key], { Limit: 2 })],
    partialResponse: {
      Items: [{ n: { N: '1' } }, { n: { N: '2' } }],
      LastEvaluatedKey: { n: { N: '2' } },
      NextToken: expect.any(String),
    },
  },
  {
    title: 'Lists can be nested up to 32 levels deep',
    docPage: 'HowItWorks.NamingRulesDataTypes',
    steps: [run(`INSERT INTO plain VALUE {'k': ?, 'a': ${'['.repeat(31)}1${']'.repeat(31)}}`)],
    response: { Items: [] },
  },
  {
    title: 'Parameters: Type: Array of AttributeValue objects',
    docPage: 'API_ExecuteStatement',
    steps: [run('SELECT * FROM plain WHERE a = <<?>>', ['x'])],
    expectedError: ['SerializationException', 'Unexpected value type in payload'],
  },
  {
    title:
      'NextToken: Set this value to get remaining results, if NextToken was returned in the statement response.',
    docPage: 'API_ExecuteStatement',
    steps: [run('SELECT * FROM numbers', [], { NextToken: 'none of ours' })],
    expectedError: ['ValidationException', 'Invalid NextToken'],
  },
];

const errors: readonly Case[] = [
  ['CREATE TABLE plain', "Statement wasn't well formed, can't be processed: Expected data"],
  ...[
    ['SELECT *', 'Expected FROM after SELECT list'],
    ['SELECT k FORM plain', 'Expected FROM after SELECT list'],
    ['SELECT * FROM plain WHERE', 'Unexpected term'],
    ['SELECT * FROM plain WHERE k =', 'Missing right-hand side expression of infix operator'],
    ['SELECT * FROM plain WHERE k = = 1', 'Unexpected operator'],
    ['SELECT * FROM plain WHERE k = FROM', 'Unexpected keyword'],
    ["SELECT * FROM plain WHERE k = 'a' b", 'Unexpected token after expression'],
    ["UPDATE with-hyphen SET a=1 WHERE k='a'", 'Expected data manipulation'],
    ["DELETE plain WHERE k='a'", 'Expected FROM after DELETE'],
    ["INSERT plain VALUE {'k': 'a'}", 'Unexpected keyword'],
  ].map(([text, reason]) => [text, `Statement wasn't well formed, can't be processed: ${reason}`]),
  ['UPDATE plain SET a = 1', 'Where clause does not contain a mandatory equality on all key'],
  ['DELETE FROM plain', 'Where clause does not contain a mandatory equality on all key'],
  ['INSERT INTO plain (k) VALUES (1)', "Statement wasn't well formed, can't be processed: "],
  ['SELECT * FROM plain WHERE a[1.5] = 1', "Statement wasn't well formed, can't be processed: "],
  ['SELECT * FROM plain WHERE k = ?', "Number of parameters in request and statement don't match."],
  ['SELECT * FROM plain ORDER BY k', 'Must have WHERE clause in the statement when using ORDER BY'],
  ['SELECT * FROM plain WHERE a = 1 ORDER BY k', 'Must have at least one non-optional hash key'],
  ["SELECT * FROM plain WHERE k = 'a' LIMIT 1", 'Unsupported clause: LIMIT at 1:35:5'],
  [`SELECT * FROM plain WHERE a = ${'['.repeat(4_000)}`, "Statement wasn't well formed"],
].map(([statement = '', message = '']) => ({
  title: `An invalid statement is rejected: ${statement.slice(0, 50)}`,
  docPage: 'API_ExecuteStatement',
  steps: [run(statement, [])],
  expectedError: ['ValidationException', message],
}));

const batch = (...Statements: readonly object[]): Step => ['BatchExecuteStatement', { Statements }];
const batchEntry = (Statement: string, extra: object = {}): object => ({
  Statement,
  Parameters: [key],
  ...extra,
});

const batches: readonly Case[] = [
  {
    title:
      'A HTTP 200 response does not mean that all statements in the BatchExecuteStatement succeeded.',
    docPage: 'API_BatchExecuteStatement',
    steps: [
      run(insert),
      run("INSERT INTO numbers VALUE {'k': ?, 'n': 1}"),
      batch(
        batchEntry("INSERT INTO numbers VALUE {'k': ?, 'n': 1}"),
        batchEntry('UPDATE plain SET a=5 WHERE k=? AND a=2', {
          ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
        }),
        batchEntry("INSERT INTO texts VALUE {'k': ?, 's': 'in a batch'}"),
        batchEntry('DELETE FROM constructor WHERE k=?'),
      ),
    ],
    response: {
      Responses: [
        {
          Error: { Code: 'DuplicateItem', Message: 'Duplicate primary key exists in table' },
          TableName: 'numbers',
        },
        {
          Error: {
            Code: 'ConditionalCheckFailed',
            Message: 'The conditional request failed',
            Item: insertedItem,
          },
          TableName: 'plain',
        },
        { TableName: 'texts' },
        {
          Error: { Code: 'ResourceNotFound', Message: 'Requested resource not found' },
          TableName: 'constructor',
        },
      ],
    },
  },
  {
    title:
      'Each read statement in a BatchExecuteStatement must specify an equality condition on all key attributes.',
    docPage: 'API_BatchExecuteStatement',
    steps: [
      run(insert),
      batch(
        batchEntry('SELECT a FROM plain WHERE k=?', { ConsistentRead: true }),
        batchEntry('SELECT * FROM numbers WHERE k=?'),
      ),
    ],
    response: {
      Responses: [
        { TableName: 'plain', Item: { a: { N: '1' } } },
        {
          Error: {
            Code: 'ValidationError',
            Message:
              'Select statements within BatchExecuteStatement must specify the primary key in the where clause.',
          },
          TableName: 'numbers',
        },
      ],
    },
  },
  {
    title:
      'The entire batch must consist of either read statements or write statements, you cannot mix both in one batch.',
    docPage: 'API_BatchExecuteStatement',
    steps: [batch(batchEntry('SELECT a FROM plain WHERE k=?'), batchEntry(insert))],
    expectedError: ['ValidationException'],
  },
  {
    title: 'A batch cannot write the same item twice, as in BatchWriteItem.',
    docPage: 'API_BatchWriteItem',
    steps: [batch(batchEntry(insert), batchEntry('DELETE FROM plain WHERE k=?'))],
    expectedError: ['ValidationException', 'Provided list of item keys contains duplicates'],
  },
  {
    title: 'Statements: Array Members: Minimum number of 1 item. Maximum number of 25 items.',
    docPage: 'API_BatchExecuteStatement',
    steps: [batch()],
    expectedError: ['ValidationException', '1 validation error detected: Value'],
  },
];

export const statements: readonly Case[] = [...writes, ...reads, ...batches, ...errors];
