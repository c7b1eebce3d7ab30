/**
 * The type of an API test case, and builders for common requests. A case pairs a statement from
 * AWS's documentation with requests that demonstrate it. The runner replaces the string `KEY` with
 * a partition key that is unique to the case. The shared tables are defined in `tables.ts`.
 */
export type Step = readonly [operation: string, request: object];

export interface Case {
  /** The test title: a quotation or paraphrase of the behaviour that `docPage` describes. */
  readonly title: string;
  /** The page of AWS's documentation, or a thread in which an AWS user quotes the behaviour. */
  readonly docPage: string;
  /** The last step is the request under test. The earlier steps set it up and must succeed. */
  readonly steps: readonly Step[];
  /** The complete expected response to the last step. */
  readonly response?: object;
  /** Fields that the response to the last step must contain. */
  readonly partialResponse?: object;
  /** Whether to repeat the last step until its response matches. */
  readonly isEventual?: boolean;
  /** The expected error of the last step: its name, and a prefix of its message. */
  readonly expectedError?: readonly [name: string, message?: string];
}

export const key = { k: { S: 'KEY' } };

export const put = (attributes: object, extra: object = {}): Step => [
  'PutItem',
  { TableName: 'plain', Item: { ...key, ...attributes }, ...extra },
];
export const get = (extra: object = {}): Step => [
  'GetItem',
  { TableName: 'plain', Key: key, ConsistentRead: true, ...extra },
];
export const update = (UpdateExpression: string, values?: object, extra: object = {}): Step => [
  'UpdateItem',
  {
    TableName: 'plain',
    Key: key,
    UpdateExpression,
    ReturnValues: 'ALL_NEW',
    ...(values && { ExpressionAttributeValues: values }),
    ...extra,
  },
];
/** The expected response of a write that returns the case's item with these attributes. */
export const attributes = (values: object): object => ({ Attributes: { ...key, ...values } });
