/** Answers as the service writes them. What must hold: each has the checksum that clients compare. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { crc32 } from 'node:zlib';
import { randomName } from '../../world/random.ts';
import { emptyResponse } from '../errors.ts';

const jsonType = 'application/x-amz-json-1.0';
/** The service's own have 52 letters and digits, and this end. */
const idEnd = 'VV4KQNSO5AEMVJF66Q9A';

const textOf = (json: object): string => (json === emptyResponse ? '' : JSON.stringify(json));

const newId = (): string => randomName().toUpperCase() + idEnd;

type Headers = Record<string, string | number>;

function headersOf(body: Buffer, type?: string): Headers {
  const headers: Headers = {
    server: 'Server',
    'x-amzn-requestid': newId(),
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

/** Gives the bytes of its body. */
export const sendJson = (response: ServerResponse, status: number, json: object): number =>
  send(response, status, { text: textOf(json), type: jsonType });

/** To what is no request of a client. */
export const sendUnknown = (response: ServerResponse): void =>
  void send(response, 404, { text: '<UnknownOperationException/>\n' });

export const sendHealthy = (response: ServerResponse, host: string): void =>
  void send(response, 200, { text: `healthy: ${host} `, type: 'text/plain' });

export const sendMetrics = (response: ServerResponse, text: string): void =>
  void send(response, 200, { text, type: 'text/plain; version=0.0.4' });

/** Browsers ask first whether they may ask; nobody is kept out for the page that he asks from. */
export function sendAllowed(request: IncomingMessage, response: ServerResponse): void {
  const { headers } = request;
  response.writeHead(200, {
    'x-amzn-requestid': newId(),
    'content-length': 0,
    'access-control-allow-origin': '*',
    'access-control-max-age': '172800',
    'access-control-allow-headers': headers['access-control-request-headers'] ?? '*',
    'access-control-allow-methods': headers['access-control-request-method'] ?? '*',
  });
  response.end();
}

const exposed = [
  'x-amzn-RequestId',
  'x-amzn-ErrorType',
  'x-amz-request-id',
  'x-amz-id-2',
  'x-amzn-ErrorMessage',
  'Date',
].join(',');

/** To be called before the answer to a page's script. */
export function exposeTo(request: IncomingMessage, response: ServerResponse): void {
  if (request.headers.origin === undefined) return;
  response.setHeader('access-control-allow-origin', '*');
  response.setHeader('access-control-expose-headers', exposed);
}
