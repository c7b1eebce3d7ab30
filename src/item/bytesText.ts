/**
 * Encodes binary values as standard base64, and as a variant that preserves sort order. Bytes are
 * passed as a string with one character per byte.
 *
 * Invariant: Invalid base64 is rejected, and no two accepted strings decode to the same bytes.
 */
import { Refused } from './refused.ts';

const base64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
/** A base64 alphabet in ASCII order. */
const ordered = '-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz';
const valueOf = new Map([...base64].map((letter, i) => [letter.charCodeAt(0), i]));

function written(bytes: string, letters: string): string {
  let text = '';
  for (let i = 0; i < bytes.length; i += 3) {
    const left = bytes.length - i;
    const group =
      (bytes.charCodeAt(i) << 16) |
      (left > 1 ? bytes.charCodeAt(i + 1) << 8 : 0) |
      (left > 2 ? bytes.charCodeAt(i + 2) : 0);
    text += letters[group >> 18]! + letters[(group >> 12) & 63]!;
    if (left > 1) text += letters[(group >> 6) & 63]!;
    if (left > 2) text += letters[group & 63]!;
  }
  return text;
}

export function toBase64(bytes: string): string {
  const text = written(bytes, base64);
  return text + '='.repeat((4 - (text.length % 4)) % 4);
}

/** Encodes bytes so that the resulting strings sort in the same order as the bytes. */
export const inOrder = (bytes: string): string => written(bytes, ordered);

/** Returns the reason why a string is not valid base64, or undefined if it is valid. */
export function base64Fault(text: string): string | undefined {
  if (text.length % 4 !== 0)
    return `Base64 encoded length is expected a multiple of 4 bytes but found: ${text.length}`;
  const wrong = /[^A-Za-z0-9+/=]|=(?!=?$)/.exec(text)?.[0];
  if (wrong !== undefined) return `Invalid Base64 character: '${wrong}'`;
  const hasRest = /[^AQgw]==$|[^AEIMQUYcgkosw048=]=$/.test(text);
  return hasRest ? 'Invalid last non-pad Base64 character dectected' : undefined;
}

export function fromBase64(text: string): string {
  const refused = new Refused('Invalid Base64 encoding');
  if (text.length % 4 !== 0) throw refused;
  const padding = text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0;
  const parts: string[] = [];
  for (let i = 0; i < text.length; i += 4) {
    let group = 0;
    for (let j = i; j < i + 4; j += 1) {
      const value = j >= text.length - padding ? 0 : valueOf.get(text.charCodeAt(j));
      if (value === undefined) throw refused;
      group = (group << 6) | value;
    }
    parts.push(String.fromCharCode(group >> 16, (group >> 8) & 255, group & 255));
  }
  const bytes = parts.join('');
  return padding === 0 ? bytes : bytes.slice(0, -padding);
}
