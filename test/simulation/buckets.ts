/** Simulated S3 buckets. They are kept in the simulated object store, and so share its outages. */
import type { ObjectStore } from '../../src/storage/archive/objectStore.ts';
import { Buckets } from '../../src/storage/buckets/buckets.ts';

export const bucketsIn = (store: ObjectStore): Buckets =>
  new Buckets({
    put: (path, bytes) => store.put(`buckets/${path}`, bytes),
    read: async (path, from, length) =>
      (await store.get(`buckets/${path}`))?.subarray(from, from + length) ?? new Uint8Array(),
    folders: async () => [
      ...new Set((await store.list('buckets/')).map((name) => name.split('/')[1]!)),
    ],
    async *list(bucket, prefix) {
      const folder = `buckets/${bucket}/`;
      for (const name of await store.list(folder + prefix))
        yield { key: name.slice(folder.length), bytes: (await store.get(name))!.length };
    },
  });
