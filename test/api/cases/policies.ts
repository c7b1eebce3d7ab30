/**
 * Cases for resource policies: storing them, validating them, and enforcing a `Deny` that applies
 * to every principal.
 */
import { expect } from 'vitest';
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { invalid } from './builders.ts';

const arnOf = (name: string): string => `arn:aws:dynamodb:local:000000000000:table/${name}`;
const allow = {
  Effect: 'Allow',
  Principal: { AWS: 'arn:aws:iam::000000000000:root' },
  Action: 'dynamodb:GetItem',
  Resource: '*',
};
const deny = { ...allow, Effect: 'Deny', Principal: '*' };
const policy = (...Statement: object[]): string =>
  JSON.stringify({ Version: '2012-10-17', Statement });

const table = (TableName: string, extra: object = {}): object => ({
  TableName,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  ...extra,
});
const TableName = 'with-policy';
export const sharedPolicyTables = [table(TableName)];

const ResourceArn = arnOf(TableName);
const put = (Policy: string, extra: object = {}): Step => [
  'PutResourcePolicy',
  { ResourceArn, Policy, ...extra },
];
const get: Step = ['GetResourcePolicy', { ResourceArn }];
const remove = (extra: object = {}): Step => ['DeleteResourcePolicy', { ResourceArn, ...extra }];
const revision = { RevisionId: expect.stringMatching(/^\d+$/) as unknown };

const docPage = 'API_PutResourcePolicy';
const successCase = (title: string, steps: readonly Step[], expectedFields: object): Case => ({
  title,
  docPage,
  steps,
  partialResponse: expectedFields,
});
const errorCase = (title: string, steps: readonly Step[], name: string, message = ''): Case => {
  return { title, docPage, steps, expectedError: [`${name}Exception`, message] };
};
const malformedPolicyCase = (title: string, text: string, reason = ''): Case =>
  errorCase(title, [put(text)], 'Validation', `${invalid}Invalid policy document: ${reason}`);

const storage: readonly Case[] = [
  successCase(
    'Returns the resource-based policy document attached to the resource',
    [put(policy(allow)), get],
    { Policy: policy(allow), ...revision },
  ),
  successCase(
    'ResourcePolicy: will be attached to the table',
    [
      ['CreateTable', table('policy1', { ResourcePolicy: policy(allow) })],
      ['GetResourcePolicy', { ResourceArn: arnOf('policy1') }],
    ],
    { Policy: policy(allow) },
  ),
  successCase(
    'DeleteResourcePolicy returns the revision that it deleted',
    [put(policy(allow)), remove()],
    revision,
  ),
  {
    title: 'DeleteResourcePolicy is an idempotent operation',
    docPage,
    steps: [remove(), remove()],
    response: {},
  },
  errorCase('GetResourcePolicy fails for a nonexistent policy', [remove(), get], 'PolicyNotFound'),
  errorCase(
    'deleting a nonexistent policy fails if you specify an ExpectedRevisionId',
    [remove(), remove({ ExpectedRevisionId: '1' })],
    'PolicyNotFound',
  ),
  successCase(
    'specify NO_POLICY for the revision ID',
    [remove(), put(policy(allow), { ExpectedRevisionId: 'NO_POLICY' })],
    revision,
  ),
  ...['NO_POLICY', '1'].map((ExpectedRevisionId) =>
    errorCase(
      `rejects an ExpectedRevisionId that does not match: ${ExpectedRevisionId}`,
      [put(policy(allow)), put(policy(allow), { ExpectedRevisionId })],
      'PolicyNotFound',
    ),
  ),
  successCase('The maximum size is 20 KB', [put(policy(allow).padEnd(20_480))], revision),
  errorCase('DynamoDB counts whitespaces', [put(policy(allow).padEnd(20_481))], 'Validation'),
  errorCase(
    'rejects a nonexistent table',
    [put(policy(allow), { ResourceArn: arnOf('none') })],
    'ResourceNotFound',
  ),
  errorCase(
    'rejects a nonexistent stream',
    [put(policy(allow), { ResourceArn: `${ResourceArn}/stream/2024` })],
    'ResourceNotFound',
  ),
  errorCase(
    'an index cannot have its own policy',
    [put(policy(allow), { ResourceArn: `${ResourceArn}/index/one` })],
    'Validation',
  ),
  errorCase(
    'CreateTable rejects an invalid policy',
    [['CreateTable', table('policy2', { ResourcePolicy: '{' })]],
    'Validation',
  ),
  errorCase(
    'Block Public Access rejects a policy that allows every principal',
    [put(policy({ ...allow, Principal: '*' }))],
    'AccessDenied',
  ),
  errorCase(
    'a policy that locks out the caller requires confirmation',
    [put(policy({ ...deny, Action: 'dynamodb:*' }))],
    'AccessDenied',
  ),
  successCase(
    'the root principal can perform DeleteResourcePolicy even if the policy denies it',
    [put(policy({ ...deny, Action: '*' }), { ConfirmRemoveSelfResourceAccess: true }), remove()],
    revision,
  ),
];

const documents: readonly Case[] = [
  ...['', 'policy', '{"Statement": ['].map((text) =>
    malformedPolicyCase(`rejects invalid JSON: ${text}`, text),
  ),
  ...['[]', 'null', '{}', '{"Statement": []}'].map((text) =>
    malformedPolicyCase(`rejects JSON that is not a policy: ${text}`, text),
  ),
  malformedPolicyCase(
    'rejects very deeply nested lists',
    `${'['.repeat(10_000)}${']'.repeat(10_000)}`,
  ),
  ...Object.keys(allow).map((field) =>
    malformedPolicyCase(
      `a statement requires the field ${field}`,
      policy({ ...allow, [field]: undefined }),
      `Missing required field ${field}`,
    ),
  ),
  ...[
    { Effect: 'Maybe' },
    { Actions: '*' },
    { NotAction: '*' },
    { Principal: { AWS: 'nobody' } },
    { Resource: 'music' },
    { Condition: { Bool: true } },
  ].map((invalidFields) =>
    malformedPolicyCase(
      `rejects an invalid statement: ${JSON.stringify(invalidFields)}`,
      policy({ ...allow, ...invalidFields }),
    ),
  ),
  ...['s3:GetObject', 'dynamodb:Nothing', 'dynamodb:GetRecords', 'dynamodb:ListStreams'].map(
    (Action) =>
      malformedPolicyCase(
        `rejects an action that does not apply to tables: ${Action}`,
        policy({ ...allow, Action }),
        `The following action names are invalid: "${Action}"`,
      ),
  ),
];

const item = { TableName, Key: key };
const deniedCase = (action: string, step: Step): Case =>
  errorCase(
    `a Deny of ${action} applies to ${step[0]}`,
    [put(policy({ ...deny, Action: `dynamodb:${action}`, Resource: ResourceArn })), step],
    'AccessDenied',
  );
const select = { Statement: `SELECT * FROM "${TableName}" WHERE k = 'a'` };

const enforcement: readonly Case[] = [
  deniedCase('GetItem', ['GetItem', item]),
  deniedCase('get*', ['GetItem', { ...item, TableName: ResourceArn }]),
  deniedCase('GetItem', ['TransactGetItems', { TransactItems: [{ Get: item }] }]),
  deniedCase('DeleteItem', ['TransactWriteItems', { TransactItems: [{ Delete: item }] }]),
  deniedCase('BatchGetItem', ['BatchGetItem', { RequestItems: { [TableName]: { Keys: [key] } } }]),
  deniedCase('PartiQLSelect', ['ExecuteStatement', select]),
  deniedCase('PartiQLSelect', ['BatchExecuteStatement', { Statements: [select] }]),
  deniedCase('PartiQLSelect', ['ExecuteTransaction', { TransactStatements: [select] }]),
  deniedCase('DeleteTable', ['DeleteTable', { TableName }]),
  deniedCase('ListTagsOfResource', ['ListTagsOfResource', { ResourceArn }]),
  deniedCase('ExportTableToPointInTime', [
    'ExportTableToPointInTime',
    { TableArn: ResourceArn, S3Bucket: 'bucket' },
  ]),
  {
    title: 'a deleted policy is no longer enforced',
    docPage,
    steps: [put(policy(deny)), remove(), ['GetItem', item]],
    response: {},
  },
];

export const policies: readonly Case[] = [...storage, ...documents, ...enforcement];
