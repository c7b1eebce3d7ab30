/** Normalizes values that recorders write differently in reads and in writes. */
import { OK, type Columns } from '../columns.ts';
import { asking } from '../file/lineReader.ts';

const reads = ['get', 'read'];

/**
 * Converts written numbers to strings if all writes are numbers and all reads are strings: a store
 * of strings returns "7" for 7. Returns undefined otherwise.
 */
export function withTexts(columns: Columns): Columns | undefined {
  const { count, names, op, status, table, value, to, result } = columns;
  const isRead = names.map((name) => reads.includes(name));
  const text = (id: number): number => {
    const number = table.value(id);
    return typeof number === 'number' ? table.intern(String(number)) : id;
  };
  const texts = { value: value.slice(), to: to.slice() };
  let [seen, written] = [0, 0];
  for (let row = 0; row < count; row += 1) {
    if (isRead[op[row] as number] === true) {
      if (status[row] !== OK || result[row] === 0) continue;
      if (typeof table.value(result[row] as number) !== 'string') return undefined;
      seen += 1;
      continue;
    }
    for (const column of ['value', 'to'] as const) {
      const id = columns[column][row] as number;
      if (id === 0) continue;
      if (typeof table.value(id) !== 'number') return undefined;
      texts[column][row] = text(id);
      written += 1;
    }
  }
  return seen === 0 || written === 0 ? undefined : { ...columns, ...texts };
}

const words = /^(?:key[ _-]?)?not[ _-]?found$|^[<(](?:nil|null|none|empty)[>)]$/i;

/**
 * Replaces reads of words such as "NotFound" or "<nil>" with null, if no operation wrote that word
 * and no read returned null. Returns undefined if there is no such read.
 */
export function withNothings(columns: Columns): Columns | undefined {
  const { count, names, op, status, table, value, to, result } = columns;
  const isRead = names.map((name) => asking.includes(name));
  const written = new Set([...value.subarray(0, count), ...to.subarray(0, count)]);
  const isNothing = (id: number): boolean => {
    const seen = table.value(id);
    return typeof seen === 'string' && words.test(seen) && !written.has(id);
  };
  const results = result.slice();
  let found = false;
  for (let row = 0; row < count; row += 1) {
    if (isRead[op[row] as number] !== true || status[row] !== OK) continue;
    if (result[row] === 0) return undefined;
    if (!isNothing(result[row] as number)) continue;
    results[row] = 0;
    found = true;
  }
  return found ? { ...columns, result: results } : undefined;
}
