/**
 * The `NextToken` of a PartiQL SELECT, which encodes where the next page starts.
 *
 * Invariant: a forged token gives no access beyond what the statement already has.
 */
import { parseAttributeMap } from '../../item/json.ts';
import { checkAttributeTypes } from '../../item/jsonTypes.ts';
import type { Attributes } from '../../item/value.ts';
import { validation } from '../errors.ts';

export interface SelectPosition {
  /** How many of the partition keys that the statement names were read by earlier pages. */
  readonly partitionsRead: number;
  readonly startKey: Attributes | undefined;
}

export const initialPosition: SelectPosition = { partitionsRead: 0, startKey: undefined };

/**
 * `key` is the last key of the page as JSON, or undefined if the page ended at a partition
 * boundary.
 */
export function encodeSelectToken(partitionsRead: number, key: unknown): string {
  return Buffer.from(JSON.stringify(partitionsRead === 0 ? key : [partitionsRead, key])).toString(
    'base64url',
  );
}

export function decodeSelectToken(token: string): SelectPosition {
  try {
    const json: unknown = JSON.parse(Buffer.from(token, 'base64url').toString());
    const [partitionsRead, key] = (Array.isArray(json) ? json : [0, json]) as [number, unknown];
    if (Number.isInteger(partitionsRead) && partitionsRead >= 0) {
      if (partitionsRead > 0 && key === null) return { partitionsRead, startKey: undefined };
      checkAttributeTypes(key);
      return { partitionsRead, startKey: parseAttributeMap(key) };
    }
  } catch {
    // Fall through to the error below.
  }
  throw validation('Invalid NextToken');
}
