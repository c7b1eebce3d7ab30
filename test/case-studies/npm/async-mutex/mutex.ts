import type { RunningBinding } from 'bisim';

/** What all versions have in common. `waitForUnlock` was added in 0.3.2. */
interface Mutex {
  acquire(): Promise<unknown>;
  release(): void;
  isLocked(): boolean;
  waitForUnlock?(): Promise<void>;
}

interface Subject {
  readonly mutex: Mutex;
  readonly features: Set<string>;
  readonly held: Record<string, number>; // The number of permits that each client holds.
  line: { c: string; w: number }[]; // The wait queue: client `c` wants `w` permits.
  watch: number; // The permits that a pending `waitForUnlock` waits for, or 0.
}

export const bindMutex = (Mutex: new () => Mutex): RunningBinding<Subject> => ({
  name: 'mutex',
  spec: 'async-mutex/Sem.tla',
  model: 'async-mutex/Sem-mutexwatch.cfg',
  deterministic: true,
  ignored: ['Cancel', 'Expire'],
  start: ({ Clients, Features }) => ({
    mutex: new Mutex(),
    features: Features as Set<string>,
    held: Object.fromEntries([...(Clients as Set<string>)].map((c) => [c, 0])),
    line: [],
    watch: 0,
  }),
  actions: {
    Acquire: (s, { c, w }: { c: string; w: number }) => {
      if (s.held[c] !== 0 || s.line.some((waiter) => waiter.c === c)) return false;
      s.line.push({ c, w });
      void s.mutex.acquire().then(() => {
        s.held[c] = w;
        s.line = s.line.filter((waiter) => waiter.c !== c);
      });
    },
    Release: (s, { c }: { c: string }) => {
      if (s.held[c] === 0) return false;
      s.held[c] = 0;
      s.mutex.release();
    },
    Watch: (s, { w }: { w: number }) => {
      if (!s.features.has('watch') || s.watch !== 0) return false;
      s.watch = w;
      void s.mutex.waitForUnlock!().then(() => (s.watch = 0));
    },
  },
  observe: ({ mutex, line, held, watch }) => ({
    value: mutex.isLocked() ? 0 : 1,
    line,
    held,
    watch,
  }),
});
