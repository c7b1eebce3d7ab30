/** DynamoDB's request limits that are checked both before and after a body is parsed. */

export const batchWritesMax = 25;
export const batchKeysMax = 100;
export const transactionBytesMax = 4 << 20;
/** The placeholders of one request, together with the names and values that they stand for. */
export const variablesBytesMax = 2 << 20;

export const variablesTooLarge =
  'ExpressionAttributeNames and ExpressionAttributeValues have exceeded the maximum allowed size';
export const keySchemaMismatch = 'The provided key element does not match the schema';
