/** The tests that every implementation of an object store must pass. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { directoryStore } from '../../../../src/storage/archive/directoryStore.ts';
import { diskStore } from '../../../../src/storage/archive/objectStore.ts';
import type { ObjectStore } from '../../../../src/storage/archive/objectStore.ts';
import { s3Store } from '../../../../src/storage/archive/s3Store.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';
import { EventQueue } from '../../../simulation/events.ts';
import { SimulatedObjectStore } from '../../../simulation/objectStore.ts';
import { SimulatedProcess } from '../../../simulation/simulatedProcess.ts';
import { SeededRandom } from '../../../simulation/seededRandom.ts';
import { startS3Server } from './s3Server.ts';
import type { S3Server } from './s3Server.ts';

const root = mkdtempSync(join(tmpdir(), 'triad-objects-'));
const cleanups: (() => Promise<unknown>)[] = [];
afterAll(async () => {
  for (const cleanup of cleanups) await cleanup();
  rmSync(root, { recursive: true });
});

let server: S3Server | undefined;
/** Starts the S3 server once, and puts its credentials into the environment. */
async function sharedS3Server(): Promise<S3Server> {
  if (server !== undefined) return server;
  server = await startS3Server();
  cleanups.push(() => server!.close());
  Object.assign(process.env, server.environment);
  return server;
}

const storeFactories: Record<string, () => Promise<ObjectStore>> = {
  'a directory on a disk in memory': async () => diskStore(memoryDisk()),
  'a directory': async () => directoryStore(join(root, 'a/b')),
  'the simulated store': async () => simulatedObjects(),
  'an S3 bucket': async () => s3Store({ ...(await sharedS3Server()).archive, pageMax: 50 }),
};

/** The simulated store responds in simulated time, so every call also advances the simulation. */
function simulatedObjects(): ObjectStore {
  const events = new EventQueue();
  const random = new SeededRandom(1);
  const proc = new SimulatedProcess('n1', events, random, {
    rate: 1,
    monotonicLagUs: 0,
    wallOffsetUs: 0,
  });
  const store = new SimulatedObjectStore(random, {
    responseDelayUs: 1_000,
    failureRate: 0,
  }).storeOf(proc);
  const runToCompletion = async <T>(work: Promise<T>): Promise<T> => {
    await events.until(events.nowUs + 1_000_000);
    return work;
  };
  return {
    put: (name, bytes) => runToCompletion(store.put(name, bytes)),
    get: (name) => runToCompletion(store.get(name)),
    list: (prefix, max, after) => runToCompletion(store.list(prefix, max, after)),
    delete: (name) => runToCompletion(store.delete(name)),
  };
}

const objectName = (group: number, suffix = ''): string =>
  `group-${String(group).padStart(10, '0')}${suffix}`;

for (const [kind, createStore] of Object.entries(storeFactories)) {
  describe(kind, () => {
    let store: ObjectStore;
    beforeAll(async () => {
      store = await createStore();
    });

    it('returns the latest bytes that were put, unchanged', async () => {
      const allBytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
      const large = Buffer.alloc(3_000_000, allBytes);
      for (const bytes of [allBytes, Buffer.alloc(0), large]) {
        await store.put(objectName(1, '-x'), bytes);
        expect((await store.get(objectName(1, '-x')))?.equals(bytes)).toBe(true);
      }
    });

    it('finds nothing under a name that was never put', async () => {
      expect(await store.get(objectName(2, '-x'))).toBeUndefined();
      expect(await store.list(objectName(2))).toEqual([]);
      await store.delete(objectName(2, '-x'));
    });

    it('lists all names with a prefix, in order', async () => {
      const names = Array.from({ length: 120 }, (_, i) => objectName(3, `-${100 + i}.segment`));
      for (let at = 0; at < names.length; at += 40) {
        const batch = names.slice(at, at + 40).reverse();
        await Promise.all(batch.map((name) => store.put(name, Buffer.from(name))));
      }
      await store.put(objectName(3, '.manifest'), Buffer.from('m'));
      await store.put(objectName(33, '-1'), Buffer.from('other'));
      expect(await store.list(objectName(3, '-'))).toEqual(names);
      expect(await store.list(objectName(3, '-21'))).toEqual(
        names.filter((name) => name.startsWith(objectName(3, '-21'))),
      );
    });

    it('lists the names after a given name', async () => {
      const rest = (await store.list(objectName(3))).slice(11);
      const after = objectName(3, '-110.segment');
      expect(await store.list(objectName(3), Infinity, after)).toEqual(rest);
      expect(await store.list('group-', Infinity, after)).toEqual([...rest, objectName(33, '-1')]);
      expect(await store.list('group-', 1, objectName(4))).toEqual([objectName(33, '-1')]);
    });

    it('shows whether any name has a prefix by listing at most one name', async () => {
      expect(await store.list('none-', 1)).toEqual([]);
      expect((await store.list('group-', 1))[0]).toBe(objectName(1, '-x'));
    });

    it('no longer has a deleted object', async () => {
      await store.put(objectName(4, '-a'), Buffer.from('a'));
      await store.put(objectName(4, '-b'), Buffer.from('b'));
      await store.delete(objectName(4, '-a'));
      expect(await store.list(objectName(4))).toEqual([objectName(4, '-b')]);
      expect(await store.get(objectName(4, '-a'))).toBeUndefined();
    });

    it('keeps exactly one complete object after concurrent puts to the same name', async () => {
      const puts = Array.from({ length: 12 }, (_, i) => Buffer.alloc(100_000 + i, 65 + i));
      await Promise.all(puts.map((bytes) => store.put(objectName(5, '-x'), bytes)));
      const found = await store.get(objectName(5, '-x'));
      expect(puts.filter((bytes) => found?.equals(bytes))).toHaveLength(1);
      expect(await store.list(objectName(5))).toEqual([objectName(5, '-x')]);
    });
  });
}

describe('a directory', () => {
  it('is created only by a put, and keeps the objects of each group in one subdirectory', async () => {
    const path = join(root, 'fresh');
    const store = directoryStore(path);
    await store.get(objectName(1, '-x'));
    await store.list(objectName(1));
    expect(readdirSync(root)).not.toContain('fresh');
    await store.put(objectName(1, '-x'), Buffer.from('x'));
    await store.put(objectName(2, '.manifest'), Buffer.from('x'));
    expect(readdirSync(path).sort()).toEqual([objectName(1), objectName(2)]);
    await expect(store.put('short', Buffer.from('x'))).rejects.toThrow(
      /short is not a valid object name/,
    );
  });
});

describe('an S3 bucket', () => {
  it('keeps the objects of two regions apart by their prefixes', async () => {
    const { archive } = await sharedS3Server();
    const [firstStore, secondStore] = ['x/', 'y/'].map((prefix) => s3Store({ ...archive, prefix }));
    await firstStore!.put(objectName(1, '-a'), Buffer.from('one'));
    expect([
      await secondStore!.get(objectName(1, '-a')),
      await secondStore!.list(objectName(1)),
    ]).toEqual([undefined, []]);
    expect(await firstStore!.list(objectName(1))).toEqual([objectName(1, '-a')]);
  });

  it('reports a missing bucket together with the failed operation', async () => {
    const { archive } = await sharedS3Server();
    const missingBucket = s3Store({ ...archive, bucket: 'no-such-bucket' });
    const name = objectName(1, '-a');
    await expect(missingBucket.put(name, Buffer.from('x'))).rejects.toThrow(
      /putting group-0000000001-a in the bucket no-such-bucket at http.* failed: NoSuchBucket/,
    );
    await expect(missingBucket.get(name)).rejects.toThrow(/getting .* NoSuchBucket/);
    await expect(missingBucket.list(name)).rejects.toThrow(
      /listing .* NoSuchBucket.*Check the archive/,
    );
  });

  it('fails requests in flight when it is closed', async () => {
    const { archive } = await sharedS3Server();
    const store = s3Store({ ...archive, endpoint: 'http://127.0.0.1:1' });
    const put = expect(store.put(objectName(1, '-a'), Buffer.from('x'))).rejects.toThrow(/putting/);
    store.close?.();
    await put;
  });
});
