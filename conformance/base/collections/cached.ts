/** Remembers every result of `compute`, so use it only for a bounded number of keys. */
export function cached<K, V>(compute: (key: K) => V): (key: K) => V {
  const values = new Map<K, V>();
  return (key) => (values.has(key) ? values : values.set(key, compute(key))).get(key)!;
}
