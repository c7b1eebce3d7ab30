/**
 * Sorts sets in responses. Their order is unspecified, but DynamoDB Local sorts them, and test
 * suites compare them as arrays.
 */
import { compareNumbers } from '../../item/number.ts';

type Compare = (a: string, b: string) => number;

const byBytes =
  (encoding: BufferEncoding): Compare =>
  (a, b) =>
    Buffer.compare(Buffer.from(a, encoding), Buffer.from(b, encoding));

const orders = new Map<string, Compare>([
  ['SS', byBytes('utf8')],
  ['NS', compareNumbers],
  ['BS', byBytes('base64')],
]);

/** Sorts every set in a response body, in place. */
export function sortSets(json: unknown): void {
  if (typeof json !== 'object' || json === null) return;
  for (const [name, value] of Object.entries(json)) {
    const order = orders.get(name);
    // Only a set can match: an attribute named `SS` holds an object, and table names have at least
    // three characters.
    if (order !== undefined && Array.isArray(value))
      Object.assign(json, { [name]: (value as string[]).toSorted(order) });
    else sortSets(value);
  }
}
