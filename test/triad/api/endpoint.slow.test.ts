/** Tests the endpoint's HTTP layer: malformed requests, auxiliary pages and signatures. */
import { request } from 'node:http';
import { crc32 } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SignatureVerifier } from '../../../src/api/http/signature.ts';
import { officialClient } from './officialClient.ts';
import { signerOf } from './signer.ts';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const errorNameOf = (json: Readonly<Record<string, unknown>>): string =>
  String(json['__type']).split('#')[1]!;

describe('an endpoint', () => {
  let endpoint: StartedEndpoint;
  beforeAll(async () => {
    endpoint = await startedEndpoint();
  });
  afterAll(async () => {
    await endpoint.close();
    expect(endpoint.warnings).toEqual([]);
  });

  it('sends the CRC32 of its response', async () => {
    const { status, headers, bytes } = await sendRequest(endpoint.url, 'ListTables', '{}');
    expect([status, headers.get('x-amz-crc32')]).toEqual([200, String(crc32(bytes))]);
    expect(headers.get('content-type')).toBe('application/x-amz-json-1.0');
  });

  it('returns its own address from DescribeEndpoints', async () => {
    const { Endpoints } = await officialClient(endpoint.url).describeEndpoints();
    expect(Endpoints).toEqual([
      { Address: new URL(endpoint.url).host, CachePeriodInMinutes: 1_440 },
    ]);
  });

  const deeplyNested = `{"TableName":"abc","Item":{"k":${'{"L":['.repeat(100_000)}`;
  it.each([
    ['invalid JSON', 'ListTables', '{"a":', 'SerializationException'],
    ['an empty body', 'ListTables', '', 'SerializationException'],
    ['a list', 'ListTables', '[]', 'SerializationException'],
    ['a number instead of a string', 'DescribeTable', '{"TableName":1}', 'SerializationException'],
    ['an unpaired surrogate', 'DescribeTable', '{"TableName":"\\ud800"}', 'SerializationException'],
    ['unterminated JSON', 'PutItem', deeplyNested, 'SerializationException'],
    [
      'excessively nested lists',
      'PutItem',
      `${deeplyNested}${']}'.repeat(100_000)}}}`,
      'ValidationException',
    ],
    ['an unknown operation', 'constructor', '{}', 'UnknownOperationException'],
    ['a missing table name', 'DescribeTable', '{}', 'ValidationException'],
  ])('rejects %s with the right error type', async (_, operation, body, name) => {
    const { status, json } = await sendRequest(endpoint.url, operation, body);
    expect([status, errorNameOf(json)]).toEqual([400, name]);
  });

  const json = { 'content-type': 'application/x-amz-json-1.0' };
  const unknownOperationXml = '<UnknownOperationException/>\n';
  it.each([
    ['PUT', json, 404, unknownOperationXml],
    ['POST', { 'content-type': 'text/plain' }, 404, unknownOperationXml],
    ['POST', json, 400, '{"__type":"com.amazon.coral.service#UnknownOperationException"}'],
  ])('responds to an unknown operation: %s with %j', async (method, headers, status, text) => {
    const response = await fetch(endpoint.url, { method, headers, body: '{}' });
    expect([response.status, await response.text()]).toEqual([status, text]);
    expect(response.headers.get('x-amz-crc32')).toBe(String(crc32(text)));
    expect(response.headers.get('x-amzn-requestid')).toMatch(/^[A-Z0-9]{52}$/);
  });

  it('serves stream operations only under the DynamoDBStreams service name', async () => {
    const status = async (service: string): Promise<number> => {
      const headers = { ...json, 'x-amz-target': `${service}_20120810.ListStreams` };
      return (await sendRequest(endpoint.url, 'ListStreams', '{}', headers)).status;
    };
    expect(await Promise.all(['DynamoDB', 'DynamoDBStreams'].map(status))).toEqual([400, 200]);
  });

  it('responds with an empty body where AWS does', async () => {
    const KeySchema = [{ AttributeName: 'k', KeyType: 'HASH' }];
    const AttributeDefinitions = [{ AttributeName: 'k', AttributeType: 'S' }];
    const table = { TableName: 'tagged', BillingMode: 'PAY_PER_REQUEST', KeySchema };
    const createBody = JSON.stringify({ ...table, AttributeDefinitions });
    const created = (await sendRequest(endpoint.url, 'CreateTable', createBody)).json[
      'TableDescription'
    ];
    const { TableArn: ResourceArn } = created as { readonly TableArn: string };
    const tag = JSON.stringify({ ResourceArn, Tags: [{ Key: 'a', Value: 'b' }] });
    const { status, bytes, headers } = await sendRequest(endpoint.url, 'TagResource', tag);
    expect([status, bytes.length, headers.get('x-amz-crc32')]).toEqual([200, 0, '0']);
  });

  it('reports malformed JSON before a missing operation', async () => {
    const response = await fetch(endpoint.url, { method: 'POST', headers: json, body: '{' });
    expect([response.status, await response.json()]).toEqual([
      400,
      { __type: 'com.amazon.coral.service#SerializationException' },
    ]);
  });

  it('answers health checks and CORS preflight requests', async () => {
    const { host } = new URL(endpoint.url);
    expect(await (await fetch(endpoint.url)).text()).toBe(`healthy: ${host} `);
    const preflight = await fetch(endpoint.url, {
      method: 'OPTIONS',
      headers: {
        origin: 'http://localhost:3000',
        'access-control-request-headers': 'x-amz-target',
      },
    });
    expect([preflight.status, preflight.headers.get('access-control-allow-headers')]).toEqual([
      200,
      'x-amz-target',
    ]);
  });

  it('serves metrics and probes, and 404 for other pages', async () => {
    await sendRequest(endpoint.url, 'DescribeTable', '{"TableName":"secret-name"}');
    const metrics = await (await fetch(`${endpoint.url}metrics`)).text();
    expect(metrics.split('\n')).toEqual(
      expect.arrayContaining([
        'triad_endpoint_requests_total{operation="DescribeTable",result="ResourceNotFound"} 1',
        'triad_endpoint_stale_tables 0',
      ]),
    );
    expect(metrics).not.toContain('secret-name');
    const paths = ['ping', 'ready', 'health?probe', 'status', 'metrics/'];
    const statuses = paths.map(async (path) => (await fetch(endpoint.url + path)).status);
    expect(await Promise.all(statuses)).toEqual([200, 200, 200, 404, 404]);
  });

  it('rejects an oversized body before it ends, and continues to serve requests', async () => {
    const status = await new Promise((resolve, reject) => {
      const headers = {
        'x-amz-target': 'DynamoDB_20120810.ListTables',
        'content-type': 'application/x-amz-json-1.0',
      };
      const oversizedRequest = request(endpoint.url, { method: 'POST', headers }, (response) => {
        response.resume();
        resolve(response.statusCode);
      });
      oversizedRequest.on('error', reject);
      for (let megabytes = 0; megabytes <= 16; megabytes += 1)
        oversizedRequest.write(' '.repeat(1 << 20));
    });
    expect(status).toBe(413);
    expect((await sendRequest(endpoint.url, 'ListTables', '{}')).status).toBe(200);
  });
});

describe('the signature check', () => {
  const nowMs = Date.UTC(2026, 0, 2, 3, 4, 5);
  const body = Buffer.from('{"TableName":"music"}');
  const signatures = new SignatureVerifier(new Map([['local', 'secret']]));

  const getItem: Readonly<Record<string, string>> = {
    'x-amz-target': 'DynamoDB_20120810.GetItem',
  };

  async function signRequest(
    accessKeyId: string,
    secretAccessKey: string,
    atMs = nowMs,
    operation = getItem,
    path = '/',
  ) {
    const signer = signerOf(accessKeyId, secretAccessKey);
    const headers = { host: '127.0.0.1:8000', ...operation };
    const unsigned = {
      method: 'POST',
      protocol: 'http:',
      hostname: '127.0.0.1',
      path,
      headers,
      body,
    };
    const signedRequest = await signer.sign(unsigned, { signingDate: new Date(atMs) });
    return { path, body, nowMs, headers: signedRequest.headers };
  }

  it.each([
    ['/', getItem],
    ['/tables/of%20mine (1)/', getItem],
    ['/', { ...getItem, 'x-amz-meta-note': '  two   spaces ' }],
  ])('accepts a valid signature for path %s with %o', async (path, headers) => {
    const request = await signRequest('local', 'secret', nowMs, headers, path);
    expect(() => signatures.check(request)).not.toThrow();
  });

  it('does not reuse a cached signing key for another secret or another day', async () => {
    const secrets = new Map([['local', 'secret']]);
    const verifier = new SignatureVerifier(secrets);
    const [todaysRequest, yesterdaysRequest] = [
      await signRequest('local', 'secret'),
      await signRequest('local', 'secret', nowMs - 86_400_000),
    ];
    verifier.check(todaysRequest);
    const headers = {
      ...todaysRequest.headers,
      authorization: yesterdaysRequest.headers['authorization']!,
    };
    expect(() => verifier.check({ ...todaysRequest, headers })).toThrow('does not match');
    secrets.set('local', 'other');
    expect(() => verifier.check(todaysRequest)).toThrow('does not match');
  });

  it.each([
    ['another secret', () => signRequest('local', 'other'), 'does not match'],
    [
      'another key',
      () => signRequest('other', 'secret'),
      'security token included in the request is invalid',
    ],
    [
      'an old signature',
      () => signRequest('local', 'secret', nowMs - 400_000),
      'Signature expired',
    ],
    [
      'a signature from the future',
      () => signRequest('local', 'secret', nowMs + 400_000),
      'not yet current',
    ],
    [
      'another body',
      async () => ({ ...(await signRequest('local', 'secret')), body: Buffer.from('{}') }),
      'does not match',
    ],
    [
      'another operation',
      async () => {
        const request = await signRequest('local', 'secret');
        const headers = { ...request.headers, 'x-amz-target': 'DynamoDB_20120810.DeleteItem' };
        return { ...request, headers };
      },
      'does not match',
    ],
    [
      'a body that was not signed',
      async () => {
        const request = await signRequest('local', 'secret');
        const headers = { ...request.headers, 'x-amz-content-sha256': 'UNSIGNED-PAYLOAD' };
        return { ...request, headers };
      },
      'does not match',
    ],
    [
      'an operation that was not signed',
      async () => {
        const request = await signRequest('local', 'secret', nowMs, {});
        const headers = { ...request.headers, 'x-amz-target': 'DynamoDB_20120810.DeleteItem' };
        return { ...request, headers };
      },
      'does not match',
    ],
    [
      'a missing signature',
      async () => ({ ...(await signRequest('local', 'secret')), headers: {} }),
      'is missing',
    ],
    [
      'an incomplete signature',
      async () => {
        const request = await signRequest('local', 'secret');
        const authorization =
          'AWS4-HMAC-SHA256 Credential=local/20260102/local/dynamodb/aws4_request';
        return { ...request, headers: { ...request.headers, authorization } };
      },
      "requires 'SignedHeaders' parameter",
    ],
  ])('rejects %s', async (_, makeRequest, message) => {
    const request = await makeRequest();
    expect(() => signatures.check(request)).toThrow(message);
  });
});
