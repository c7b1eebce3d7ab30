/** Tests that caching between requests never changes the result of a signature check. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { SignatureVerifier } from '../../../src/api/http/signature.ts';
import type { SignedRequest } from '../../../src/api/http/signature.ts';
import { signerOf } from './signer.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const nowMs = Date.UTC(2026, 0, 1, 23, 59, 59);

async function signRequest(secret: string, body: string, atMs = nowMs): Promise<SignedRequest> {
  const headers = { host: 'here', 'x-amz-target': 'DynamoDB_20120810.ListTables' };
  const request = { method: 'POST', protocol: 'http:', hostname: 'here', path: '/', headers, body };
  const signedRequest = await signerOf('app', secret).sign(request, {
    signingDate: new Date(atMs),
  });
  return { path: '/', headers: signedRequest.headers, body: Buffer.from(body), nowMs };
}

function verdictOf(signatures: SignatureVerifier, request: SignedRequest): string {
  try {
    return `signed by ${signatures.check(request).keyId}`;
  } catch (error) {
    return (error as Error).message;
  }
}

const withHeaders = (request: SignedRequest, headers: SignedRequest['headers']): SignedRequest => ({
  ...request,
  headers: { ...request.headers, ...headers },
});

it('gives each request the same verdict as a verifier with an empty cache', async () => {
  const requests = await Promise.all([
    ...['{}', '{"Limit":1}'].map((body) => signRequest('old', body)),
    ...[-1_000, 1_000].map((ms) => signRequest('old', '{}', nowMs + ms)),
    signRequest('new', '{}'),
  ]);
  const zeros = '0'.repeat(64);
  const tamperings: readonly ((request: SignedRequest, header: string) => SignedRequest)[] = [
    (request) => ({ ...request, body: Buffer.from('[]') }),
    (request) => ({ ...request, nowMs: nowMs + 600_000 }),
    (request) => withHeaders(request, { 'x-amz-date': undefined }),
    (request) => withHeaders(request, { 'x-amz-date': '20260101T235957Z' }),
    (request) => withHeaders(request, { 'x-amz-target': 'DynamoDB_20120810.DeleteTable' }),
    (request, header) => withHeaders(request, { authorization: header.slice(0, -64) + zeros }),
    (request, header) => withHeaders(request, { authorization: `${header}, Signature=${zeros}` }),
    (request, header) => withHeaders(request, { authorization: `${header.slice(0, -1)},` }),
  ];
  const tamperedRequests = requests.flatMap((request) =>
    tamperings.map((tamper) => tamper(request, String(request.headers['authorization']))),
  );
  const step = fc.tuple(
    fc.oneof(fc.constantFrom(...requests), fc.constantFrom(...tamperedRequests)),
    fc.constantFrom('old', 'old', 'old', 'new', undefined),
  );
  const verdicts = new Set<string>();
  const property = fc.property(fc.array(step, { maxLength: 30, size: 'max' }), (steps) => {
    const secrets = new Map<string, string | undefined>();
    const signatures = new SignatureVerifier(secrets);
    for (const [request, secret] of steps) {
      secrets.set('app', secret);
      const verdict = verdictOf(signatures, request);
      expect(verdict).toBe(verdictOf(new SignatureVerifier(secrets), request));
      verdicts.add(verdict);
    }
  });
  await fc.assert(property, { seed });
  expect(verdicts).toContain('signed by app');
  expect(verdicts.size).toBeGreaterThan(4);
});
