/**
 * Cases for resource policies: storing them, validating them, and enforcing a `Deny` that applies
 * to every principal.
 */
import { expect } from 'vitest';
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { invalid } from './parts.ts';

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

const table = (TableName: string, more: object = {}): object => ({
  TableName,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  ...more,
});
const TableName = 'with-policy';
export const sharedPolicies = [table(TableName)];

const ResourceArn = arnOf(TableName);
const put = (Policy: string, more: object = {}): Step => [
  'PutResourcePolicy',
  { ResourceArn, Policy, ...more },
];
const get: Step = ['GetResourcePolicy', { ResourceArn }];
const remove = (more: object = {}): Step => ['DeleteResourcePolicy', { ResourceArn, ...more }];
const revision = { RevisionId: expect.stringMatching(/^\d+$/) as unknown };

const page = 'API_PutResourcePolicy';
const gives = (says: string, steps: readonly Step[], part: object): Case => ({
  says,
  page,
  steps,
  part,
});
const refuses = (says: string, steps: readonly Step[], name: string, message = ''): Case => {
  return { says, page, steps, refused: [`${name}Exception`, message] };
};
const malformed = (says: string, text: string, why = ''): Case =>
  refuses(says, [put(text)], 'Validation', `${invalid}Invalid policy document: ${why}`);

const kept: readonly Case[] = [
  gives(
    'Returns the resource-based policy document attached to the resource',
    [put(policy(allow)), get],
    { Policy: policy(allow), ...revision },
  ),
  gives(
    'ResourcePolicy: will be attached to the table',
    [
      ['CreateTable', table('policy1', { ResourcePolicy: policy(allow) })],
      ['GetResourcePolicy', { ResourceArn: arnOf('policy1') }],
    ],
    { Policy: policy(allow) },
  ),
  gives('DeleteResourcePolicy returns the revision that it deleted', [put(policy(allow)), remove()], revision),
  {
    says: 'DeleteResourcePolicy is an idempotent operation',
    page,
    steps: [remove(), remove()],
    answer: {},
  },
  refuses('GetResourcePolicy fails for a nonexistent policy', [remove(), get], 'PolicyNotFound'),
  refuses(
    'deleting a nonexistent policy fails if you specify an ExpectedRevisionId',
    [remove(), remove({ ExpectedRevisionId: '1' })],
    'PolicyNotFound',
  ),
  gives(
    'specify NO_POLICY for the revision ID',
    [remove(), put(policy(allow), { ExpectedRevisionId: 'NO_POLICY' })],
    revision,
  ),
  ...['NO_POLICY', '1'].map((ExpectedRevisionId) =>
    refuses(
      `rejects an ExpectedRevisionId that does not match: ${ExpectedRevisionId}`,
      [put(policy(allow)), put(policy(allow), { ExpectedRevisionId })],
      'PolicyNotFound',
    ),
  ),
  gives('The maximum size is 20 KB', [put(policy(allow).padEnd(20_480))], revision),
  refuses('DynamoDB counts whitespaces', [put(policy(allow).padEnd(20_481))], 'Validation'),
  refuses(
    'rejects a nonexistent table',
    [put(policy(allow), { ResourceArn: arnOf('none') })],
    'ResourceNotFound',
  ),
  refuses(
    'rejects a nonexistent stream',
    [put(policy(allow), { ResourceArn: `${ResourceArn}/stream/2024` })],
    'ResourceNotFound',
  ),
  refuses(
    'an index cannot have its own policy',
    [put(policy(allow), { ResourceArn: `${ResourceArn}/index/one` })],
    'Validation',
  ),
  refuses(
    'CreateTable rejects an invalid policy',
    [['CreateTable', table('policy2', { ResourcePolicy: '{' })]],
    'Validation',
  ),
  refuses('Block Public Access rejects a policy that allows every principal', [put(policy({ ...allow, Principal: '*' }))], 'AccessDenied'),
  refuses(
    'a policy that locks out the caller requires confirmation',
    [put(policy({ ...deny, Action: 'dynamodb:*' }))],
    'AccessDenied',
  ),
  gives(
    'the root principal can perform DeleteResourcePolicy even if the policy denies it',
    [put(policy({ ...deny, Action: '*' }), { ConfirmRemoveSelfResourceAccess: true }), remove()],
    revision,
  ),
];

const documents: readonly Case[] = [
  ...['', 'policy', '{"Statement": ['].map((text) => malformed(`rejects invalid JSON: ${text}`, text)),
  ...['[]', 'null', '{}', '{"Statement": []}'].map((text) => malformed(`rejects JSON that is not a policy: ${text}`, text)),
  malformed('rejects very deeply nested lists', `${'['.repeat(10_000)}${']'.repeat(10_000)}`),
  ...Object.keys(allow).map((field) =>
    malformed(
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
  ].map((wrong) =>
    malformed(`rejects an invalid statement: ${JSON.stringify(wrong)}`, policy({ ...allow, ...wrong })),
  ),
  ...['s3:GetObject', 'dynamodb:Nothing', 'dynamodb:GetRecords', 'dynamodb:ListStreams'].map(
    (Action) =>
      malformed(
        `rejects an action that does not apply to tables: ${Action}`,
        policy({ ...allow, Action }),
        `The following action names are invalid: "${Action}"`,
      ),
  ),
];

const item = { TableName, Key: key };
const denied = (action: string, step: Step): Case =>
  refuses(
    `a Deny of ${action} applies to ${step[0]}`,
    [put(policy({ ...deny, Action: `dynamodb:${action}`, Resource: ResourceArn })), step],
    'AccessDenied',
  );
const select = { Statement: `SELECT * FROM "${TableName}" WHERE k = 'a'` };

const enforced: readonly Case[] = [
  denied('GetItem', ['GetItem', item]),
  denied('get*', ['GetItem', { ...item, TableName: ResourceArn }]),
  denied('GetItem', ['TransactGetItems', { TransactItems: [{ Get: item }] }]),
  denied('DeleteItem', ['TransactWriteItems', { TransactItems: [{ Delete: item }] }]),
  denied('BatchGetItem', ['BatchGetItem', { RequestItems: { [TableName]: { Keys: [key] } } }]),
  denied('PartiQLSelect', ['ExecuteStatement', select]),
  denied('PartiQLSelect', ['BatchExecuteStatement', { Statements: [select] }]),
  denied('PartiQLSelect', ['ExecuteTransaction', { TransactStatements: [select] }]),
  denied('DeleteTable', ['DeleteTable', { TableName }]),
  denied('ListTagsOfResource', ['ListTagsOfResource', { ResourceArn }]),
  denied('ExportTableToPointInTime', [
    'ExportTableToPointInTime',
    { TableArn: ResourceArn, S3Bucket: 'bucket' },
  ]),
  {
    says: 'a deleted policy is no longer enforced',
    page,
    steps: [put(policy(deny)), remove(), ['GetItem', item]],
    answer: {},
  },
];

export const policies: readonly Case[] = [...kept, ...documents, ...enforced];
