/** Remembers the results of `compute`. Beyond `keysMax` keys, it forgets the oldest. */
export function cached<K, V>(compute: (key: K) => V, keysMax = Infinity): (key: K) => V {
  const values = new Map<K, V>();
  return (key) => {
    if (!values.has(key)) values.set(key, compute(key));
    if (values.size > keysMax) values.delete(values.keys().next().value!);
    return values.get(key)!;
  };
}
