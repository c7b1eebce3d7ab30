import type { RunningBinding } from 'bisim';

type Load = (key: string) => Promise<string>;

interface Library {
  default(load: Load, options: { cache: Map<string, string> }): Load;
  pMemoizeClear(memoized: Load): void;
}

interface Subject {
  readonly memoized: Load;
  readonly cache: Map<string, string>;
  readonly features: Set<string>;
  readonly got: Record<string, string>; // Each caller's last result, or 'idle' or 'waiting'.
  readonly ends: ((result: string) => void)[]; // A callback that settles each running load.
}

export const bindMemo = (library: Library): RunningBinding<Subject> => ({
  name: 'memo',
  spec: 'p-memoize/Memo.tla',
  model: 'p-memoize/Memo.cfg',
  deterministic: true,
  hidden: ['cleared'],
  refines: true,
  start: ({ Callers, Features }) => {
    const ends: Subject['ends'] = [];
    const cache = new Map<string, string>();
    const load: Load = async () => {
      const result = await new Promise<string>((end) => ends.push(end));
      if (result === 'error') throw new Error('the load failed');
      return result;
    };
    const got = Object.fromEntries([...(Callers as Set<string>)].map((c) => [c, 'idle']));
    const memoized = library.default(load, { cache });
    return { memoized, cache, features: Features as Set<string>, got, ends };
  },
  actions: {
    Call: ({ memoized, got }, { c }: { c: string }) => {
      if (got[c] === 'waiting') return false;
      got[c] = 'waiting';
      memoized('key').then(
        (value) => (got[c] = String(value)),
        () => (got[c] = 'error'),
      );
    },
    Settle: ({ ends }, { r }: { r: string }) => ends.length > 0 && ends.shift()!(r),
    Clear: ({ memoized, cache, features }) =>
      features.has('clear') && cache.size > 0 && library.pMemoizeClear(memoized),
  },
  observe: ({ got, ends, cache }) => ({ got, executions: ends.length, cached: cache.size > 0 }),
});
