/**
 * Copies a node's view, because the rules compare it with the next one. The result is that of a
 * round trip through JSON, but it shares every part that is unchanged since the `previous` copy.
 * Most events change little, so this allocates far less.
 */
import { UsageError } from '../../base/errors/usageError.ts';
import { isObject } from '../../base/collections/isObject.ts';

type Fields = Record<string, unknown>;

/** Returns undefined for a value that JSON omits. */
export function copyView(value: unknown, previous: unknown): unknown {
  if (typeof value === 'number') return Number.isFinite(value) ? value : null;
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return value;
  if (Array.isArray(value)) return copyList(value, Array.isArray(previous) ? previous : undefined);
  // JSON would turn any Map or Set into {}, which the rules would accept.
  if (typeof value === 'bigint' || value instanceof Map || value instanceof Set)
    throw new UsageError(
      'cluster',
      `a view contains a ${value.constructor.name}, which JSON cannot represent`,
      'Convert it to a number, an array or a plain object.',
    );
  if (typeof value !== 'object') return undefined;
  const { toJSON } = value as Fields;
  if (typeof toJSON === 'function') return copyView(toJSON.call(value), previous);
  return copyRecord(value as Fields, isObject(previous) ? previous : undefined);
}

function copyList(list: readonly unknown[], previous: readonly unknown[] | undefined): unknown {
  const copy: unknown[] = [];
  let isSame = previous?.length === list.length;
  for (let i = 0; i < list.length; i += 1) {
    const item = copyView(list[i], previous?.[i]) ?? null;
    copy.push(item);
    isSame &&= item === previous![i];
  }
  return isSame ? previous : copy;
}

function copyRecord(record: Fields, previous: Fields | undefined): unknown {
  const copy: Fields = {};
  const previousKeys = previous && Object.keys(previous);
  let count = 0;
  let isSame = previous !== undefined;
  for (const key of Object.keys(record)) {
    const field = copyView(record[key], previous?.[key]);
    if (field === undefined) continue;
    copy[key] = field;
    isSame &&= previousKeys![count] === key && field === previous![key];
    count += 1;
  }
  return isSame && previousKeys!.length === count ? previous : copy;
}
