/** Where a SELECT goes on. What must hold: whoever makes a token up reads no more by it than without. */
import { attributesOf } from '../../item/json.ts';
import { checkAttributeTypes } from '../../item/jsonTypes.ts';
import type { Attributes } from '../../item/value.ts';
import { validation } from '../errors.ts';

export interface Position {
  /** So many of the partition keys that the statement names were read by earlier pages. */
  readonly passed: number;
  readonly startKey: Attributes | undefined;
}

export const beginning: Position = { passed: 0, startKey: undefined };

/** `key`: the one that the page ended with, as JSON; undefined: it ended with a partition. */
export function tokenOf(passed: number, key: unknown): string {
  return Buffer.from(JSON.stringify(passed === 0 ? key : [passed, key])).toString('base64url');
}

export function positionIn(token: string): Position {
  try {
    const json: unknown = JSON.parse(Buffer.from(token, 'base64url').toString());
    const [passed, key] = (Array.isArray(json) ? json : [0, json]) as [number, unknown];
    if (Number.isInteger(passed) && passed >= 0) {
      if (passed > 0 && key === null) return { passed, startKey: undefined };
      checkAttributeTypes(key);
      return { passed, startKey: attributesOf(key) };
    }
  } catch {
    // It is told below.
  }
  throw validation('Invalid NextToken');
}
