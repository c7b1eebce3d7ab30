/**
 * Writes HTTP responses in the same format as DynamoDB.
 *
 * Invariant: every API response carries the CRC32 checksum that clients verify.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { crc32 } from 'node:zlib';
import { randomName } from '../../platform/random.ts';
import { emptyResponse } from '../errors.ts';

const jsonType = 'application/x-amz-json-1.0';
/** DynamoDB's request ids have 52 letters and digits, and end with this suffix. */
const requestIdSuffix = 'VV4KQNSO5AEMVJF66Q9A';

const textOf = (json: object): string => (json === emptyResponse ? '' : JSON.stringify(json));

const newRequestId = (): string => randomName().toUpperCase() + requestIdSuffix;

type Headers = Record<string, string | number>;

function headersOf(body: Buffer, type?: string): Headers {
  const headers: Headers = {
    server: 'Server',
    'x-amzn-requestid': newRequestId(),
    'x-amz-crc32': crc32(body),
    'content-length': body.length,
  };
  if (type !== undefined) headers['content-type'] = type;
  return headers;
}

function send(
  response: ServerResponse,
  status: number,
  { text, type }: { readonly text: string; readonly type?: string },
): number {
  const body = Buffer.from(text);
  response.writeHead(status, headersOf(body, type));
  response.end(body);
  return body.length;
}

/** Returns the size of the body in bytes. */
export const sendJson = (response: ServerResponse, status: number, json: object): number =>
  send(response, status, { text: textOf(json), type: jsonType });

/** Responds to a request that is not a DynamoDB API call. */
export const sendUnknownOperation = (response: ServerResponse): void =>
  void send(response, 404, { text: '<UnknownOperationException/>\n' });

export const sendHealthy = (response: ServerResponse, host: string): void =>
  void send(response, 200, { text: `healthy: ${host} `, type: 'text/plain' });

export const sendMetrics = (response: ServerResponse, text: string): void =>
  void send(response, 200, { text, type: 'text/plain; version=0.0.4' });

/** Responds to a CORS preflight request. Call `setCorsHeaders` first. */
export function sendCorsPreflight(request: IncomingMessage, response: ServerResponse): void {
  const { headers } = request;
  response.writeHead(200, {
    'x-amzn-requestid': newRequestId(),
    'content-length': 0,
    'access-control-max-age': '172800',
    'access-control-allow-headers': headers['access-control-request-headers'] ?? '*',
    'access-control-allow-methods': headers['access-control-request-method'] ?? '*',
  });
  response.end();
}

const exposedHeaders = [
  'x-amzn-RequestId',
  'x-amzn-ErrorType',
  'x-amz-request-id',
  'x-amz-id-2',
  'x-amzn-ErrorMessage',
  'Date',
].join(',');

/** Lets a browser script read the response. Call only for a request whose origin is allowed. */
export function setCorsHeaders(request: IncomingMessage, response: ServerResponse): void {
  const { origin } = request.headers;
  if (origin === undefined) return;
  response.setHeader('access-control-allow-origin', origin);
  response.setHeader('vary', 'origin');
  response.setHeader('access-control-expose-headers', exposedHeaders);
}
