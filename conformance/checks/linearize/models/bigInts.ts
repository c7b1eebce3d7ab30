/**
 * Prepares an operation for a model. The file reader stores integers beyond 2^53 as `{"#bigint":
 * "…"}`. These are converted to BigInts, because any two such objects would look the same when
 * converted to a string.
 */
import type { Operation } from '../../../project/binding/operation.ts';

type DataFields = Pick<Operation, 'key' | 'value' | 'result'>;

export function toModelOperation<O extends Partial<DataFields>>(operation: O): O {
  const { key, value, result } = operation;
  const converted = {
    key: withBigInts(key),
    value: withBigInts(value),
    result: withBigInts(result),
  };
  const isUnchanged =
    converted.key === key && converted.value === value && converted.result === result;
  return isUnchanged ? operation : { ...operation, ...converted };
}

/**
 * Converts every `#bigint` object in a value. Returns the same value, not a copy, if it contains
 * none.
 */
export function withBigInts(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) {
    const parts = value.map(withBigInts);
    return parts.some((part, at) => part !== value[at]) ? parts : value;
  }
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== null && prototype !== Object.prototype) return value;
  const entries = Object.entries(value);
  const [first] = entries;
  if (entries.length === 1 && first?.[0] === '#bigint' && /^-?\d+$/.test(String(first[1]))) {
    return BigInt(first[1] as string);
  }
  const parts = entries.map(([name, part]): [string, unknown] => [name, withBigInts(part)]);
  return parts.some(([, part], at) => part !== entries[at]?.[1])
    ? Object.fromEntries(parts)
    : value;
}
