export function increment(store, isAtomic) {
  return store.transaction(async (transaction) => {
    if (isAtomic) return transaction.addBelow(3);
    const n = await transaction.get();
    if (n >= 3) return false;
    await transaction.set(n + 1);
    return true;
  });
}
