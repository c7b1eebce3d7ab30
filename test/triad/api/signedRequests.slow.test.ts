/**
 * Tests the forms that a signed request can take, gzip bodies, and that the ARNs in a response name
 * the region that the request was signed for.
 */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { errorInRegion } from '../../../src/api/callerRegion.ts';
import { onDemandThrottled } from '../../../src/api/errors.ts';
import type { Json } from '../../../src/api/errors.ts';
import { table } from './cases/vectorBuilders.ts';
import { signerOf } from './signer.ts';
import { headersFor, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const signer = signerOf('app', 'secret');
type Unsigned = Parameters<typeof signer.presign>[0];

let endpoint: StartedEndpoint;
beforeAll(async () => {
  endpoint = await startedEndpoint({ secrets: new Map([['app', 'secret']]), hasArchive: true });
});
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

function unsignedRequest(extra: Partial<Unsigned> = {}, operation = 'ListTables'): Unsigned {
  const { host, hostname, protocol } = new URL(endpoint.url);
  const headers = { host, ...headersFor(operation), ...extra.headers };
  return { method: 'POST', protocol, hostname, path: '/', body: '{}', ...extra, headers };
}

async function send(signed: Unsigned, path = '/', extra: OutgoingHttpHeaders = {}): Promise<Json> {
  const headers = { ...signed.headers, ...extra };
  const sent = request(endpoint.url, { method: 'POST', path, headers }).end(signed.body);
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  return JSON.parse((await text(response)) || '{}') as Json;
}

const outcomeOf = async (...args: Parameters<typeof send>): Promise<string> =>
  String((await send(...args))['__type']).split('#')[1] ?? 'ok';

describe('Signature Version 4', () => {
  it.each<readonly [string, Partial<Unsigned>]>([
    ['/?b=2&a-b=%7e&b=1&a&c=x%20%2a', { query: { b: ['2', '1'], 'a-b': '~', a: '', c: 'x *' } }],
    ['//', {}],
    ['/a/./b/..//c%20d/', { path: '/a/c%20d/' }],
    ['http://127.0.0.1?a=1', { query: { a: '1' } }],
  ])('covers the target %s', async (target, parts) => {
    const signed = await signer.sign(unsignedRequest(parts));
    expect(await outcomeOf(signed, target)).toBe('ok');
    expect(await outcomeOf(signed, `${target}x`)).toBe('InvalidSignatureException');
  });

  it('covers each value of a repeated header, in order', async () => {
    const signed = await signer.sign(unsignedRequest({ headers: { tag: 'a, b,c d' } }));
    expect(await outcomeOf(signed, '/', { tag: ['a, b', 'c\td'] })).toBe('ok');
    expect(await outcomeOf(signed, '/', { tag: ['c d', 'a, b'] })).toBe(
      'InvalidSignatureException',
    );
  });

  // Formats a date as X-Amz-Date does, in the basic format of ISO 8601.
  const formatIsoBasic = (date: Date): string => date.toISOString().replace(/[-:]|\.\d+/g, '');
  /** The SDK's signer always uses X-Amz-Date, so this builds the canonical request by hand. */
  async function signedWithDate(signingDate: Date, date: string): Promise<Unsigned> {
    const headers = Object.entries({ ...unsignedRequest().headers, date }).sort(([a], [b]) =>
      a.localeCompare(b),
    );
    const names = headers.map(([name]) => name).join(';');
    const lines = headers.map((header) => header.join(':'));
    const canonical = ['POST', '/', '', ...lines, '', names, hash('sha256', '{}')].join('\n');
    const scope = `${formatIsoBasic(signingDate).slice(0, 8)}/local/dynamodb/aws4_request`;
    const toSign = [
      'AWS4-HMAC-SHA256',
      formatIsoBasic(signingDate),
      scope,
      hash('sha256', canonical),
    ];
    const signature = await signer.sign(toSign.join('\n'), { signingDate });
    const authorization = `AWS4-HMAC-SHA256 Credential=app/${scope}, SignedHeaders=${names}, Signature=${signature}`;
    return unsignedRequest({ headers: { date, authorization } });
  }

  it.each([
    ['HTTP', (date: Date): string => date.toUTCString()],
    ['RFC 2822', (date: Date): string => date.toUTCString().replace('GMT', '-0000')],
    ['ISO 8601', formatIsoBasic],
  ])('takes the time from a Date header in %s format', async (_, format) => {
    const [now, earlier] = [new Date(), new Date(Date.now() - 3_600_000)];
    expect(await outcomeOf(await signedWithDate(now, format(now)))).toBe('ok');
    const expired = await signedWithDate(earlier, format(earlier));
    expect((await send(expired))['message']).toContain('Signature expired');
    expect(await outcomeOf(expired, '/', { date: format(now) })).toBe('InvalidSignatureException');
    expect(await outcomeOf(expired, '/', { date: 'today' })).toBe('IncompleteSignatureException');
  });

  it.each([
    [200, '{}', 'ok'],
    [5, '{}', 'InvalidSignatureException'],
    [200, '{"Limit":1}', 'InvalidSignatureException'],
  ])('checks a URL presigned for %i s and sent with %s', async (expiresIn, body, expected) => {
    const signed = await signer.presign(unsignedRequest(), {
      expiresIn,
      signingDate: new Date(Date.now() - 10_000),
      unhoistableHeaders: new Set(['x-amz-target']),
    });
    const query = new URLSearchParams(signed.query as Record<string, string>).toString();
    expect(await outcomeOf({ ...signed, body }, `/?${query}`)).toBe(expected);
  });
});

describe('gzip bodies', () => {
  const headers = { 'content-encoding': 'gzip' };
  const padding = gzipSync(Buffer.alloc(1 << 20, ' '));
  const gzipWithPadding = (megabytes: number): Buffer =>
    Buffer.concat([gzipSync('{}'), ...Array<Buffer>(megabytes).fill(padding)]);

  it.each([
    ['within the size limit', gzipWithPadding(15), 'ok'],
    ['just above it', gzipWithPadding(16), 'RequestEntityTooLargeException'],
    ['of 4 GB', gzipWithPadding(4_096), 'RequestEntityTooLargeException'],
    ['with too many nodes', gzipSync(`{"a":[${'0,'.repeat(1 << 20)}0]}`), 'ValidationException'],
    ['that is truncated', gzipWithPadding(0).subarray(0, -3), 'SerializationException'],
    ['that is not compressed', Buffer.from('{}'), 'SerializationException'],
  ])('handles content %s', async (_, body, expected) => {
    expect(await outcomeOf(await signer.sign(unsignedRequest({ headers, body })))).toBe(expected);
  });

  it('checks the signature before decompressing', async () => {
    expect(await outcomeOf(unsignedRequest({ headers, body: gzipWithPadding(16) }))).toBe(
      'MissingAuthenticationTokenException',
    );
  });
});

describe('ARNs', () => {
  const signingRegion = 'eu-west-1';
  const call = async (operation: string, input: object): Promise<Json> =>
    send(
      await signer.sign(unsignedRequest({ body: JSON.stringify(input) }, operation), {
        signingRegion,
      }),
    );
  const valuesOf = (json: Json, name: string): string[] =>
    [...JSON.stringify(json).matchAll(new RegExp(`"${name}":"([^"]*)"`, 'g'))].map(
      (match) => match[1]!,
    );
  const withLocalRegion = (arn: string): string => arn.replace(signingRegion, 'local');
  const arn = `arn:aws:dynamodb:${signingRegion}:000000000000:table/first`;
  const Item = { k: { S: withLocalRegion(arn) } };

  beforeAll(async () => {
    const StreamSpecification = { StreamEnabled: true, StreamViewType: 'KEYS_ONLY' };
    for (const TableName of ['first', 'second']) {
      await call('CreateTable', table(TableName, [], { StreamSpecification }));
      expect(await call('PutItem', { TableName, Item })).toEqual({});
    }
  });

  it.each([arn, withLocalRegion(arn)])(
    'name the signing region in responses about %s',
    async (TableName) => {
      expect(await call('DescribeTable', { TableName })).toHaveProperty('Table.TableArn', arn);
      const [backup] = valuesOf(
        await call('CreateBackup', { TableName, BackupName: 'copy' }),
        'BackupArn',
      );
      const described = await call('DescribeBackup', {
        BackupArn: backup!.replace(arn, TableName),
      });
      expect(valuesOf(described, '\\w+Arn')).toEqual([
        expect.stringContaining(`${arn}/backup/`),
        arn,
      ]);

      const [stream] = valuesOf(await call('ListStreams', { Limit: 1 }), 'LastEvaluatedStreamArn');
      expect(stream).toContain(`${arn}/stream/`);
      const StreamArn = stream!.replace(arn, TableName);
      expect(
        valuesOf(await call('ListStreams', { ExclusiveStartStreamArn: StreamArn }), 'TableName'),
      ).toEqual(['second']);
      const records: unknown[] = [];
      for (const ShardId of valuesOf(await call('DescribeStream', { StreamArn }), 'ShardId')) {
        const iterator = await call('GetShardIterator', {
          StreamArn,
          ShardId,
          ShardIteratorType: 'TRIM_HORIZON',
        });
        records.push((await call('GetRecords', iterator))['Records']);
      }
      expect(records.flat()).toMatchObject([
        { awsRegion: signingRegion, dynamodb: { Keys: Item } },
      ]);
    },
  );

  it('of exports work with either region, but not with a third', async () => {
    const PointInTimeRecoverySpecification = { PointInTimeRecoveryEnabled: true };
    await call('UpdateContinuousBackups', { TableName: arn, PointInTimeRecoverySpecification });
    const exportResponse = await call('ExportTableToPointInTime', {
      TableArn: withLocalRegion(arn),
      S3Bucket: 'files',
    });
    const [exportArn = ''] = valuesOf(exportResponse, 'ExportArn');
    expect(exportArn).toContain(`${arn}/export/`);
    for (const ExportArn of [exportArn, withLocalRegion(exportArn)])
      expect(valuesOf(await call('DescribeExport', { ExportArn }), '\\w+Arn')).toEqual([
        arn,
        exportArn,
      ]);
    for (const TableArn of [arn, withLocalRegion(arn)])
      expect(valuesOf(await call('ListExports', { TableArn }), 'ExportArn')).toEqual([exportArn]);
    const ExportArn = exportArn.replace(signingRegion, 'us-west-2');
    expect((await call('DescribeExport', { ExportArn }))['__type']).toMatch(/#Validation/);
  });

  it.each(['local', 'us-west-2'])(
    'are enforced in policies that name the region %s',
    async (region) => {
      const Resource = arn.replace(signingRegion, region);
      const policy = {
        Version: '2012-10-17',
        Statement: [{ Effect: 'Deny', Principal: '*', Action: 'dynamodb:Scan', Resource }],
      };
      const Policy = JSON.stringify(policy);
      await call('PutResourcePolicy', { ResourceArn: withLocalRegion(arn), Policy });
      expect((await call('GetResourcePolicy', { ResourceArn: arn }))['Policy']).toContain(Resource);
      expect((await call('Scan', { TableName: arn }))['Message']).toContain(
        `${arn} with an explicit deny`,
      );
    },
  );

  it('name the signing region in throttling reasons', () => {
    const error = errorInRegion(
      onDemandThrottled({ reason: 'why', resource: withLocalRegion(arn) }),
      signingRegion,
    );
    expect(error).toHaveProperty('body', onDemandThrottled({ reason: 'why', resource: arn }).body);
  });
});
