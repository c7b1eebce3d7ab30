/**
 * Tests how resource policies allow and deny access to clients' access keys, through the official
 * client. The key OWNER has full rights of its own, and GUEST has none.
 */
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { DynamoDBStreams } from '@aws-sdk/client-dynamodb-streams';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { matchesWildcard } from '../../../src/api/policy/wildcards.ts';
import { arnOf } from '../../../src/api/table/tableArn.ts';
import { clientConfig, plainTable } from './officialClient.ts';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const TableName = 'prices';
const ResourceArn = arnOf(TableName);
const Key = { k: { S: 'a' } };
const user = (keyId: string): string => `arn:aws:iam::000000000000:user/${keyId}`;

let endpoint: StartedEndpoint;
let owner: DynamoDB;
/** The client whose access key has no rights of its own to any table. */
let guest: DynamoDB;
let streamArn = '';

const configOf = (accessKeyId: string, url = endpoint.url) => ({
  ...clientConfig(url),
  credentials: { accessKeyId, secretAccessKey: 'secret' },
});

beforeAll(async () => {
  endpoint = await startedEndpoint({
    secrets: {
      get: () => 'secret',
      rightsOf: (keyId) => (keyId === 'OWNER' ? undefined : { read: [], write: [] }),
    },
  });
  [owner, guest] = [new DynamoDB(configOf('OWNER')), new DynamoDB(configOf('GUEST'))];
  const { TableDescription } = await owner.createTable({
    ...plainTable(TableName),
    StreamSpecification: { StreamEnabled: true, StreamViewType: 'KEYS_ONLY' },
    GlobalSecondaryIndexes: [
      {
        IndexName: 'again',
        KeySchema: plainTable('').KeySchema,
        Projection: { ProjectionType: 'ALL' },
      },
    ],
  });
  streamArn = TableDescription!.LatestStreamArn!;
});
afterAll(async () => {
  for (const client of [owner, guest]) client.destroy();
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

const allow = {
  Effect: 'Allow',
  Principal: { AWS: user('GUEST') },
  Action: 'dynamodb:GetItem',
  Resource: ResourceArn,
};
const deny = { ...allow, Effect: 'Deny', Principal: '*' };

const attachPolicy = (Statement: readonly object[], resourceArn = ResourceArn) =>
  owner.putResourcePolicy({ ResourceArn: resourceArn, Policy: JSON.stringify({ Statement }) });

const isAllowed = (pending: Promise<unknown>): Promise<boolean> =>
  pending.then(
    () => true,
    (error: Error) => (error.name === 'AccessDeniedException' ? false : Promise.reject(error)),
  );
const canRead = (client: DynamoDB): Promise<boolean> =>
  isAllowed(client.getItem({ TableName, Key }));

const withCondition = (operator: string, key: string, value: unknown): object => ({
  Condition: { [operator]: { [key]: value } },
});

it.each<[string, readonly object[], readonly ('owner' | 'guest')[]]>([
  ['allows a key more than its own rights', [allow], ['owner', 'guest']],
  ['allows nothing to another key', [{ ...allow, Principal: { AWS: user('OTHER') } }], ['owner']],
  [
    'allows nothing through an account principal',
    [{ ...allow, Principal: { AWS: '000000000000' } }],
    ['owner'],
  ],
  ['allows no other action', [{ ...allow, Action: 'dynamodb:PutItem' }], ['owner']],
  [
    'allows nothing through a condition that it cannot evaluate',
    [{ ...allow, ...withCondition('StringNotEquals', 'aws:SourceVpc', 'a') }],
    ['owner'],
  ],
  [
    'allows users that match a pattern',
    [{ ...allow, Principal: '*', ...withCondition('ArnLike', 'aws:PrincipalArn', user('G*')) }],
    ['owner', 'guest'],
  ],
  [
    'does not allow a table through an abbreviated ARN of its indexes',
    [{ ...allow, Resource: 'arn:aws:dynamodb:*:table/prices/index/*' }],
    ['owner'],
  ],
  [
    'allows through an abbreviated ARN of all resources',
    [{ ...allow, Resource: 'arn:aws:dynamodb:*' }],
    ['owner', 'guest'],
  ],
  [
    'denies a user with a path',
    [allow, { ...deny, Principal: { AWS: user('a/GUEST') } }],
    ['owner'],
  ],
  [
    'denies a user regardless of the account in its ARN',
    [
      allow,
      {
        ...deny,
        ...withCondition('ArnEquals', 'aws:PrincipalArn', user('GUEST').replace('00', '12')),
      },
    ],
    ['owner'],
  ],
  [
    'allows nothing through a wildcard for another account',
    [
      {
        ...allow,
        Principal: '*',
        ...withCondition('ArnLike', 'aws:PrincipalArn', 'arn:aws:iam::999999999999:*'),
      },
    ],
    ['owner'],
  ],
  [
    'allows nothing through an abbreviated ARN of other resources',
    [{ ...allow, Resource: 'arn:aws:dynamodb:*:*other*' }],
    ['owner'],
  ],
  ['lets a Deny override an Allow', [allow, deny], []],
  ['denies one key', [allow, { ...deny, Principal: { AWS: user('OWNER') } }], ['guest']],
  [
    'denies all keys but one',
    [allow, { ...deny, Principal: undefined, NotPrincipal: allow.Principal }],
    ['guest'],
  ],
  [
    'denies all other actions',
    [allow, { ...deny, Action: undefined, NotAction: 'dynamodb:*Policy' }],
    [],
  ],
  ['denies HTTP', [allow, { ...deny, ...withCondition('Bool', 'aws:SecureTransport', false) }], []],
  [
    'denies by user name',
    [allow, { ...deny, ...withCondition('StringNotEquals', 'aws:username', 'GUEST') }],
    ['guest'],
  ],
])('a policy %s', async (_, statements, allowedKeys) => {
  await attachPolicy(statements);
  expect([await canRead(owner), await canRead(guest)]).toEqual([
    allowedKeys.includes('owner'),
    allowedKeys.includes('guest'),
  ]);
});

it.each([
  withCondition('NotIpAddress', 'aws:SourceIp', '10.0.0.0/8'),
  withCondition('NumericEquals', 'aws:username', 1),
  withCondition('StringEquals', 'aws:username', '${aws:userid}'),
  { Principal: { AWS: 'arn:aws:iam::000000000000:role/clerk' } },
  { Action: 'dynamodb:*DataForReplication' },
  { Resource: arnOf('other') },
  { Resource: [ResourceArn, `${ResourceArn}/stream/*`] },
])('rejects a Deny that would have no effect: %j', async (overrides) => {
  const { RevisionId } = await attachPolicy([allow]);
  await expect(attachPolicy([{ ...deny, ...overrides }])).rejects.toMatchObject({
    name: 'ValidationException',
  });
  expect(await owner.getResourcePolicy({ ResourceArn })).toMatchObject({ RevisionId });
});

it('does not authorize a PartiQL statement by the name of its operation', async () => {
  const Action = ['dynamodb:PartiQLSelect', 'dynamodb:ExecuteStatement'];
  const canExecute = (client: DynamoDB, command: string): Promise<boolean> =>
    isAllowed(client.executeStatement({ Statement: `${command} FROM prices WHERE k = 'none'` }));
  await attachPolicy([{ ...allow, Action }]);
  expect([await canExecute(guest, 'SELECT *'), await canExecute(guest, 'DELETE')]).toEqual([
    true,
    false,
  ]);
  await attachPolicy([{ ...deny, Action: undefined, NotAction: [...Action, 'dynamodb:*Policy'] }]);
  expect([await canExecute(owner, 'SELECT *'), await canExecute(owner, 'DELETE')]).toEqual([
    true,
    false,
  ]);
});

it.each([
  withCondition('StringLike', 'aws:PrincipalArn', '*'),
  withCondition('ArnLike', 'aws:PrincipalArn', 'arn:aws:iam::*:user/*'),
  withCondition('StringNotEquals', 'aws:username', 'X'),
])('rejects an Allow whose condition matches everybody: %j', async (overrides) => {
  expect(await isAllowed(attachPolicy([{ ...allow, Principal: '*', ...overrides }]))).toBe(false);
});

it('denies bulk puts to a key that is denied PutItem', async () => {
  await attachPolicy([{ ...deny, Action: 'dynamodb:PutItem' }]);
  const starting = owner.startBulkPutItems({
    TableName,
    InputS3Configuration: { S3Bucket: 'files', InputFormat: 'DYNAMODB_JSON' },
    OutputS3Configuration: { S3Bucket: 'reports', OutputType: ['ERROR'] },
  });
  expect(await isAllowed(starting)).toBe(false);
});

it('distinguishes an index from its table', async () => {
  await attachPolicy([{ ...allow, Action: 'dynamodb:Scan', Resource: `${ResourceArn}/index/*` }]);
  expect(await isAllowed(guest.scan({ TableName, IndexName: 'again' }))).toBe(true);
  expect(await isAllowed(guest.scan({ TableName }))).toBe(false);
});

it('keeps the revision of an unchanged policy, and enforces ExpectedRevisionId', async () => {
  const { RevisionId: first } = await attachPolicy([allow]);
  expect((await attachPolicy([allow])).RevisionId).toBe(first);
  const change = (Sid: string) =>
    owner.putResourcePolicy({
      ResourceArn,
      Policy: JSON.stringify({ Statement: { ...allow, Sid } }),
      ExpectedRevisionId: first,
    });
  const outcomes = await Promise.allSettled([change('a'), change('b')]);
  expect(outcomes.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
});

it('gives a stream its own policy', async () => {
  const streams = new DynamoDBStreams(configOf('GUEST'));
  const canDescribe = (): Promise<boolean> =>
    isAllowed(streams.describeStream({ StreamArn: streamArn }));
  await attachPolicy([{ ...allow, Action: 'dynamodb:*', Resource: '*' }]);
  expect(await canDescribe()).toBe(false);
  await attachPolicy(
    [{ ...allow, Action: 'dynamodb:DescribeStream', Resource: streamArn }],
    streamArn,
  );
  expect(await canDescribe()).toBe(true);
  await owner.deleteResourcePolicy({ ResourceArn: streamArn });
  expect([await canDescribe(), await canRead(guest)]).toEqual([false, true]);
  streams.destroy();
});

it(
  'a policy is also enforced by endpoints other than the one that attached it',
  { tags: 'full' },
  async () => {
    await attachPolicy([allow]);
    const otherClient = new DynamoDB(configOf('GUEST', await endpoint.startSecond()));
    expect(await canRead(otherClient)).toBe(true);
    await attachPolicy([allow, deny]);
    await expect.poll(() => canRead(otherClient), { timeout: 20_000 }).toBe(false);
    otherClient.destroy();
  },
);

it('matches a pattern exactly when the equivalent regular expression does', async () => {
  const textOf = (...letters: string[]) =>
    fc.string({ unit: fc.constantFrom(...letters), maxLength: 8 });
  await fc.assert(
    fc.property(textOf('a', 'b', '*'), textOf('a', 'b', '*', '?'), (text, pattern) => {
      const expression = new RegExp(`^${pattern.replaceAll('?', '.').replaceAll('*', '.*')}$`);
      return matchesWildcard(text, pattern) === expression.test(text);
    }),
    { seed: 1, numRuns: 2_000 },
  );
});
