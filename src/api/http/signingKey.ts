/**
 * The key that a secret signs with on one day, for one region and service. What must hold: it signs as
 * HMAC-SHA256 does (RFC 2104). Node's own object for that takes longer to make and to collect than both
 * hashes take, and each request would need one.
 */
import { createHmac, hash } from 'node:crypto';

const blockBytes = 64;
const hashBytes = 32;
/** Of what is signed; a longer text gets a buffer of its own. */
const usualBytes = 256;

const keyed = (key: string | Buffer, text: string): Buffer =>
  createHmac('sha256', key).update(text).digest();

/** A block of the key, and room for what is hashed after it. */
function padded(key: Buffer, pad: number, room: number): Buffer {
  const bytes = Buffer.alloc(blockBytes + room, pad);
  for (const [i, byte] of key.entries()) bytes[i] = byte ^ pad;
  return bytes;
}

export class SigningKey {
  readonly #inner: Buffer;
  readonly #outer: Buffer;

  /** `scope`: DAY/REGION/SERVICE/aws4_request. */
  constructor(secret: string, scope: string) {
    const key = scope.split('/').reduce<string | Buffer>(keyed, `AWS4${secret}`) as Buffer;
    this.#inner = padded(key, 0x36, usualBytes);
    this.#outer = padded(key, 0x5c, hashBytes);
  }

  /** In hexadecimal. */
  sign(text: string): string {
    const length = blockBytes + Buffer.byteLength(text);
    const fits = length <= this.#inner.length;
    const inner = fits ? this.#inner.subarray(0, length) : Buffer.concat([this.#inner], length);
    inner.write(text, blockBytes);
    this.#outer.write(hash('sha256', inner, 'binary'), blockBytes, 'latin1');
    return hash('sha256', this.#outer);
  }
}
