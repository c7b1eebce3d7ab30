/**
 * Verifies the AWS Signature Version 4 of a request.
 *
 * Invariants:
 * - The signature must cover the request as it was received, including its body.
 * - Signatures are compared in constant time, so timing reveals nothing about the correct one.
 */
import { createHmac, hash, timingSafeEqual } from 'node:crypto';
import type { Rights } from '../policy/authorization.ts';
import type { Caller } from '../context.ts';
import {
  incompleteSignature,
  missingToken,
  unavailable,
  unknownClient,
  wrongSignature,
} from '../errors.ts';
import { canonicalTarget, parseTarget } from './requestTarget.ts';

export interface SignedRequest {
  /** The request target, with any query. */
  readonly path: string;
  /** The values of a repeated header are joined by commas, without spaces. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: Buffer;
  readonly nowMs: number;
}

export type Signer = Pick<Caller, 'keyId' | 'rights'>;

const algorithm = 'AWS4-HMAC-SHA256';
const terminator = 'aws4_request';
const skewMs = 5 * 60_000;
/**
 * Unless these headers are signed, an attacker could redirect the request to another host or
 * operation.
 */
const signedAlways = ['host', 'x-amz-target'];

interface Authorization {
  readonly keyId: string;
  readonly region: string;
  readonly service: string;
  readonly headers: readonly string[];
  /** The signed header names exactly as the client wrote them. */
  readonly listed: string;
  readonly signature: string;
}

const fieldNames = ['Credential', 'SignedHeaders', 'Signature'];
const parts = fieldNames.map((name) => new RegExp(`(?:^|[ ,])${name}=([^, ]+)`));

/** Parses an Authorization header. All missing parts are reported in one error. */
function authorizationOf(header: string, hasDate: boolean): Authorization {
  const [keyId, headers, signature] = parts.map((part) => part.exec(header)?.[1]);
  const missing = [
    ...(keyId === undefined ? ["requires 'Credential' parameter"] : []),
    ...(signature === undefined ? ["requires 'Signature' parameter"] : []),
    ...(headers === undefined ? ["requires 'SignedHeaders' parameter"] : []),
    ...(hasDate ? [] : ["requires existence of either a 'X-Amz-Date' or a 'Date' header"]),
  ];
  if (missing.length > 0 || !keyId || !headers || !signature) {
    throw incompleteSignature(
      `${missing.map((each) => `Authorization header ${each}. `).join('')}` +
        `(Hashed with SHA-256 and encoded with Base64) Authorization=${hash('sha256', header, 'base64')}`,
    );
  }
  const [id = '', , region, service, end, ...more] = keyId.split('/');
  if (region === undefined || service === undefined || end === undefined || more.length > 0)
    throw incompleteSignature(
      `Credential must have exactly 5 slash-delimited elements, e.g. keyid/date/region/service/term, got '${keyId}'`,
    );
  if (end !== terminator)
    throw wrongSignature(
      `Credential should be scoped with a valid terminator: '${terminator}', not '${end}'.`,
    );
  return { keyId: id, region, service, headers: headers.split(';'), listed: headers, signature };
}

interface Authentication {
  /** The credential, signed headers and signature, in the format of the Authorization header. */
  readonly authorization: string;
  readonly date: string | undefined;
  /** The validity period, which only presigned URLs have. */
  readonly lifetimeMs?: number;
}

type RequestHead = Pick<SignedRequest, 'path' | 'headers'>;

/** A Date header may be in HTTP's format, but is signed in the basic format of ISO 8601. */
function dateIn({ date, 'x-amz-date': amzDate }: SignedRequest['headers']): string | undefined {
  const ms = amzDate === undefined ? Date.parse(String(date)) : NaN;
  return Number.isNaN(ms) ? (amzDate ?? date)?.toString() : shownTime(ms);
}

/** Reads the authentication data from the headers, or else from the query of a presigned URL. */
function authenticationOf({ path, headers }: RequestHead): Authentication {
  const { authorization } = headers;
  if (authorization !== undefined || !path.includes('?'))
    return { authorization: String(authorization ?? ''), date: dateIn(headers) };
  const query = new URLSearchParams(parseTarget(path).query);
  const get = (name: string): string | undefined => query.get(`X-Amz-${name}`) ?? undefined;
  const fields = fieldNames.map((name) => `${name}=${get(name) ?? ''}`);
  return {
    authorization: `${get('Algorithm') ?? ''} ${fields.join(', ')}`,
    date: get('Date'),
    lifetimeMs: 1_000 * Number(get('Expires') ?? Infinity),
  };
}

const regionPattern = /Credential=[^/]{0,256}\/\d{8}\/([a-z0-9-]{1,64})\//;

/**
 * Returns the region in the request's credential, without verifying the signature. Undefined if the
 * request names no region that is valid in an ARN.
 */
export const regionSignedFor = (request: RequestHead): string | undefined =>
  regionPattern.exec(authenticationOf(request).authorization)?.[1];

const datePattern = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/;

const shownTime = (ms: number): string => new Date(ms).toISOString().replace(/[-:]|\.\d+/g, '');

function timeOf(text: string): number {
  const parts = datePattern.exec(text);
  if (parts === null)
    throw incompleteSignature(`Date must be in ISO-8601 'basic format'. Got '${text}'.`);
  const [year = 0, month = 0, ...rest] = parts.slice(1).map(Number);
  return Date.UTC(year, month - 1, ...rest);
}

function checkDate(text: string, dateMs: number, nowMs: number): void {
  if (Math.abs(dateMs - nowMs) <= skewMs) return;
  const [earliest, now, latest] = [-skewMs, 0, skewMs].map((skew) => shownTime(nowMs + skew));
  throw wrongSignature(
    dateMs < nowMs
      ? `Signature expired: ${text} is now earlier than ${earliest} (${now} - 5 min.)`
      : `Signature not yet current: ${text} is still later than ${latest} (${now} + 5 min.)`,
  );
}

/** Looks up secret keys by access key id. The keys may change at any time. */
export interface Secrets {
  get(keyId: string): string | undefined;
  /** Returns undefined if the key is unrestricted. */
  rightsOf?(keyId: string): Rights | undefined;
  /** True while the keys are unavailable, so that no request can be authenticated. */
  readonly isBlind?: boolean;
}

const isSpaced = /^\s|\s\s|\t|\s$/;
const trimmed = (value: string): string =>
  isSpaced.test(value) ? value.trim().replace(/\s+/g, ' ') : value;

/** Builds the canonical request, which is signed together with the date and the scope. */
function canonicalOf({ path, headers }: SignedRequest, by: Authorization, body: string): string {
  let lines = `POST\n${canonicalTarget(path)}\n`;
  for (const name of by.headers) lines += `${name}:${trimmed(String(headers[name] ?? ''))}\n`;
  return `${lines}\n${by.listed}\n${body}`;
}

/** The values shared by all requests that one client signs within the same second. */
interface Signing {
  readonly date: string;
  readonly dateMs: number;
  readonly secret: string;
  readonly signedBy: Authorization;
  readonly key: Buffer;
  /** The string to sign, up to the hash of the canonical request. */
  readonly beginning: string;
}

/** The size limit of each cache. A client needs one signing key a day. */
const keptMax = 1_000;
const dayLength = 'YYYYMMDD'.length;
const signatureMark = 'Signature=';
const signatureLength = 64;
const isHex = /^[0-9a-f]+$/;

function keep<T>(all: Map<string, T>, name: string, one: T): T {
  if (all.size >= keptMax) all.clear();
  all.set(name, one);
  return one;
}

/** The Signature Version 4 key for `scope`, which is DAY/REGION/SERVICE/aws4_request. */
function deriveSigningKey(secret: string, scope: string): Buffer {
  let key: Buffer = Buffer.from(`AWS4${secret}`);
  for (const part of scope.split('/')) key = createHmac('sha256', key).update(part).digest();
  return key;
}

export class Signatures {
  readonly #secrets: Secrets;
  /** A cache of signing keys, by scope and secret. */
  readonly #signingKeys = new Map<string, Buffer>();
  /**
   * A cache filled by verified requests, keyed by the Authorization header without its final
   * signature.
   */
  readonly #signings = new Map<string, Signing>();

  constructor(secrets: Secrets) {
    this.#secrets = secrets;
  }

  #secretOf(keyId: string): string {
    if (this.#secrets.isBlind === true) throw unavailable();
    const secret = this.#secrets.get(keyId);
    if (secret === undefined) throw unknownClient();
    return secret;
  }

  #signing(signedBy: Authorization, date: string, secret: string): Signing {
    const dateMs = timeOf(date);
    const scope = `${date.slice(0, dayLength)}/${signedBy.region}/${signedBy.service}/${terminator}`;
    const made = `${scope} ${secret}`;
    const key =
      this.#signingKeys.get(made) ?? keep(this.#signingKeys, made, deriveSigningKey(secret, scope));
    return { date, dateMs, secret, signedBy, key, beginning: `${algorithm}\n${date}\n${scope}\n` };
  }

  /** Verifies the signature, and returns the signer's key id and permissions. Throws `ApiError`. */
  check(request: SignedRequest): Signer {
    const { authorization, date: given, lifetimeMs = Infinity } = authenticationOf(request);
    if (!authorization.startsWith(algorithm)) throw missingToken();
    const before = authorization.slice(0, -signatureLength);
    const last = authorization.slice(-signatureLength);
    const known = given !== undefined && isHex.test(last) ? this.#signings.get(before) : undefined;
    const signedBy = known?.signedBy ?? authorizationOf(authorization, given !== undefined);
    const { keyId } = signedBy;
    const [date, secret] = [String(given), this.#secretOf(keyId)];
    const isSame = known?.date === date && known.secret === secret;
    const signing = isSame ? known : this.#signing(signedBy, date, secret);
    checkSignature(request, signing, known === undefined ? signedBy.signature : last);
    const isCurrent = request.nowMs - signing.dateMs <= lifetimeMs;
    if (!isCurrent)
      throw wrongSignature(`Signature expired: X-Amz-Expires has passed since ${date}`);
    // Cache only if the header has exactly one signature field, at its end. Otherwise the last
    // characters might not be the signature.
    if (!isSame && before.endsWith(signatureMark) && before.split(signatureMark).length === 2)
      keep(this.#signings, before, signing);
    return { keyId, rights: this.#secrets.rightsOf?.(keyId) };
  }
}

function checkSignature(request: SignedRequest, signing: Signing, signature: string): void {
  const { date, dateMs, signedBy, key, beginning } = signing;
  checkDate(date, dateMs, request.nowMs);
  const bodyHash = hash('sha256', request.body);
  const isBody = (request.headers['x-amz-content-sha256'] ?? bodyHash) === bodyHash;
  if (!isBody || !signedAlways.every((name) => signedBy.headers.includes(name)))
    throw wrongSignature();
  const stringToSign = beginning + hash('sha256', canonicalOf(request, signedBy, bodyHash));
  const right = createHmac('sha256', key).update(stringToSign).digest('hex');
  const [a, b] = [Buffer.from(right), Buffer.from(signature)];
  if (a.length !== b.length || !timingSafeEqual(a, b)) throw wrongSignature();
}
