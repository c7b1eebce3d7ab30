/**
 * Cases for resource policies: storing them, validating them, and enforcing a `Deny` that applies
 * to every principal.
 */
import { expect } from 'vitest';
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { invalidValuesPrefix } from './builders.ts';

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
const putPolicy = (Policy: string, extra: object = {}): Step => [
  'PutResourcePolicy',
  { ResourceArn, Policy, ...extra },
];
const getPolicy: Step = ['GetResourcePolicy', { ResourceArn }];
const deletePolicy = (extra: object = {}): Step => [
  'DeleteResourcePolicy',
  { ResourceArn, ...extra },
];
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
  errorCase(
    title,
    [putPolicy(text)],
    'Validation',
    `${invalidValuesPrefix}Invalid policy document: ${reason}`,
  );

const storageCases: readonly Case[] = [
  successCase(
    'Returns the resource-based policy document attached to the resource',
    [putPolicy(policy(allow)), getPolicy],
    { Policy: policy(allow), ...revision },
  ),
  successCase(
    'CreateTable attaches its ResourcePolicy to the table',
    [
      ['CreateTable', table('policy1', { ResourcePolicy: policy(allow) })],
      ['GetResourcePolicy', { ResourceArn: arnOf('policy1') }],
    ],
    { Policy: policy(allow) },
  ),
  successCase(
    'DeleteResourcePolicy returns the revision that it deleted',
    [putPolicy(policy(allow)), deletePolicy()],
    revision,
  ),
  {
    title: 'DeleteResourcePolicy is an idempotent operation',
    docPage,
    steps: [deletePolicy(), deletePolicy()],
    response: {},
  },
  errorCase(
    'GetResourcePolicy fails for a nonexistent policy',
    [deletePolicy(), getPolicy],
    'PolicyNotFound',
  ),
  errorCase(
    'deleting a nonexistent policy fails if you specify an ExpectedRevisionId',
    [deletePolicy(), deletePolicy({ ExpectedRevisionId: '1' })],
    'PolicyNotFound',
  ),
  successCase(
    'the revision ID NO_POLICY matches a table that has no policy',
    [deletePolicy(), putPolicy(policy(allow), { ExpectedRevisionId: 'NO_POLICY' })],
    revision,
  ),
  ...['NO_POLICY', '1'].map((ExpectedRevisionId) =>
    errorCase(
      `rejects an ExpectedRevisionId that does not match: ${ExpectedRevisionId}`,
      [putPolicy(policy(allow)), putPolicy(policy(allow), { ExpectedRevisionId })],
      'PolicyNotFound',
    ),
  ),
  successCase('The maximum size is 20 KB', [putPolicy(policy(allow).padEnd(20_480))], revision),
  errorCase(
    'whitespace counts towards the size limit',
    [putPolicy(policy(allow).padEnd(20_481))],
    'Validation',
  ),
  errorCase(
    'rejects a nonexistent table',
    [putPolicy(policy(allow), { ResourceArn: arnOf('none') })],
    'ResourceNotFound',
  ),
  errorCase(
    'rejects a nonexistent stream',
    [putPolicy(policy(allow), { ResourceArn: `${ResourceArn}/stream/2024` })],
    'ResourceNotFound',
  ),
  errorCase(
    'an index cannot have its own policy',
    [putPolicy(policy(allow), { ResourceArn: `${ResourceArn}/index/one` })],
    'Validation',
  ),
  errorCase(
    'CreateTable rejects an invalid policy',
    [['CreateTable', table('policy2', { ResourcePolicy: '{' })]],
    'Validation',
  ),
  errorCase(
    'Block Public Access rejects a policy that allows every principal',
    [putPolicy(policy({ ...allow, Principal: '*' }))],
    'AccessDenied',
  ),
  errorCase(
    'a policy that locks out the caller requires confirmation',
    [putPolicy(policy({ ...deny, Action: 'dynamodb:*' }))],
    'AccessDenied',
  ),
  successCase(
    'the root principal can perform DeleteResourcePolicy even if the policy denies it',
    [
      putPolicy(policy({ ...deny, Action: '*' }), { ConfirmRemoveSelfResourceAccess: true }),
      deletePolicy(),
    ],
    revision,
  ),
];

const validationCases: readonly Case[] = [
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
    [putPolicy(policy({ ...deny, Action: `dynamodb:${action}`, Resource: ResourceArn })), step],
    'AccessDenied',
  );
const select = { Statement: `SELECT * FROM "${TableName}" WHERE k = 'a'` };

const enforcementCases: readonly Case[] = [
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
    steps: [putPolicy(policy(deny)), deletePolicy(), ['GetItem', item]],
    response: {},
  },
];

export const policies: readonly Case[] = [...storageCases, ...validationCases, ...enforcementCases];
