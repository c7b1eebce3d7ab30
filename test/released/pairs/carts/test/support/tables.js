import { scratchTables } from 'bisim/dynamodb';

const TableName = process.env.CARTS_TABLE;

export const tables = scratchTables({
  tables: [
    {
      TableName,
      KeySchema: [
        { AttributeName: 'cart', KeyType: 'HASH' },
        { AttributeName: 'sku', KeyType: 'RANGE' },
      ],
      AttributeDefinitions: [
        { AttributeName: 'cart', AttributeType: 'S' },
        { AttributeName: 'sku', AttributeType: 'S' },
      ],
    },
  ],
  items: {
    [TableName]: [
      { cart: 'c1', sku: 'mug', cents: 900 },
      { cart: 'c1', sku: 'tea', cents: 400 },
    ],
  },
});
