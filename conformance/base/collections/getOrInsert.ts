interface Entries<K, V> {
  get(key: K): V | undefined;
  set(key: K, value: V): unknown;
}

/** `getOrInsertComputed` of `Map` and `WeakMap`, which Node 20 lacks. Undefined counts as absent. */
export function getOrInsert<K, V>(entries: Entries<K, V>, key: K, compute: () => NoInfer<V>): V {
  let value = entries.get(key);
  if (value === undefined) entries.set(key, (value = compute()));
  return value;
}
