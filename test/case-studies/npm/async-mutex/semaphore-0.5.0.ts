import { Semaphore, withTimeout } from 'async-mutex';
import type { RunningBinding, Runtime } from 'bisim';

interface Subject {
  readonly runtime: Runtime;
  readonly semaphore: Semaphore;
  readonly features: Set<string>;
  readonly held: Record<string, number>; // The number of permits that each client holds.
  readonly releases: Map<string, () => void>;
  line: { c: string; w: number }[]; // The wait queue: client `c` wants `w` permits.
  watch: number; // The permits that a pending `waitForUnlock` waits for, or 0.
  calls: number;
}

export const semaphore: RunningBinding<Subject> = {
  name: 'semaphore',
  spec: 'async-mutex/Sem.tla',
  model: 'async-mutex/Sem-plain.cfg',
  deterministic: true,
  start: ({ Clients, Permits, Features }, _initial, runtime) => ({
    runtime,
    semaphore: new Semaphore(Permits as number),
    features: Features as Set<string>,
    held: Object.fromEntries([...(Clients as Set<string>)].map((c) => [c, 0])),
    releases: new Map(),
    line: [],
    watch: 0,
    calls: 0,
  }),
  actions: {
    Acquire: (s, { c, w }: { c: string; w: number }) => {
      if (s.held[c] !== 0 || s.line.some((waiter) => waiter.c === c)) return false;
      s.line.push({ c, w });
      const leave = () => (s.line = s.line.filter((waiter) => waiter.c !== c));
      // Each call has a longer timeout than the last, so waiters expire one at a time.
      void withTimeout(s.semaphore, ++s.calls)
        .acquire(w)
        .then(([, release]) => {
          s.held[c] = w;
          s.releases.set(c, release);
          leave();
        }, leave);
    },
    Release: (s, { c }: { c: string }) => {
      if (s.held[c] === 0) return false;
      s.held[c] = 0;
      s.releases.get(c)!();
    },
    Watch: (s, { w }: { w: number }) => {
      if (!s.features.has('watch') || s.watch !== 0) return false;
      s.watch = w;
      void s.semaphore.waitForUnlock(w).then(() => (s.watch = 0));
    },
    Cancel: (s) => s.features.has('cancel') && s.line.length > 0 && s.semaphore.cancel(),
    Expire: (s) => s.features.has('timeout') && s.line.length > 0 && s.runtime.nextTimer(),
  },
  observe: ({ semaphore, line, held, watch }) => ({
    value: semaphore.getValue(),
    line,
    held,
    watch,
  }),
};
