/** Encodes DynamoDB requests as raw HTTP bytes, signed with AWS Signature Version 4. */
import { createHash, createHmac } from 'node:crypto';

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

const dateLength = 8;
const scopeSuffix = ['local', 'dynamodb', 'aws4_request'];
const signedHeaders = 'content-type;host;x-amz-content-sha256;x-amz-date;x-amz-target';
const [keyId, secret] = ['local', 'local'];

const digest = (text: string): string => createHash('sha256').update(text).digest('hex');
const hmac = (key: string | Buffer, text: string): Buffer =>
  createHmac('sha256', key).update(text).digest();

/** The signature is valid for five minutes. */
export function signRequest({ host, port }: Endpoint, operation: string, request: object): Buffer {
  const body = JSON.stringify(request);
  const date = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  const hash = digest(body);
  const headers = [
    'content-type:application/x-amz-json-1.0',
    `host:${host}:${port}`,
    `x-amz-content-sha256:${hash}`,
    `x-amz-date:${date}`,
    `x-amz-target:DynamoDB_20120810.${operation}`,
  ];
  const canonical = ['POST', '/', '', ...headers, '', signedHeaders, hash].join('\n');
  const scope = [date.slice(0, dateLength), ...scopeSuffix];
  const toSign = ['AWS4-HMAC-SHA256', date, scope.join('/'), digest(canonical)].join('\n');
  const signature = hmac(scope.reduce<string | Buffer>(hmac, `AWS4${secret}`), toSign);
  const credential = `Credential=${keyId}/${scope.join('/')}`;
  const authorization = `AWS4-HMAC-SHA256 ${credential}, SignedHeaders=${signedHeaders}, Signature=${signature.toString('hex')}`;
  const lines = [
    'POST / HTTP/1.1',
    ...headers,
    `authorization:${authorization}`,
    `content-length:${Buffer.byteLength(body)}`,
  ];
  return Buffer.from(`${lines.join('\r\n')}\r\n\r\n${body}`);
}
