/**
 * Encodes binary values as standard base64, and as a variant that preserves sort order. Bytes are
 * passed as a string with one character per byte.
 *
 * Invariant: Invalid base64 is rejected, and no two accepted strings decode to the same bytes.
 */
import { ValidationError } from './validationError.ts';

const base64Alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
/** A base64 alphabet in ASCII order. */
const sortableAlphabet = '-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz';
const digitByCharCode = new Map([...base64Alphabet].map((letter, i) => [letter.charCodeAt(0), i]));

function encodeWithAlphabet(bytes: string, alphabet: string): string {
  let text = '';
  for (let i = 0; i < bytes.length; i += 3) {
    const remaining = bytes.length - i;
    const group =
      (bytes.charCodeAt(i) << 16) |
      (remaining > 1 ? bytes.charCodeAt(i + 1) << 8 : 0) |
      (remaining > 2 ? bytes.charCodeAt(i + 2) : 0);
    text += alphabet[group >> 18]! + alphabet[(group >> 12) & 63]!;
    if (remaining > 1) text += alphabet[(group >> 6) & 63]!;
    if (remaining > 2) text += alphabet[group & 63]!;
  }
  return text;
}

export function toBase64(bytes: string): string {
  const text = encodeWithAlphabet(bytes, base64Alphabet);
  return text + '='.repeat((4 - (text.length % 4)) % 4);
}

/** Encodes bytes so that the resulting strings sort in the same order as the bytes. */
export const toSortableBase64 = (bytes: string): string =>
  encodeWithAlphabet(bytes, sortableAlphabet);

/** Returns the reason why a string is not valid base64, or undefined if it is valid. */
export function findBase64Error(text: string): string | undefined {
  if (text.length % 4 !== 0)
    return `Base64 encoded length is expected a multiple of 4 bytes but found: ${text.length}`;
  const invalidCharacter = /[^A-Za-z0-9+/=]|=(?!=?$)/.exec(text)?.[0];
  if (invalidCharacter !== undefined) return `Invalid Base64 character: '${invalidCharacter}'`;
  const hasTrailingBits = /[^AQgw]==$|[^AEIMQUYcgkosw048=]=$/.test(text);
  return hasTrailingBits ? 'Invalid last non-pad Base64 character dectected' : undefined;
}

export function fromBase64(text: string): string {
  const invalidEncoding = new ValidationError('Invalid Base64 encoding');
  if (text.length % 4 !== 0) throw invalidEncoding;
  const padding = text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0;
  const parts: string[] = [];
  for (let i = 0; i < text.length; i += 4) {
    let group = 0;
    for (let j = i; j < i + 4; j += 1) {
      const value = j >= text.length - padding ? 0 : digitByCharCode.get(text.charCodeAt(j));
      if (value === undefined) throw invalidEncoding;
      group = (group << 6) | value;
    }
    parts.push(String.fromCharCode(group >> 16, (group >> 8) & 255, group & 255));
  }
  const bytes = parts.join('');
  return padding === 0 ? bytes : bytes.slice(0, -padding);
}
