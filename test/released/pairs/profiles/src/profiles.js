export function createProfiles(store) {
  const cache = new Map();
  let writes = 0;
  let openWrites = 0;
  return {
    async name(user) {
      if (openWrites === 0 && cache.has(user)) return cache.get(user);
      const before = writes;
      const name = await store.get(user);
      if (writes === before) cache.set(user, name);
      return name;
    },
    async rename(user, name) {
      openWrites++;
      try {
        await store.set(user, name);
      } finally {
        openWrites--;
        writes++;
        cache.delete(user);
      }
    },
  };
}
