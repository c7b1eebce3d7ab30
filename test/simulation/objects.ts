/** The simulated object store, which all machines share. It is slow and sometimes fails. */
import type { ObjectStore } from '../../src/storage/archive/objectStore.ts';
import type { ProcessLife } from './processLife.ts';
import type { SeededRandom } from './seededRandom.ts';

export interface ObjectTimes {
  readonly answerUs: number;
  /** The fraction of requests that fail. Half of these take effect anyway. */
  readonly failing: number;
}

export class Objects {
  readonly all = new Map<string, Buffer>();
  readonly #random: SeededRandom;
  readonly calm: ObjectTimes;
  times: ObjectTimes;
  /** Requests made while this is set never get a response. */
  isSilent = false;
  /** Called after each object is written. */
  written: () => void = () => undefined;

  constructor(random: SeededRandom, times: ObjectTimes) {
    this.#random = random;
    this.calm = times;
    this.times = times;
  }

  storeOf(life: ProcessLife): ObjectStore {
    const random = this.#random;
    const asked = async <T>(act: () => T): Promise<T> => {
      if (this.isSilent) return new Promise(() => undefined);
      await life.wait(1 + random.around(this.times.answerUs));
      const fails = random.chance(this.times.failing);
      if (fails && random.chance(0.5)) throw new Error('503 Slow Down');
      const answer = act();
      await life.wait(1 + random.around(this.times.answerUs));
      if (fails) throw new Error('socket hang up');
      return answer;
    };
    return {
      put: (name, bytes) => {
        // A buffer from Node's pool would keep the pool's whole 8 KB slab alive.
        const given = Buffer.alloc(bytes.length);
        given.set(bytes);
        return asked(() => {
          this.all.set(name, given);
          this.written();
        });
      },
      get: (name) => asked(() => this.all.get(name) && Buffer.from(this.all.get(name)!)),
      list: (prefix, max = Infinity, after = '') =>
        asked(() =>
          [...this.all.keys()]
            .filter((name) => name.startsWith(prefix) && name > after)
            .sort()
            .slice(0, max),
        ),
      delete: (name) => asked(() => void this.all.delete(name)),
    };
  }
}
