/**
 * Cases for valid numbers, attribute values and keys, and for the errors that invalid ones cause.
 */
import { attributes, get, key, put } from './case.ts';
import type { Case, Step } from './case.ts';

const namingRulesDocPage = 'HowItWorks.NamingRulesDataTypes';
const invalidValuesPrefix = 'One or more parameter values were invalid: ';
const errorCase = (
  title: string,
  step: Step,
  message: string,
  docPage = namingRulesDocPage,
): Case => ({
  title,
  docPage,
  steps: [step],
  expectedError: ['ValidationException', message],
});

const nines = '9'.repeat(38);
const normalizedNumbers = Object.entries({
  '0': '0',
  '-0': '0',
  '0.0': '0',
  '007': '7',
  '1e3': '1000',
  '1.50E1': '15',
  '-12.340': '-12.34',
  '1E-130': `0.${'0'.repeat(129)}1`,
  '-1E-130': `-0.${'0'.repeat(129)}1`,
  [nines]: nines,
  [`0.${nines}`]: `0.${nines}`,
  [`${nines}000`]: `${nines}000`,
  '9.9999999999999999999999999999999999999E+125': `${nines}${'0'.repeat(88)}`,
}).map(([input, N]): Case => ({
  title: `A number is normalized: ${input}`,
  docPage: namingRulesDocPage,
  steps: [put({ a: { N: input } }), get()],
  response: { Item: { ...key, a: { N } } },
}));

const overflowMessage =
  'Number overflow. Attempting to store a number with magnitude larger than supported range';
const underflowMessage =
  'Number underflow. Attempting to store a number with magnitude smaller than supported range';
const invalidNumbers = Object.entries({
  '1E126': overflowMessage,
  '-1E126': overflowMessage,
  '1E-131': underflowMessage,
  '-1E-131': underflowMessage,
  [`${nines}9`]: 'Attempting to store more than 38 significant digits in a Number',
  '': 'The parameter cannot be converted to a numeric value',
  ...Object.fromEntries(
    ['x', '1.2.3', '0x10', 'NaN', 'Infinity', '1,5', '--1', '1e'].map((text) => [
      text,
      `The parameter cannot be converted to a numeric value: ${text}`,
    ]),
  ),
}).flatMap(([N, message]) => [
  errorCase(`Rejects an invalid number: ${N}`, put({ a: { N } }), message),
  errorCase(`Rejects an invalid number in a set: ${N}`, put({ a: { NS: ['1', N] } }), message),
]);

const exactlyOneType = 'must contain exactly one of the supported datatypes';
const valueCases: readonly Case[] = [
  {
    title: 'does support empty string and binary values within a set',
    docPage: namingRulesDocPage,
    steps: [put({ a: { SS: ['', 'x'] }, b: { BS: ['', 'AA=='] }, c: { B: '' } }), get()],
    response: { Item: { ...key, a: { SS: ['', 'x'] }, b: { BS: ['', 'AA=='] }, c: { B: '' } } },
  },
  errorCase(
    'A value cannot have two types',
    put({ a: { S: 'x', N: '1' } }),
    `Supplied AttributeValue has more than one datatypes set, ${exactlyOneType}`,
  ),
  errorCase(
    'A value must have a type',
    put({ a: {} }),
    `Supplied AttributeValue is empty, ${exactlyOneType}`,
  ),
  errorCase(
    'A value must have one of the ten supported types',
    put({ a: { X: 'x' } }),
    `Supplied AttributeValue is empty, ${exactlyOneType}`,
  ),
  errorCase(
    'A list element must have a type',
    put({ a: { L: [{}] } }),
    `Supplied AttributeValue is empty, ${exactlyOneType}`,
  ),
  errorCase(
    'NULL must be true',
    put({ a: { NULL: false } }),
    `${invalidValuesPrefix}Null attribute value types must have the value of true`,
  ),
  errorCase(
    'A set cannot be empty: NS',
    put({ a: { NS: [] } }),
    `${invalidValuesPrefix}An number set  may not be empty`,
  ),
  errorCase(
    'A set cannot be empty: BS',
    put({ a: { BS: [] } }),
    `${invalidValuesPrefix}Binary sets should not be empty`,
  ),
  errorCase(
    'A set cannot contain duplicates: SS',
    put({ a: { SS: ['x', 'y', 'x'] } }),
    `${invalidValuesPrefix}Input collection [x, y, x] contains duplicates.`,
  ),
  ...[{ S: 1 }, { N: 1 }, { SS: 'x' }, { L: {} }, { M: [] }, { BOOL: 'true' }].map((a): Case => ({
    title: `Rejects the wrong JSON type: ${JSON.stringify(a)}`,
    docPage: 'Programming.LowLevelAPI',
    steps: [put({ a })],
    expectedError: ['SerializationException'],
  })),
];

const schemaMismatchMessage = 'The provided key element does not match the schema';
const emptyKeyMessage = (kind: string, name: string): string =>
  'One or more parameter values are not valid. The AttributeValue for a key attribute cannot ' +
  `contain an empty ${kind} value. Key: ${name}`;
const longestKey = 'x'.repeat(2048);
const oversizedKey = 'x'.repeat(2049);
const hashKeySizeMessage = `${invalidValuesPrefix}Size of hashkey has exceeded the maximum size limit of2048 bytes`;
const rangeKeySizeMessage = `${invalidValuesPrefix}Aggregated size of all range keys has exceeded the size limit of 1024 bytes`;
const invalidKeys = ['GetItem', 'DeleteItem', 'UpdateItem'].flatMap((operation) => {
  const step = (Key: object, TableName = 'plain'): Step => [operation, { TableName, Key }];
  const docPage = `API_${operation}`;
  return [
    errorCase(`${operation} rejects a missing key`, step({}), schemaMismatchMessage, docPage),
    errorCase(
      `${operation} rejects a key with the wrong attribute`,
      step({ other: key.k }),
      schemaMismatchMessage,
      docPage,
    ),
    errorCase(
      `${operation} rejects a key with an extra attribute`,
      step({ ...key, other: key.k }),
      schemaMismatchMessage,
      docPage,
    ),
    errorCase(
      `${operation} rejects a key of the wrong type`,
      step({ k: { N: '1' } }),
      schemaMismatchMessage,
      docPage,
    ),
    errorCase(
      `${operation} rejects a missing sort key`,
      step(key, 'numbers'),
      schemaMismatchMessage,
      docPage,
    ),
    errorCase(
      `${operation} rejects an empty key`,
      step({ k: { S: '' } }),
      emptyKeyMessage('string', 'k'),
      docPage,
    ),
    errorCase(
      `${operation} rejects an oversized key`,
      step({ k: { S: oversizedKey } }),
      hashKeySizeMessage,
      docPage,
    ),
    errorCase(
      `${operation} rejects an oversized sort key`,
      step({ ...key, s: { S: oversizedKey.slice(1024) } }, 'texts'),
      rangeKeySizeMessage,
      docPage,
    ),
  ];
});
const putItem = (Item: object, TableName = 'plain'): Step => ['PutItem', { TableName, Item }];
const putKeyCases: readonly Case[] = [
  errorCase(
    'PutItem rejects a missing key',
    putItem({ a: key.k }),
    `${invalidValuesPrefix}Missing the key k in the item`,
  ),
  errorCase(
    'PutItem rejects a missing sort key',
    putItem(key, 'numbers'),
    `${invalidValuesPrefix}Missing the key n in the item`,
  ),
  errorCase(
    'PutItem rejects a key of the wrong type',
    putItem({ k: { N: '1' } }),
    `${invalidValuesPrefix}Type mismatch for key k expected: S actual: N`,
  ),
  errorCase(
    'PutItem rejects an empty key',
    putItem({ k: { S: '' } }),
    emptyKeyMessage('string', 'k'),
  ),
  errorCase(
    'PutItem rejects an empty binary key',
    putItem({ ...key, b: { B: '' } }, 'bytes'),
    emptyKeyMessage('binary', 'b'),
  ),
  errorCase(
    'PutItem rejects an oversized key',
    putItem({ k: { S: oversizedKey } }),
    hashKeySizeMessage,
  ),
  errorCase(
    'PutItem rejects an oversized sort key',
    putItem({ ...key, s: { S: 'ä'.repeat(513) } }, 'texts'),
    rangeKeySizeMessage,
  ),
  {
    title: 'The maximum length is 2048 bytes.',
    docPage: 'Limits',
    steps: [
      putItem({ k: { S: longestKey }, a: { N: '1' } }),
      [
        'DeleteItem',
        { TableName: 'plain', Key: { k: { S: longestKey } }, ReturnValues: 'ALL_OLD' },
      ],
    ],
    partialResponse: { Attributes: { a: { N: '1' } } },
  },
  {
    title: 'Different notations of a number are the same key',
    docPage: namingRulesDocPage,
    steps: [
      putItem({ ...key, n: { N: '10.0' }, a: { N: '1' } }, 'numbers'),
      ['GetItem', { TableName: 'numbers', ConsistentRead: true, Key: { ...key, n: { N: '1e1' } } }],
    ],
    response: { Item: { ...key, n: { N: '10' }, a: { N: '1' } } },
  },
  {
    title: 'PutItem replaces the whole item',
    docPage: 'API_PutItem',
    steps: [put({ a: { N: '1' } }), put({ b: { N: '1' } }, { ReturnValues: 'ALL_OLD' })],
    response: attributes({ a: { N: '1' } }),
  },
];

export const numbersAndKeys: readonly Case[] = [
  ...normalizedNumbers,
  ...invalidNumbers,
  ...valueCases,
  ...invalidKeys,
  ...putKeyCases,
];
