/**
 * Whoever writes to the archive may end after any object. What must hold: a scrub that came then would
 * find nothing wrong with it.
 */
import { Archive } from '../../src/storage/archive/archive.ts';
import type { ObjectStore } from '../../src/storage/archive/objectStore.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

const refuse = (): Promise<void> => Promise.reject(new Error('who looks changes nothing'));

/** As it is now, and at once. */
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

/** A look reads all there is: so it is taken after each of the first objects, and ever more seldom. */
export function watchArchive(region: SimulatedRegion): void {
  let [written, next] = [0, 1];
  const look = async (): Promise<void> => {
    const archive = new Archive(storeOf(region.objects.all));
    for (const group of region.groups) {
      const [found] = await archive.verify(group);
      if (found === undefined) continue;
      region.wrong ??= `the archive is taken for damaged: group ${group}: ${JSON.stringify(found)}`;
    }
  };
  region.objects.written = () => {
    written += 1;
    if (written < next) return;
    next = written * 1.5;
    void look();
  };
}
