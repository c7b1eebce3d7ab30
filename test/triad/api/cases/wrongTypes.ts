/**
 * Cases for parameters of the wrong JSON type, which are rejected before any value is validated.
 */
import { key, put } from './case.ts';
import type { Case } from './case.ts';

const unexpectedMapMessage = 'Start of structure or map found where not expected';
const unexpectedListMessage = 'Start of list found where not expected';
/**
 * For each parameter, the error message for a number, a string, a boolean, a list and a map, in
 * that order. Undefined marks the correct type.
 */
const expectedMessages = {
  TableName: [
    'NUMBER_VALUE cannot be converted to String',
    undefined,
    'TRUE_VALUE cannot be converted to String',
    unexpectedListMessage,
    unexpectedMapMessage,
  ],
  Limit: [
    undefined,
    'STRING_VALUE cannot be converted to Integer',
    'TRUE_VALUE cannot be converted to Integer',
    unexpectedListMessage,
    unexpectedMapMessage,
  ],
  ConsistentRead: [
    'NUMBER_VALUE cannot be converted to Boolean',
    'Unexpected token received from parser',
    undefined,
    unexpectedListMessage,
    unexpectedMapMessage,
  ],
  AttributesToGet: [
    'Unexpected field type',
    'Unexpected field type',
    'Unexpected field type',
    undefined,
    unexpectedMapMessage,
  ],
  ExclusiveStartKey: [
    'Unexpected field type',
    'Unexpected field type',
    'Unexpected field type',
    unexpectedListMessage,
    undefined,
  ],
};
const samples = [1, 'x', true, [], {}];

const scans = Object.entries(expectedMessages).flatMap(([name, messages]) =>
  messages.flatMap((message, i): Case[] =>
    message === undefined
      ? []
      : [
          {
            title: `${name} rejects ${JSON.stringify(samples[i])}`,
            docPage: 'API_Scan',
            // The request also has an invalid Select and no valid table, but the type error is
            // reported first.
            steps: [['Scan', { Select: 'x', [name]: samples[i] }]],
            expectedError: ['SerializationException', message],
          },
        ],
  ),
);

const values = (
  [
    [5, 'Unexpected value type in payload'],
    [[], unexpectedListMessage],
    [{ S: 5 }, 'NUMBER_VALUE cannot be converted to String'],
    [{ N: 5 }, 'NUMBER_VALUE cannot be converted to String'],
    [{ B: 5 }, 'only base-64-encoded strings are convertible to bytes'],
    [{ BOOL: 'x' }, 'Unexpected token received from parser'],
    [{ SS: 'x' }, 'Unexpected field type'],
    [{ NS: [5] }, 'NUMBER_VALUE cannot be converted to String'],
    [{ L: {} }, unexpectedMapMessage],
    [{ L: [{ M: { a: 'x' } }] }, 'Unexpected value type in payload'],
  ] as const
).map(([value, message]): Case => ({
  title: `Rejects the attribute value ${JSON.stringify(value)}`,
  docPage: 'API_AttributeValue',
  steps: [put({ a: value })],
  expectedError: ['SerializationException', message],
}));

export const wrongTypes: readonly Case[] = [
  ...scans,
  ...values,
  {
    title: 'Unknown parameters are ignored',
    docPage: 'API_GetItem',
    steps: [['GetItem', { TableName: 'plain', Key: key, Unknown: [5], constructor: 5 }]],
    response: {},
  },
];
