/** HTTP framing: pipelined, split and chunked requests on one connection get the same responses. */
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

let endpoint: StartedEndpoint;
beforeAll(async () => {
  endpoint = await startedEndpoint();
});
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

const requestHead = (...extraHeaders: string[]): string =>
  [
    'POST / HTTP/1.1',
    'Host: localhost',
    'Content-Type: application/x-amz-json-1.0',
    'X-Amz-Target: DynamoDB_20120810.ListTables',
    ...extraHeaders,
    '\r\n',
  ].join('\r\n');
const plainRequest = `${requestHead('Content-Length: 2')}{}`;
const chunkedRequest = `${requestHead('Transfer-Encoding: chunked')}2\r\n{}\r\n0\r\n\r\n`;
const healthRequest = 'GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n';
const listTablesBody = '{"TableNames":[]}';
const healthyBodyPrefix = '{"node":"endpoint","healthy":true,"reasons":[],"indexLagMs":0,';

/**
 * Writes the parts to one connection. After each part, waits for the number of responses that is
 * paired with it. Returns all statuses and bodies.
 */
function sendParts(
  parts: readonly (readonly [bytes: string, responseCount: number])[],
): Promise<string> {
  const { hostname, port } = new URL(endpoint.url);
  const socket = connect(Number(port), hostname);
  let text = '';
  let expectedResponses = 0;
  return new Promise((resolve, reject) => {
    const remaining = [...parts];
    const sendNextPart = (): void => {
      const [bytes, responseCount] = remaining.shift() ?? [];
      if (bytes === undefined) {
        socket.destroy();
        resolve(text.replace(/HTTP\/1\.1 (\d+)[^]*?\r\n\r\n/g, '$1 '));
        return;
      }
      expectedResponses += responseCount!;
      socket.write(bytes);
      if (responseCount === 0) setImmediate(sendNextPart);
    };
    socket.on('data', (chunk) => {
      text += chunk.toString();
      const isComplete = text.endsWith('}') || text.endsWith('}\n') || text.endsWith('0\r\n\r\n');
      if (isComplete && text.split('HTTP/1.1 ').length - 1 === expectedResponses) sendNextPart();
    });
    socket.on('error', reject).on('close', () => reject(new Error(`closed after ${text}`)));
    sendNextPart();
  });
}

it.each([
  [
    'one after the other',
    [
      [plainRequest, 1],
      [plainRequest, 1],
    ],
    [listTablesBody, listTablesBody],
  ],
  ['in a single write', [[plainRequest + plainRequest, 2]], [listTablesBody, listTablesBody]],
  [
    'before the previous one is answered',
    [
      [plainRequest, 0],
      [plainRequest, 2],
    ],
    [listTablesBody, listTablesBody],
  ],
  [
    'in two parts',
    [
      [plainRequest, 1],
      [plainRequest.slice(0, 50), 0],
      [plainRequest.slice(50), 1],
    ],
    [listTablesBody, listTablesBody],
  ],
  [
    'with the body in a separate write',
    [
      [plainRequest.slice(0, -2), 0],
      ['{}', 1],
      [plainRequest, 1],
    ],
    [listTablesBody, listTablesBody],
  ],
  [
    'chunked, between unchunked ones',
    [
      [plainRequest, 1],
      [chunkedRequest, 1],
      [plainRequest, 1],
    ],
    [listTablesBody, listTablesBody, listTablesBody],
  ],
] as const)('responds to requests that arrive %s', async (_, parts, bodies) => {
  expect(await sendParts(parts)).toBe(bodies.map((body) => `200 ${body}`).join(''));
});

it('serves a health check between API requests on the same connection', async () => {
  const responses = await sendParts([
    [plainRequest, 1],
    [healthRequest, 1],
    [plainRequest, 1],
  ]);
  expect(responses.replace(/\r\n|^[0-9a-f]+$/gm, '')).toContain(healthyBodyPrefix);
});

it('sends the same headers whether or not the request is chunked', async () => {
  const responseHeadOf = async (bytes: string): Promise<string[]> => {
    const { hostname, port } = new URL(endpoint.url);
    const socket = connect(Number(port), hostname);
    socket.write(bytes);
    const text = await new Promise<string>((resolve) => {
      socket.once('data', (chunk) => resolve(chunk.toString()));
    });
    socket.destroy();
    const [status = '', ...lines] = text.slice(0, text.indexOf('\r\n\r\n')).split('\r\n');
    const varyingHeaders = /^(x-amzn-requestid|date): .*/i;
    return [status, ...lines.map((line) => line.replace(varyingHeaders, '$1')).sort()];
  };
  expect(await responseHeadOf(plainRequest)).toEqual(await responseHeadOf(chunkedRequest));
  const unknownOperation = plainRequest.replace('ListTables', 'constructor');
  expect(await responseHeadOf(unknownOperation)).toEqual(
    await responseHeadOf(chunkedRequest.replace('ListTables', 'constructor')),
  );
});
