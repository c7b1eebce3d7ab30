import type { RunningBinding } from 'bisim';

interface Policy {
  execute(call: () => Promise<void>, signal: AbortSignal): Promise<void>;
}

interface Subject {
  readonly policy: Policy;
  readonly features: Set<string>;
  readonly line: Map<string, AbortController>; // The queued calls, in order.
  readonly running: Map<string, () => void>;
}

type Library = (limit: number, queue: number) => Policy;

export const bindBulkhead = (bulkhead: Library): RunningBinding<Subject> => ({
  name: 'bulkhead',
  spec: 'cockatiel/Bulkhead.tla',
  model: 'cockatiel/Bulkhead.cfg',
  deterministic: true,
  hidden: ['woken'],
  refines: true,
  start: ({ Limit, Queue, Features }) => ({
    policy: bulkhead(Limit as number, Queue as number),
    features: Features as Set<string>,
    line: new Map(),
    running: new Map(),
  }),
  actions: {
    Execute: ({ policy, line, running }, { c }: { c: string }) => {
      if (line.has(c) || running.has(c)) return false;
      const controller = new AbortController();
      line.set(c, controller);
      const call = () => {
        line.delete(c);
        return new Promise<void>((end) => running.set(c, end));
      };
      policy.execute(call, controller.signal).catch(() => line.delete(c));
    },
    Finish: ({ running }, { c }: { c: string }) => {
      running.get(c)?.();
      return running.delete(c);
    },
    Abort: ({ line, features }, { c }: { c: string }) =>
      features.has('abort') && line.get(c)?.signal.aborted === false && line.get(c)!.abort(),
  },
  observe: ({ line, running }) => ({
    running: new Set(running.keys()),
    line: [...line.keys()],
    aborted: new Set([...line].filter(([, { signal }]) => signal.aborted).map(([c]) => c)),
  }),
});
