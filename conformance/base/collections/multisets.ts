/** The multisets of `size` items. */
export function multisets<T>(items: readonly T[], size: number): T[][] {
  if (size === 0) return [[]];
  return items.flatMap((item, i) =>
    multisets(items.slice(i), size - 1).map((rest) => [item, ...rest]),
  );
}
