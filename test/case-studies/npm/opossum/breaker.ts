/**
 * Checks opossum's circuit breaker against Breaker.tla. Each entry of `actions` performs the spec's
 * action for call `c` with result `r`, or returns false if it is disabled. `observe` returns the
 * spec's variables.
 */
import type { RunningBinding, Runtime } from 'bisim';
import type Breaker from 'opossum';

interface Subject {
  readonly runtime: Runtime;
  readonly breaker: Breaker<[string]>;
  /** The calls in flight, each with a callback that completes it with one of the spec's results. */
  readonly inFlight: Map<string, (result: string) => void>;
}

export const bindBreaker = (Library: typeof Breaker): RunningBinding<Subject> => ({
  name: 'breaker',
  spec: 'opossum/Breaker.tla',
  model: 'opossum/Breaker.cfg',
  deterministic: true,
  overlap: { caller: 'c' },
  // The spec's `trial`, the call that probes a half-open breaker, cannot be observed from outside.
  hidden: ['trial'],
  start: (_constants, _initial, runtime) => {
    const inFlight: Subject['inFlight'] = new Map();
    const call = async (c: string) => {
      const result = await new Promise<string>((resolve) => inFlight.set(c, resolve));
      if (result !== 'ok') throw new Error(result);
    };
    const breaker = new Library(call, {
      timeout: false,
      // A single failure opens the breaker.
      errorThresholdPercentage: 0.001,
      resetTimeout: 100,
      rollingCountTimeout: 1e8,
      errorFilter: (error: Error) => error.message === 'filtered',
    });
    return { runtime, breaker, inFlight };
  },
  actions: {
    Admit: ({ breaker, inFlight }, { c }: { c: string }) => {
      if (inFlight.has(c)) return false;
      breaker.fire(c).catch(() => {});
      return inFlight.has(c);
    },
    Finish: ({ inFlight }, { c, r }: { c: string; r: string }) => {
      inFlight.get(c)?.(r);
      return inFlight.delete(c);
    },
    Wait: ({ breaker, runtime }) => breaker.opened && runtime.advance(100),
  },
  observe: ({ breaker, inFlight }) => ({
    state: breaker.opened ? 'open' : breaker.halfOpen ? 'half' : 'closed',
    flying: new Set(inFlight.keys()),
  }),
  stop: ({ breaker }) => breaker.shutdown(),
});
