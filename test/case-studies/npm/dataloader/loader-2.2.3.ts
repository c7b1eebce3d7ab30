import type { RunningBinding, Runtime } from 'bisim';
import DataLoader from 'dataloader';

interface Subject {
  readonly runtime: Runtime;
  readonly loader: DataLoader<string, string>;
  readonly cacheMap: Map<string, Promise<string>>;
  readonly requests: { keys: readonly string[]; end(ok: boolean): void }[];
  readonly most: number; // The model's limit on `loads`.
  /** The number of uncached loads in the current batch window. */
  loads: number;
}

export const loader: RunningBinding<Subject> = {
  name: 'loader',
  spec: 'dataloader/Loader.tla',
  model: 'dataloader/Loader.cfg',
  deterministic: true,
  hidden: ['batch'],
  start: ({ Most }, _initial, runtime) => {
    const requests: Subject['requests'] = [];
    const cacheMap: Subject['cacheMap'] = new Map();
    const fetch = async (keys: readonly string[]) => {
      if (await new Promise<boolean>((end) => requests.push({ keys, end }))) return keys;
      throw new Error('the batch failed');
    };
    const batchScheduleFn = (dispatch: () => void) => setTimeout(dispatch, 10);
    const loader = new DataLoader(fetch, { cacheMap, batchScheduleFn });
    return { runtime, loader, cacheMap, requests, most: Most as number, loads: 0 };
  },
  actions: {
    Load: (s, { k }: { k: string }) => {
      if (s.loads >= s.most) return false;
      if (!s.cacheMap.has(k)) s.loads += 1;
      s.loader.load(k).catch(() => {});
    },
    Clear: ({ loader }, { k }: { k: string }) => loader.clear(k),
    Prime: ({ loader }, { k }: { k: string }) => loader.prime(k, k),
    Tick: (s) => {
      if (s.requests.length > 0) return false;
      s.loads = 0;
      s.runtime.nextTimer();
    },
    Answer: ({ requests }, { ok }: { ok: boolean }) =>
      requests.length > 0 && requests.shift()!.end(ok),
  },
  observe: ({ requests, cacheMap }) => ({
    sent: requests.flatMap(({ keys }) => keys),
    cached: new Set(cacheMap.keys()),
  }),
};
