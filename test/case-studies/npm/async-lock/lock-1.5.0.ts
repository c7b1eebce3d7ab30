import AsyncLock from 'async-lock';
import type { RunningBinding, Runtime } from 'bisim';

interface Subject {
  readonly runtime: Runtime;
  readonly lock: AsyncLock;
  readonly features: Set<string>;
  readonly line: Set<string>; // The clients that are waiting for the lock, in order.
  readonly holders: Set<string>;
  readonly overdue: Set<string>; // The clients whose jobs timed out but are still running.
  readonly ends: Map<string, () => void>; // A callback that completes each running job.
}

export const lock: RunningBinding<Subject> = {
  name: 'lock',
  spec: 'async-lock/Lock.tla',
  model: 'async-lock/Lock.cfg',
  deterministic: true,
  start: ({ Features }, _initial, runtime) => ({
    runtime,
    lock: new AsyncLock({ maxExecutionTime: 100 }),
    features: Features as Set<string>,
    line: new Set(),
    holders: new Set(),
    overdue: new Set(),
    ends: new Map(),
  }),
  actions: {
    Acquire: ({ lock, line, holders, overdue, ends }, { c }: { c: string }) => {
      if (line.has(c) || ends.has(c)) return false;
      line.add(c);
      const job = () => {
        line.delete(c);
        holders.add(c);
        return new Promise<void>((end) => ends.set(c, end));
      };
      lock.acquire('key', job).catch(() => holders.delete(c) && overdue.add(c));
    },
    Finish: ({ holders, overdue, ends }, { c }: { c: string }) => {
      ends.get(c)?.();
      holders.delete(c);
      overdue.delete(c);
      return ends.delete(c);
    },
    Expire: ({ runtime, features, holders }) =>
      features.has('expiry') && holders.size > 0 && runtime.nextTimer(),
  },
  observe: ({ holders, line, overdue }) => ({ holders, line: [...line], overdue }),
};
