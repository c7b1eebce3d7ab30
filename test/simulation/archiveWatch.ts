/**
 * Checks the archive of a simulated region while it is being written.
 *
 * Invariant: A writer may crash after any object, so a scrub must find the archive intact after
 * every write.
 */
import { Archive } from '../../src/storage/archive/archive.ts';
import type { ObjectStore } from '../../src/storage/archive/objectStore.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

const refuse = (): Promise<void> => Promise.reject(new Error('the snapshot of the archive is read-only'));

/** Returns a read-only snapshot of the objects, which responds without simulated delay. */
export function storeOf(objects: ReadonlyMap<string, Buffer>): ObjectStore {
  const all = new Map(objects);
  const names = [...all.keys()].sort();
  return {
    get: async (name) => all.get(name),
    list: async (prefix, max, after = '') =>
      names.filter((name) => name.startsWith(prefix) && name > after).slice(0, max),
    put: refuse,
    delete: refuse,
  };
}

/**
 * A check reads the whole archive, so it runs after each of the first writes and then at
 * exponentially growing intervals.
 */
export function watchArchive(region: SimulatedRegion): void {
  let [written, next] = [0, 1];
  const look = async (): Promise<void> => {
    const archive = new Archive(storeOf(region.objects.all));
    for (const group of region.groups) {
      const [found] = await archive.verify(group);
      if (found === undefined) continue;
      region.wrong ??= `the archive is reported as damaged: group ${group}: ${JSON.stringify(found)}`;
    }
  };
  region.objects.written = () => {
    written += 1;
    if (written < next) return;
    next = written * 1.5;
    void look();
  };
}
