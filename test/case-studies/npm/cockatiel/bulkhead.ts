/**
 * Checks cockatiel's bulkhead, a concurrency limit with a bounded queue, against Bulkhead.tla. Each
 * entry of `actions` performs the spec's action for call `c`, or returns false if it is disabled.
 * `observe` returns the spec's variables.
 */
import type { RunningBinding } from 'bisim';

interface Policy {
  execute(call: () => Promise<void>, signal: AbortSignal): Promise<void>;
}

interface Subject {
  readonly policy: Policy;
  /** The optional behaviours that the model enables. */
  readonly features: Set<string>;
  readonly waiters: Map<string, AbortController>; // The queued calls, in order.
  /** A callback that completes each running call. */
  readonly running: Map<string, () => void>;
}

type Library = (limit: number, queue: number) => Policy;

export const bindBulkhead = (bulkhead: Library): RunningBinding<Subject> => ({
  name: 'bulkhead',
  spec: 'cockatiel/Bulkhead.tla',
  model: 'cockatiel/Bulkhead.cfg',
  deterministic: true,
  overlap: { caller: 'c' },
  // The spec's `woken`, the waiter that just got a free slot, cannot be observed from outside.
  hidden: ['woken'],
  // The spec also lets a new call overtake that waiter, which the library need not do.
  refines: true,
  start: ({ Limit, Queue, Features }) => ({
    policy: bulkhead(Limit as number, Queue as number),
    features: Features as Set<string>,
    waiters: new Map(),
    running: new Map(),
  }),
  actions: {
    Execute: ({ policy, waiters, running }, { c }: { c: string }) => {
      if (waiters.has(c) || running.has(c)) return false;
      const controller = new AbortController();
      waiters.set(c, controller);
      const call = () => {
        waiters.delete(c);
        return new Promise<void>((resolve) => running.set(c, resolve));
      };
      policy.execute(call, controller.signal).catch(() => waiters.delete(c));
    },
    Finish: ({ running }, { c }: { c: string }) => {
      running.get(c)?.();
      return running.delete(c);
    },
    Abort: ({ waiters, features }, { c }: { c: string }) =>
      features.has('abort') && waiters.get(c)?.signal.aborted === false && waiters.get(c)!.abort(),
  },
  observe: ({ waiters, running }) => ({
    running: new Set(running.keys()),
    line: [...waiters.keys()],
    aborted: new Set([...waiters].filter(([, { signal }]) => signal.aborted).map(([c]) => c)),
  }),
});
