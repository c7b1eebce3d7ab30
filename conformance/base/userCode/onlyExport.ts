import { UsageError } from '../errors/usageError.ts';

/**
 * Returns the value of these exports, or undefined if there are none. Throws if they differ, because
 * the one that was not chosen would go unchecked. `noun` says what they are.
 */
export function onlyExport(
  path: string,
  noun: string,
  candidates: readonly (readonly [name: string, value: unknown])[],
): unknown {
  const values = new Set(candidates.map(([, value]) => value));
  if (values.size <= 1) return candidates[0]?.[1];
  const names = candidates.map(([name]) => name).join(', ');
  throw new UsageError(
    'several-exports',
    `${path} exports more than one ${noun}: ${names}`,
    `Export one ${noun} per file.`,
  );
}
