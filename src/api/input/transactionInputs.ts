/** The input schemas of the transaction operations. */
import {
  tableName,
  capacity,
  metrics,
  ofFailure,
  attributes,
  attributeNames,
  placeholders,
  statement,
} from './members.ts';
import { listOf, structure, text } from './shape.ts';
import type { Inputs, Shape } from './shape.ts';

const requestToken = text({ min: 1, max: 36 });
const itemsOf = (of: Shape): Shape => listOf(of, { min: 1, max: 100 });
const ofAction = { ...placeholders, ReturnValuesOnConditionCheckFailure: ofFailure };
const conditional = { 'TableName!': tableName, ConditionExpression: text(), ...ofAction };

export const transactionInputs: Inputs = {
  ExecuteTransaction: {
    'TransactStatements!': itemsOf(
      structure('ParameterizedStatement', {
        'Statement!': statement['Statement!'],
        Parameters: statement.Parameters,
        ReturnValuesOnConditionCheckFailure: ofFailure,
      }),
    ),
    ClientRequestToken: requestToken,
    ReturnConsumedCapacity: capacity,
  },
  TransactGetItems: {
    'TransactItems!': itemsOf(
      structure('TransactGetItem', {
        'Get!': structure('Get', {
          'Key!': attributes,
          'TableName!': tableName,
          ProjectionExpression: text(),
          ExpressionAttributeNames: attributeNames,
        }),
      }),
    ),
    ReturnConsumedCapacity: capacity,
  },
  TransactWriteItems: {
    'TransactItems!': itemsOf(
      structure('TransactWriteItem', {
        ConditionCheck: structure('ConditionCheck', {
          'Key!': attributes,
          'TableName!': tableName,
          'ConditionExpression!': text(),
          ...ofAction,
        }),
        Put: structure('Put', { 'Item!': attributes, ...conditional }),
        Delete: structure('Delete', { 'Key!': attributes, ...conditional }),
        Update: structure('Update', {
          'Key!': attributes,
          'UpdateExpression!': text(),
          ...conditional,
        }),
      }),
    ),
    ReturnConsumedCapacity: capacity,
    ReturnItemCollectionMetrics: metrics,
    ClientRequestToken: requestToken,
  },
};
